/** One WebSocket's filters, removed when it closes, as in geth. They share the store and limits with HTTP filters. */

import type { Identity } from '../../base/identity.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { ResponseBudget } from '../../base/response-budget.ts';
import { FILTER_LIMITS } from './filter.ts';
import type { Filters } from './filters.ts';

type User = Pick<Identity, 'issuer' | 'subject'>;

/** Bounds the ID list, which keeps IDs of filters that are already gone. A filter dropped from it is left to expire. */
const MAX_IDS = 2 * FILTER_LIMITS.perUser;

export class SocketFilters {
  readonly #filters: Filters;
  readonly #user: User;
  readonly #ids = new Set<unknown>();
  #closed = false;

  constructor(filters: Filters, user: User) {
    this.#filters = filters;
    this.#user = user;
  }

  /** @throws RpcError */
  async handle(call: RpcCall, budget: ResponseBudget): Promise<unknown> {
    const result = await this.#filters.handle(call, this.#user, budget);
    if (call.method === 'eth_uninstallFilter') this.#ids.delete((call.params as unknown[])[0]);
    if (!call.method.startsWith('eth_new')) return result;
    this.#ids.add(result);
    if (this.#ids.size > MAX_IDS) this.#ids.delete(this.#ids.values().next().value);
    if (this.#closed) await this.close();
    return result;
  }

  /** Uninstalls the socket's filters. Never rejects: filters that cannot be removed are left to expire. */
  async close(): Promise<void> {
    this.#closed = true;
    const budget = new ResponseBudget();
    try {
      for (const id of this.#ids) {
        this.#ids.delete(id);
        await this.#filters.handle({ method: 'eth_uninstallFilter', params: [id] }, this.#user, budget);
      }
    } catch {
      this.#ids.clear();
    } finally {
      budget.close();
    }
  }
}
