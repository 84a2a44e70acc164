/**
 * Forwards tenants' calls to the pod's node, each tenant within its shares. A call beyond a share waits, because a
 * tenant's gateway takes `rate_limited` for a failed node. The node's read queues count a tenant as one caller.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TenantsFile } from '@quorum-operator/common/contracts/tenants.ts';
import { Counter, type Registry } from 'prom-client';
import { type CallForwarder, type ChainClient, isHealthCheck } from '../../adapters/geth/chain.ts';
import { nodeBusy } from '../../base/errors.ts';
import type { ParsedBody, RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { TenantSends } from './sends.ts';

/** Unused calls are saved for this long. */
const BURST_MS = 1_000;
const MAX_DELAY_MS = 5_000;

const isSend = ({ method }: RpcCall): boolean => method === 'eth_sendRawTransaction';

export class TenantCalls {
  readonly #node: CallForwarder;
  readonly #limits: () => TenantsFile['limits'];
  readonly #sends: TenantSends;
  /** By tenant, the time until which its calls have used up its rate. */
  readonly #usedUntil = new Map<string, number>();
  readonly #calls: Counter<'tenant'>;
  readonly #waits: Counter<'tenant' | 'limit'>;

  constructor(chain: ChainClient, node: CallForwarder, limits: () => TenantsFile['limits'], registry: Registry) {
    this.#node = node;
    this.#limits = limits;
    this.#sends = new TenantSends(chain, node);
    this.#calls = new Counter({
      name: 'quorum_door_tenant_calls_total',
      help: 'JSON-RPC calls of a tenant.',
      labelNames: ['tenant'],
      registers: [registry],
    });
    this.#waits = new Counter({
      name: 'quorum_door_tenant_waits_total',
      help: 'Times that a request waited for a limit of spec.tenants.',
      labelNames: ['tenant', 'limit'],
      registers: [registry],
    });
  }

  /**
   * Delays a request to the tenant's rate. Health checks have that rate to themselves, so that one user of a tenant
   * cannot make its gateway count the node as down.
   * @throws RpcError `node_busy` if the delay would be too long
   */
  async pace(tenant: string, calls: ParsedBody['calls']): Promise<void> {
    const key = isHealthCheck(calls) ? `${tenant} health` : tenant;
    const now = performance.now();
    const from = Math.max(this.#usedUntil.get(key) ?? -Infinity, now - BURST_MS);
    if (from - now > MAX_DELAY_MS) throw nodeBusy();
    this.#usedUntil.set(key, from + (calls.length * 1000) / this.#limits().requestsPerSecond);
    this.#calls.inc({ tenant }, calls.length);
    if (from <= now) return;
    this.#waits.inc({ tenant, limit: 'requestsPerSecond' });
    await sleep(from - now);
  }

  forwarderFor(tenant: string): CallForwarder {
    const node = this.#node;
    const onWait = (): void => this.#waits.inc({ tenant, limit: 'pendingTransactions' });
    const send = (calls: RpcCall[]) => this.#sends.send(tenant, this.#limits().pendingTransactions, calls, onWait);
    const read = (calls: RpcCall[]) => node.passBatch(calls);
    return {
      pass: async (call) => {
        if (isSend(call)) return JSON.stringify((await send([call]))[0]);
        // A single `eth_call` could take the shared WebSocket, which has no queue.
        return call.method === 'eth_call' ? JSON.stringify((await read([call]))[0]) : node.pass(call);
      },
      passBatch: async (calls) => {
        const responses = new Map<RpcCall, RpcResponse>();
        for (const [forward, group] of Map.groupBy(calls, (call) => (isSend(call) ? send : read)))
          for (const [at, response] of (await forward(group)).entries()) responses.set(group[at]!, response);
        return calls.map((call) => responses.get(call)!);
      },
    };
  }
}
