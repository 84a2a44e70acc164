import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ConsensusMethod, NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { GatewayClient, type GatewayTarget } from '../../src/domain/gateway-client/client.ts';
import type { Informers } from '../../src/domain/informers.ts';
import { nodeStatus } from '../quorum-node/testing.ts';
import { tesseraSidecarStatus } from '../tessera-node/testing.ts';

/**
 * Stands in for the gateways of any number of networks. Each chain seals a block every two seconds, all validators
 * propose, and a majority of proposals changes the set at once.
 */
export class StandInChains extends GatewayClient {
  informers!: Informers;
  readonly #sets = new Map<string, string[]>();
  /** By the address of the voter, then of the subject. */
  readonly #proposals = new Map<string, Record<string, boolean>>();
  readonly #startedAt = Date.now();

  constructor() {
    super({ credentials: () => undefined });
  }

  get head(): number {
    return 1000 + Math.floor((Date.now() - this.#startedAt) / 2000);
  }

  validators(consortium: string): string[] {
    const genesis = this.informers.consortiums.get({ name: consortium })?.status?.validators;
    if (!this.#sets.has(consortium) && genesis?.length)
      this.#sets.set(
        consortium,
        genesis.map(({ address }) => address.toLowerCase()),
      );
    return this.#sets.get(consortium) ?? [];
  }

  override async status(target: GatewayTarget): Promise<NodeStatus> {
    const { address, consortium } = this.#nodeAt(target);
    const validators = this.validators(consortium);
    return nodeStatus({
      time: new Date().toISOString(),
      blockNumber: this.head,
      blockTime: Math.floor(Date.now() / 1000),
      peerIds: undefined,
      isValidator: validators.includes(address),
      validators,
      sealers: {},
      sealersWindow: 0,
    });
  }

  override async consensus(target: GatewayTarget, method: ConsensusMethod, params: readonly unknown[] = []) {
    const { address, consortium } = this.#nodeAt(target);
    const validators = this.validators(consortium);
    const { [params[0] as string]: _, ...others } = this.#proposals.get(address) ?? {};
    switch (method) {
      case 'istanbul_getValidators':
        return validators;
      case 'istanbul_getSnapshot':
        return { number: this.head, validators, votes: [] };
      case 'istanbul_candidates':
        return this.#proposals.get(address) ?? {};
      case 'istanbul_discard':
        return void this.#proposals.set(address, others);
      case 'istanbul_propose':
        this.#proposals.set(address, { ...others, [params[0] as string]: params[1] as boolean });
        return this.#count(consortium, params[0] as string, params[1] as boolean);
      case 'istanbul_status':
        return { sealerActivity: Object.fromEntries(validators.map((one) => [one, 2])) };
      case 'eth_getBlockByNumber': {
        const number = params[0] === 'latest' ? this.head : Number(params[0]);
        const timestamp = Math.floor(Date.now() / 1000) - 2 * (this.head - number);
        return { number: hex(number), hash: '0x1', timestamp: hex(timestamp), miner: address };
      }
      default:
        return null;
    }
  }

  override async tesseraStatus() {
    return tesseraSidecarStatus({ state: 'reachable' });
  }

  override async metrics(): Promise<string> {
    return 'chain_reorg_executes 0\n';
  }

  #count(consortium: string, subject: string, authorize: boolean): void {
    const set = this.validators(consortium);
    const votes = set.filter((voter) => this.#proposals.get(voter)?.[subject] === authorize);
    const rest = set.filter((one) => one !== subject);
    if (votes.length > set.length / 2) this.#sets.set(consortium, authorize ? [...rest, subject] : rest);
  }

  #nodeAt({ servername }: GatewayTarget): { address: string; consortium: string } {
    const [name = '', namespace] = servername.split('.');
    const node = this.informers.of(QUORUMNODES).get({ name, namespace });
    return { address: node?.status?.address?.toLowerCase() ?? '', consortium: node?.spec.consortiumRef.name ?? '' };
  }
}
