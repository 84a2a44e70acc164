/**
 * GoQuorum opens its RPC port at once, but loads the permission contracts only after its first sync with a peer
 * (`asyncStart` in permission/permission.go). Until then its pool accepts transactions from every account.
 */
import type {
  GatewayPermissioning,
  PermissioningState,
  PermissioningStatus,
} from '@quorum-operator/common/contracts/permissioning.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { Interface } from 'ethers/abi';
import { upstreamUnavailable } from '../../base/errors.ts';
import type { ChainClient, UpstreamResponse } from './chain.ts';

/** Shorter than any restart of geth, so that a state never outlives the process that reported it. */
const MAX_AGE_MS = 250;
const NO_SUCH_METHOD = -32601;
const NODE_APPROVED = 2;
/** Nobody has the key of this address, so the contracts have no reason to permit it. */
const UNPERMITTED_ACCOUNT = `0x${'dead'.repeat(10)}`;
/** A documentation address (RFC 5737). It is only an argument of a contract call. */
const UNREGISTERED_IP = '192.0.2.255';

const v2 = new Interface(['function connectionAllowed(string enodeId, string ip, uint16 port) view returns (bool)']);

export class Permissioning {
  readonly #chain: ChainClient;
  readonly #settings: GatewayPermissioning;
  #last: { readonly at: number; readonly state: Promise<PermissioningState> } | undefined;

  constructor(chain: ChainClient, settings: GatewayPermissioning) {
    this.#chain = chain;
    this.#settings = settings;
  }

  /** @throws RpcError `node_unavailable` unless geth applies the contracts that it should */
  async admit(): Promise<void> {
    const state = await this.#state();
    if (state === 'loading' || (state === 'absent' && this.#settings.declared))
      throw upstreamUnavailable(new Error('geth has not loaded the permission contracts'));
  }

  admits(): Promise<boolean> {
    return this.admit().then(
      () => true,
      () => false,
    );
  }

  /** Never rejects. Returns undefined if geth does not respond. */
  async status({ reachable, peerIds = [], enodeId }: NodeStatus): Promise<PermissioningStatus | undefined> {
    if (!reachable) return undefined;
    try {
      const state = await this.#state();
      return {
        state,
        approvedPeers: state === 'enforced' ? await this.#approved(peerIds) : undefined,
        admitsAnyAddress: peerIds.length === 0 && enodeId ? await this.#admitsAnyAddress(enodeId) : undefined,
      };
    } catch {
      return undefined;
    }
  }

  #state(): Promise<PermissioningState> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > MAX_AGE_MS) {
      const responses = this.#chain.batch([
        { method: 'eth_mining', params: [] },
        { method: 'quorumPermission_transactionAllowed', params: [{ from: UNPERMITTED_ACCOUNT }] },
        { method: 'eth_syncing', params: [] },
      ]);
      this.#last = {
        at: now,
        state: responses.then(([mining, allowed, syncing]) => stateOf(mining!, allowed!, syncing!)),
      };
    }
    return this.#last.state;
  }

  async #approved(peerIds: readonly string[]): Promise<string[]> {
    const nodes = (await this.#chain.call('quorumPermission_nodeList', [])) as { url: string; status: number }[];
    const urls = nodes.filter(({ status }) => status === NODE_APPROVED).map(({ url }) => url);
    return peerIds.filter((id) => urls.some((url) => url.includes(id)));
  }

  /** Calls the contract directly, because `quorumPermission_connectionAllowed` needs the contracts loaded. */
  async #admitsAnyAddress(enodeId: string): Promise<boolean | undefined> {
    const to = this.#settings.v2Interface;
    if (to === undefined) return undefined;
    const data = v2.encodeFunctionData('connectionAllowed', [enodeId, UNREGISTERED_IP, 0]);
    const [response] = await this.#chain.batch([{ method: 'eth_call', params: [{ to, data }, 'latest'] }]);
    return 'error' in response! || response!.result === '0x' ? undefined : Number(response!.result) === 1;
  }
}

/**
 * Every node has `--mine`, which takes effect once the contracts are loaded (`startNode` in cmd/geth/main.go). An
 * interrupted first sync also loads them, possibly at a block at which they restricted nobody yet.
 */
function stateOf(mining: UpstreamResponse, allowed: UpstreamResponse, syncing: UpstreamResponse): PermissioningState {
  if ('error' in allowed) return allowed.error.code === NO_SUCH_METHOD ? 'absent' : 'loading';
  if (allowed.result === false) return 'enforced';
  const caughtUp = 'result' in syncing && syncing.result === false;
  return caughtUp && 'result' in mining && mining.result === true ? 'open' : 'loading';
}
