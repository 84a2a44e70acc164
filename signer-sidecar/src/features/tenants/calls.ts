/**
 * Forwards tenants' calls to the pod's node, each tenant within its shares. A call beyond a share waits, because a
 * tenant's gateway takes `rate_limited` for a failed node and aborts its other requests.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TenantsFile } from '@quorum-operator/common/contracts/tenants.ts';
import { Counter, type Registry } from 'prom-client';
import type { CallForwarder, ChainClient } from '../../adapters/geth/chain.ts';
import { isScan, ScanQueue } from '../../adapters/geth/scan-queue.ts';
import { nodeBusy } from '../../base/errors.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { TenantSends } from './sends.ts';

/** Leaves four of the node's read connections to the host. The node's own queue divides scans, with a tenant as one user. */
const READ_LIMITS = { atOnce: 12, perUser: 6, waitMs: 15_000 } as const;
/** Unused calls are saved for this long. */
const BURST_MS = 1_000;
const MAX_DELAY_MS = 5_000;

const isSend = ({ method }: RpcCall): boolean => method === 'eth_sendRawTransaction';

export class TenantCalls {
  readonly #node: CallForwarder;
  readonly #limits: () => TenantsFile['limits'];
  readonly #sends: TenantSends;
  readonly #reads = new ScanQueue(READ_LIMITS);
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

  /** Delays a request to the tenant's rate. Throws RpcError `node_busy` if the delay would be too long. */
  async pace(tenant: string, calls: number): Promise<void> {
    const now = performance.now();
    const from = Math.max(this.#usedUntil.get(tenant) ?? -Infinity, now - BURST_MS);
    if (from - now > MAX_DELAY_MS) throw nodeBusy();
    this.#usedUntil.set(tenant, from + (calls * 1000) / this.#limits().requestsPerSecond);
    this.#calls.inc({ tenant }, calls);
    if (from <= now) return;
    this.#waits.inc({ tenant, limit: 'requestsPerSecond' });
    await sleep(from - now);
  }

  forwarderFor(tenant: string): CallForwarder {
    const node = this.#node;
    const onWait = (): void => this.#waits.inc({ tenant, limit: 'pendingTransactions' });
    const send = (calls: RpcCall[]) => this.#sends.send(tenant, this.#limits().pendingTransactions, calls, onWait);
    const scan = (calls: RpcCall[]) => node.passBatch(calls);
    const read = (calls: RpcCall[]) => this.#reads.run(tenant, () => node.passBatch(calls));
    return {
      pass: async (call) => {
        if (isSend(call)) return JSON.stringify((await send([call]))[0]);
        return isScan(call) ? node.pass(call) : this.#reads.run(tenant, () => node.pass(call));
      },
      passBatch: async (calls) => {
        const responses = new Map<RpcCall, RpcResponse>();
        for (const [forward, group] of Map.groupBy(calls, (call) => (isSend(call) ? send : isScan(call) ? scan : read)))
          for (const [at, response] of (await forward(group)).entries()) responses.set(group[at]!, response);
        return calls.map((call) => responses.get(call)!);
      },
    };
  }
}
