/** For a gateway without a signer: the only pod behind its Service. It loses its filters on restart, as geth does. */
import { tooManyFilters } from '../../base/errors.ts';
import { exceededLimit, FILTER_LIMITS, type Filter, type FilterStore, type Progress } from './filter.ts';

/** Limit for all users together. One user's filters take at most 19 MiB. */
const MAX_MIB = 32;

/** Estimates the maximum size of a filter, in bytes. */
function weightOf({ definition }: Filter): number {
  return definition.kind === 'pending' ? 400_000 : 2_000 + JSON.stringify(definition).length;
}

export class MemoryFilterStore implements FilterStore {
  readonly #entries = new Map<string, { filter: Filter; weight: number }>();

  async add(filter: Filter): Promise<void> {
    const { owner, polledAt: now } = filter;
    const weight = weightOf(filter);
    const exceeded = () => {
      const own = [...this.#entries.values()].filter((entry) => entry.filter.owner === owner);
      return exceededLimit(
        own.map((entry) => entry.filter.definition.kind),
        filter.definition.kind,
      );
    };
    const isFull = () =>
      [...this.#entries.values()].reduce((sum, entry) => sum + entry.weight, weight) > MAX_MIB * 2 ** 20;
    this.#expire(now - FILTER_LIMITS.lifetimeMs);
    if (exceeded() !== undefined) this.#expire(now - FILTER_LIMITS.idleMs, owner);
    const limit = exceeded();
    if (limit !== undefined) throw tooManyFilters('user', limit);
    if (isFull()) this.#expire(now - FILTER_LIMITS.idleMs);
    if (isFull()) throw tooManyFilters('gateway', `${MAX_MIB} MiB`);
    this.#entries.set(filter.id, { filter, weight });
  }

  /** @param owner restricts expiry to this user's filters */
  #expire(polledBy: number, owner?: string): void {
    for (const [id, { filter }] of this.#entries) {
      if (filter.polledAt <= polledBy && filter.owner === (owner ?? filter.owner)) this.#entries.delete(id);
    }
  }

  async find(owner: string, id: string): Promise<Filter | undefined> {
    const filter = this.#entries.get(id)?.filter;
    return filter?.owner === owner ? filter : undefined;
  }

  async touch({ id }: Filter, now: number): Promise<void> {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.filter = { ...entry.filter, polledAt: now };
  }

  async advance({ id, version }: Filter, progress: Progress): Promise<boolean> {
    const entry = this.#entries.get(id);
    if (entry?.filter.version !== version) return false;
    entry.filter = { ...entry.filter, progress, version: version + 1 };
    return true;
  }

  async remove({ id }: Filter): Promise<boolean> {
    return this.#entries.delete(id);
  }
}
