/** Implements the filter methods (eth_newFilter, …). Successive HTTP polls may reach different gateways (ADR 0037). */
import { randomBytes } from 'node:crypto';
import type { Nodes } from '../../adapters/geth/forward/nodes.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { headOf, logsOf } from '../../adapters/geth/metered-reads.ts';
import { filterNotFound, invalidParams } from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import type { ResponseBudget } from '../../base/response-budget.ts';
import { type Changes, commonLogs, newBlocks, newLogs, newTransactions } from './changes.ts';
import { logQuery, parseCriteria } from './criteria.ts';
import { type Definition, FILTER_LIMITS, type Filter, type FilterStore, type Progress } from './filter.ts';

/** Granularity of the stored poll time, so that a poll without changes rarely writes. */
const TOUCH_MS = 20_000;

export class Filters {
  readonly #store: FilterStore;
  readonly #nodes: Nodes;
  readonly #state: PrivateState;
  readonly #now: () => number;

  /** @param parts.now returns the Unix time in milliseconds */
  constructor(parts: { store: FilterStore; nodes: Nodes; state: PrivateState; now?: () => number }) {
    this.#store = parts.store;
    this.#nodes = parts.nodes;
    this.#state = parts.state;
    this.#now = parts.now ?? (() => Date.now());
  }

  /** @throws RpcError */
  handle(
    call: Omit<RpcCall, 'id'>,
    user: Pick<Identity, 'issuer' | 'subject'>,
    budget: ResponseBudget,
  ): Promise<unknown> {
    return budget.enqueue(() => this.#dispatch(call, identityKey(user), budget));
  }

  async #dispatch({ method, params }: Omit<RpcCall, 'id'>, owner: string, budget: ResponseBudget): Promise<unknown> {
    const create = (definition: Definition) => budget.borrow(() => this.#create(owner, definition));
    refuseFurtherParams(method, params);
    if (method === 'eth_newBlockFilter') return create({ kind: 'blocks' });
    if (method === 'eth_newPendingTransactionFilter') return create({ kind: 'pending' });
    const argument = Array.isArray(params) ? params[0] : undefined;
    if (argument === undefined) {
      throw invalidParams('missing value for required argument 0', {
        action: 'Send the filter or its id as params[0].',
      });
    }
    if (method === 'eth_newFilter') return create(await budget.borrow(() => this.#logFilter(argument)));
    const filter = await this.#find(owner, argument);
    if (method === 'eth_uninstallFilter') return filter !== undefined && this.#store.remove(filter);
    if (filter === undefined) throw filterNotFound();
    // Touch before querying the node, so that a filter that is polled during an outage does not expire.
    if (filter.polledAt < this.#now()) await this.#store.touch(filter, this.#now() + TOUCH_MS);
    return method === 'eth_getFilterLogs' ? budget.run(() => this.#allLogs(filter)) : this.#poll(filter, budget);
  }

  async #logFilter(argument: unknown): Promise<Definition> {
    const criteria = parseCriteria(argument, FILTER_LIMITS.criteriaBytes);
    // The node validates addresses and topics, and the rules for private state apply as to eth_getLogs.
    await logsOf(this.#state, logQuery(criteria, { fromBlock: 0, toBlock: 0 }));
    return { kind: 'logs', criteria, tessera: this.#state.soleTessera() };
  }

  async #create(owner: string, definition: Definition): Promise<string> {
    const progress = await this.#nodes.atOneNode(async (node): Promise<Progress> => {
      const start = { block: await headOf(node) };
      // As in geth, transactions that are already pending are not reported.
      return definition.kind === 'pending' ? (await newTransactions(node, start)).progress : start;
    });
    // web3j reads the id as a number and writes it back, so it must not start with a zero.
    const id = `0xf${randomBytes(16).toString('hex').slice(1)}`;
    await this.#store.add({ id, owner, definition, progress, version: 0, polledAt: this.#now() });
    return id;
  }

  async #find(owner: string, id: unknown): Promise<Filter | undefined> {
    if (typeof id !== 'string') {
      throw invalidParams('invalid argument 0: the filter id must be a string', {
        action: 'Send the id exactly as it was returned.',
      });
    }
    const filter = /^0x[0-9a-f]{32}$/.test(id) ? await this.#store.find(owner, id) : undefined;
    return filter !== undefined && filter.polledAt + FILTER_LIMITS.lifetimeMs > this.#now() ? filter : undefined;
  }

  /** Among concurrent polls, only the one that advances the filter returns the changes. */
  async #poll(filter: Filter, budget: ResponseBudget): Promise<unknown[]> {
    const { items, progress } = await budget.borrow(() => this.#changes(filter));
    if (items.length === 0 && progress.block === filter.progress.block) return [];
    budget.keep(items.reduce((bytes: number, item) => bytes + JSON.stringify(item).length, 0));
    return (await this.#store.advance(filter, progress)) ? items : [];
  }

  async #changes({ definition, progress }: Filter): Promise<Changes> {
    if (definition.kind === 'blocks') return this.#nodes.atOneNode((node) => newBlocks(node, progress));
    if (definition.kind === 'pending') return this.#nodes.atOneNode((node) => newTransactions(node, progress));
    const { criteria, tessera } = definition;
    const call = { method: 'eth_getLogs', params: [logQuery(criteria)] };
    await this.#state.refuseOtherState(call, tessera);
    return this.#state.atParties(call, (node) => newLogs(node, criteria, progress), commonLogs);
  }

  async #allLogs({ definition }: Filter): Promise<unknown> {
    if (definition.kind !== 'logs') throw filterNotFound();
    const { criteria } = definition;
    // Unlike a query, a filter may end in the future.
    const toBlock = criteria.toBlock && Math.min(criteria.toBlock, await headOf(this.#nodes));
    const params = [logQuery({ ...criteria, toBlock })];
    await this.#state.refuseOtherState({ method: 'eth_getLogs', params }, definition.tessera);
    return logsOf(this.#state, params[0]!);
  }
}

/** Later versions of geth take `true` for whole pending transactions, which would get hashes here. */
function refuseFurtherParams(method: string, params: RpcCall['params']): void {
  const count = method === 'eth_newBlockFilter' || method === 'eth_newPendingTransactionFilter' ? 0 : 1;
  if (Array.isArray(params) && params.slice(count).some(Boolean))
    throw invalidParams(`too many arguments, want at most ${count}`, { action: 'Remove the further parameters.' });
}
