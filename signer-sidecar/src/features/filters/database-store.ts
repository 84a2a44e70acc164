/** Filters in the signer's database, which all gateways behind the signer's Service share. */
import type { Queries, Store } from '../../adapters/store/store.ts';
import { throwDatabaseError, tooManyFilters } from '../../base/errors.ts';
import {
  type Definition,
  exceededLimit,
  FILTER_LIMITS,
  type Filter,
  type FilterStore,
  type Progress,
} from './filter.ts';

/** Arbitrary advisory lock ID. Combined with the owner's hash, it serializes one user's filter creation. */
const LOCK = 7_202_621;

interface Row {
  definition: string;
  progress: string;
  version: number;
  polled_ms: string | number;
}

export class DatabaseFilterStore implements FilterStore {
  readonly #store: Store;
  readonly #organization: string;

  constructor(store: Store, organization: string) {
    this.#store = store;
    this.#organization = organization;
  }

  #query<Result extends object>(sql: string, parameters: unknown[]): Promise<Result[]> {
    return this.#store.query<Result>(sql, parameters).catch(throwDatabaseError);
  }

  async add(filter: Filter): Promise<void> {
    await this.#query('DELETE FROM filters WHERE polled_ms <= $1', [filter.polledAt - FILTER_LIMITS.lifetimeMs]);
    const exceeded = await this.#store
      .transaction((queries) => this.#insert(queries, filter))
      .catch(throwDatabaseError);
    if (exceeded !== undefined) throw tooManyFilters('user', exceeded);
  }

  /** @returns the exceeded limit, or undefined if the filter was inserted */
  async #insert(queries: Queries, { id, owner, definition, progress, polledAt }: Filter): Promise<string | undefined> {
    const user = [this.#organization, owner];
    const own = 'FROM filters WHERE organization = $1 AND owner = $2';
    const exceeded = async () => {
      const held = await queries.query<{ kind: Definition['kind'] }>(`SELECT kind ${own}`, user);
      return exceededLimit(
        held.map(({ kind }) => kind),
        definition.kind,
      );
    };
    await queries.query('SELECT pg_advisory_xact_lock($1, hashtext($2))', [LOCK, owner]);
    if ((await exceeded()) !== undefined) {
      await queries.query(`DELETE ${own} AND polled_ms <= $3`, [...user, polledAt - FILTER_LIMITS.idleMs]);
      const limit = await exceeded();
      if (limit !== undefined) return limit;
    }
    await queries.query(
      `INSERT INTO filters (organization, owner, id, kind, definition, progress, version, polled_ms)
       VALUES ($1, $2, $3, $4, $5, $6, 0, $7)`,
      [...user, id, definition.kind, JSON.stringify(definition), JSON.stringify(progress), polledAt],
    );
    return undefined;
  }

  async find(owner: string, id: string): Promise<Filter | undefined> {
    const [row] = await this.#query<Row>(
      'SELECT definition, progress, version, polled_ms FROM filters WHERE id = $1 AND organization = $2 AND owner = $3',
      [id, this.#organization, owner],
    );
    if (row === undefined) return undefined;
    const [definition, progress] = [JSON.parse(row.definition), JSON.parse(row.progress)];
    return { id, owner, definition, progress, version: row.version, polledAt: Number(row.polled_ms) };
  }

  async touch({ id }: Filter, now: number): Promise<void> {
    await this.#query('UPDATE filters SET polled_ms = $2 WHERE id = $1', [id, now]);
  }

  async advance({ id, version }: Filter, progress: Progress): Promise<boolean> {
    const changed = await this.#query(
      'UPDATE filters SET progress = $3, version = version + 1 WHERE id = $1 AND version = $2 RETURNING id',
      [id, version, JSON.stringify(progress)],
    );
    return changed.length > 0;
  }

  async remove({ id }: Filter): Promise<boolean> {
    return (await this.#query('DELETE FROM filters WHERE id = $1 RETURNING id', [id])).length > 0;
  }
}
