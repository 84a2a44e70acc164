import type { Store } from '../../adapters/store/store.ts';
import { BYTES_PER_KIND, type Cursor, readStops, restoreStops, type Stop } from './rows.ts';
import { STOP_TABLES } from './tables.ts';

const lifts = ({ kind, state, isRemoved }: Stop): boolean =>
  STOP_TABLES[kind]!.lifts?.(JSON.parse(state), isRemoved) === true;

/** An in-memory copy of the stops that any gateway made or lifted, in case a failover loses them. */
export class RecentStops {
  readonly #store: Store;
  /** By kind and subject, oldest first. Each kind has its own limit, so that ended sessions cannot displace a freeze. */
  readonly #kinds = new Map<string, { stops: Map<string, Stop>; bytes: number }>();
  #cursor: Cursor | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Copies the journal's new entries, and returns the server that they were read from. */
  async copy(): Promise<string> {
    const { stops, ...cursor } = await readStops(this.#store, this.#cursor);
    // Another identity is a restored backup. It is compared with the chain, and a lift must not undo the result.
    if (cursor.database !== this.#cursor?.database) this.#kinds.clear();
    // A newer release may journal more tables.
    for (const stop of stops) if (stop.kind in STOP_TABLES) this.#add(stop, cursor.server);
    this.#cursor = cursor;
    return cursor.server;
  }

  /**
   * Writes the entries that the server lacks, and returns their number.
   * @param withLifts false once signing has resumed on the server. Users may rely on a stop that they have seen there.
   */
  async restore(withLifts: boolean): Promise<number> {
    const all = () => [...this.#kinds.values()].flatMap(({ stops }) => [...stops.values()]);
    if (!withLifts) for (const stop of all().filter(lifts)) this.#delete(stop);
    const stops = all();
    const count = stops.length === 0 ? 0 : await this.#store.transaction((queries) => restoreStops(queries, stops));
    // Reads the lifts again that the server does have.
    if (this.#cursor) this.#cursor = { ...this.#cursor, xid: '0' };
    return count;
  }

  #add(stop: Stop, server: string): void {
    const kind = this.#kinds.get(stop.kind) ?? { stops: new Map<string, Stop>(), bytes: 0 };
    this.#kinds.set(stop.kind, kind);
    const kept = kind.stops.get(stop.subject);
    if (kept !== undefined) {
      // The clocks of two servers may differ, but the current server's changes are the later ones.
      if (stop.at <= kept.at && (stop.server !== server || kept.server === server)) return;
      this.#delete(kept);
    }
    for (const oldest of kind.stops.values()) {
      if (kind.bytes < BYTES_PER_KIND) break;
      this.#delete(oldest);
    }
    kind.stops.set(stop.subject, stop);
    kind.bytes += stop.state.length;
  }

  #delete({ kind, subject, state }: Stop): void {
    const kept = this.#kinds.get(kind)!;
    kept.stops.delete(subject);
    kept.bytes -= state.length;
  }
}
