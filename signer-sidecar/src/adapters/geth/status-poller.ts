import { hex } from '@quorum-operator/common/base/hex.ts';
import type { NodeStatus, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import type { ChainClient, UpstreamResponse } from './chain.ts';

const MAX_AGE_MS = 2_000;
/** Longer than geth takes to import a full block or to give up on a slow peer. */
const STALLED_AFTER_MS = 30_000;
/** In blocks. */
const SEALERS_WINDOW = 100;
/** Any address works: geth must open the block's public and private state and read the trie in either case. */
const ZERO_ADDRESS = `0x${'0'.repeat(40)}`;
const NO_SUCH_METHOD = -32601;

const calls = {
  block: ['eth_getBlockByNumber', ['latest', false]],
  genesis: ['eth_getBlockByNumber', ['0x0', false]],
  state: ['eth_getProof', [ZERO_ADDRESS, [], 'latest']],
  peers: ['admin_peers', []],
  nodeInfo: ['admin_nodeInfo', []],
  version: ['web3_clientVersion', []],
  chainId: ['eth_chainId', []],
  syncing: ['eth_syncing', []],
  validators: ['istanbul_getValidators', ['latest']],
  address: ['istanbul_nodeAddress', []],
} as const satisfies Record<string, readonly [string, readonly unknown[]]>;
type Name = keyof typeof calls;

export class StatusPoller {
  readonly #chain: ChainClient;
  readonly #configHash: string;
  readonly #signer: () => SignerStatus | undefined;
  #last: { at: number; status: Promise<NodeStatus> } | undefined;
  #syncingAt: { blockNumber: number | undefined; since: number } | undefined;

  constructor(chain: ChainClient, configHash: string, signer: () => SignerStatus | undefined) {
    this.#chain = chain;
    this.#configHash = configHash;
    this.#signer = signer;
  }

  /** Returns a status at most two seconds old. Concurrent callers share one poll. Never rejects. */
  get(): Promise<NodeStatus> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > MAX_AGE_MS) this.#last = { at: now, status: this.#poll() };
    return this.#last.status;
  }

  async #poll(): Promise<NodeStatus> {
    const time = new Date().toISOString();
    const signer = this.#signer();
    const own = { time, configHash: this.#configHash, ...(signer === undefined ? {} : { signer }) };
    try {
      const names = Object.keys(calls) as Name[];
      const responses = await this.#chain.batch(
        names.map((name) => ({ method: calls[name][0], params: [...calls[name][1]] })),
      );
      const response = (name: Name) => resultOf(responses[names.indexOf(name)]!);
      const headState = hasState(responses[names.indexOf('state')]!);
      const described = describe(response);
      return {
        ...own,
        reachable: true,
        ...described,
        ...(this.#syncStalled(described) ? { syncStalled: true } : {}),
        ...(headState === undefined ? {} : { headState }),
        ...(await this.#sealers(response('block'))),
      };
    } catch (error) {
      const cause = (error as { cause?: unknown }).cause;
      const upstreamError = (cause instanceof Error ? cause : (error as Error)).message;
      return { ...own, reachable: false, upstreamError };
    }
  }

  #syncStalled({ syncing, blockNumber }: Described): boolean {
    const now = performance.now();
    if (!syncing) this.#syncingAt = undefined;
    else if (!this.#syncingAt || this.#syncingAt.blockNumber !== blockNumber)
      this.#syncingAt = { blockNumber, since: now };
    return this.#syncingAt !== undefined && now - this.#syncingAt.since >= STALLED_AFTER_MS;
  }

  /** Counts blocks per sealer with istanbul_status. Empty if the node lacks the istanbul API. */
  async #sealers(block: unknown): Promise<Pick<NodeStatus, 'sealers' | 'sealersWindow'>> {
    const head = quantity((block as { number?: unknown } | undefined)?.number);
    if (head === undefined || head < 1) return {};
    const from = Math.max(head - SEALERS_WINDOW + 1, 1);
    const [response] = await this.#chain.batch([{ method: 'istanbul_status', params: [hex(from), hex(head)] }]);
    const status = resultOf(response!) as { sealerActivity?: Record<string, number>; numBlocks?: number } | undefined;
    if (status?.sealerActivity === undefined) return {};
    const activity = Object.entries(status.sealerActivity);
    return {
      sealers: Object.fromEntries(activity.map(([address, count]) => [address.toLowerCase(), count])),
      sealersWindow: status.numBlocks ?? head - from + 1,
    };
  }
}

/** Whether geth could read the requested state. Undefined if the node lacks the method. */
function hasState(response: UpstreamResponse): boolean | undefined {
  if (!('error' in response)) return response.result !== null;
  return response.error.code === NO_SUCH_METHOD ? undefined : false;
}

type Described = Omit<NodeStatus, 'time' | 'reachable' | 'configHash' | 'signer' | 'headState'>;

function describe(response: (name: Name) => unknown): Described {
  const block = response('block') as { number?: unknown; timestamp?: unknown; hash?: string } | undefined;
  const peers = response('peers') as { enode?: string; id?: string }[] | undefined;
  const info = response('nodeInfo') as { enode?: string } | undefined;
  const validators = (response('validators') as string[] | undefined)?.map((address) => address.toLowerCase());
  const address = (response('address') as string | undefined)?.toLowerCase();
  const syncing = response('syncing');
  const isValidator = validators === undefined || address === undefined ? undefined : validators.includes(address);
  const ids = peers?.flatMap((peer) => nodeId(peer.enode) ?? []);
  return withoutAbsent({
    blockNumber: quantity(block?.number),
    blockTime: quantity(block?.timestamp),
    blockHash: block?.hash,
    peers: peers?.length,
    peerIds: ids,
    validators,
    isValidator,
    address,
    enodeId: nodeId(info?.enode),
    clientVersion: response('version') as string | undefined,
    chainId: quantity(response('chainId')),
    syncing: syncing === undefined ? undefined : syncing !== false,
    genesisHash: (response('genesis') as { hash?: string } | undefined)?.hash,
  });
}

export function nodeId(enode: string | undefined): string | undefined {
  return /^enode:\/\/([0-9a-fA-F]{128})@/.exec(enode ?? '')?.[1]?.toLowerCase();
}

function resultOf(response: UpstreamResponse): unknown {
  return 'error' in response || response.result === null ? undefined : response.result;
}

function quantity(value: unknown): number | undefined {
  return typeof value === 'string' && /^0x[0-9a-fA-F]+$/.test(value) ? Number(BigInt(value)) : undefined;
}

function withoutAbsent(fields: { [Field in keyof Described]: Described[Field] | undefined }): Described {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Described;
}
