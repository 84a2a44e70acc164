import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ConsensusMethod, NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { GatewayClient, type GatewayTarget } from '../../src/domain/gateway-client/client.ts';
import { nodeStatus } from '../quorum-node/testing.ts';

/** Gateways of a chain with four validators, the first of which is `alpha-validator`. Each status request adds a block. */
export class SealingGateways extends GatewayClient {
  /** Address of `alpha-validator`. */
  own = '0xa';
  others = ['0xb', '0xc', '0xd'];
  /** Address of a validator that seals no blocks. */
  silent = '';
  periodSeconds = 2;
  #head = 1000;

  constructor() {
    super({ credentials: () => undefined });
  }

  get #validators(): string[] {
    return [this.own, ...this.others];
  }

  override async status({ servername }: GatewayTarget): Promise<NodeStatus> {
    const time = new Date();
    this.#head += 1;
    return nodeStatus({
      time: time.toISOString(),
      blockNumber: this.#head,
      blockTime: Math.floor(time.getTime() / 1000),
      peerIds: [],
      isValidator: /^[a-z]+-validator/.test(servername),
      validators: this.#validators,
      sealers: {},
      sealersWindow: 0,
    });
  }

  override async consensus(
    _: GatewayTarget,
    method: ConsensusMethod,
    [number]: readonly unknown[] = [],
  ): Promise<unknown> {
    if (method === 'istanbul_getValidators') return this.#validators;
    if (method === 'istanbul_status') {
      const active = this.#validators.filter((address) => address !== this.silent);
      return { sealerActivity: Object.fromEntries(active.map((address) => [address, 2])) };
    }
    if (method !== 'eth_getBlockByNumber') return null;
    const block = number === 'latest' ? this.#head : Number(number);
    const timestamp = Math.floor(Date.now() / 1000) - this.periodSeconds * (this.#head - block);
    return { number: hex(block), hash: '0x1', timestamp: hex(timestamp), miner: '0xb' };
  }

  override async metrics(): Promise<string> {
    return 'chain_reorg_executes 0\n';
  }
}
