import { type Store, StoreUnavailableError, type Transaction } from '../../adapters/store/store.ts';

export interface Gate {
  /** Returns why the database must not be used now, or undefined. */
  refusal(): string | undefined;
  /** Resolves when the refusal may have changed. Rejects once the store is closed. */
  changed(): Promise<void>;
  close(): Promise<void>;
}

/** A store that behaves like an unreachable one while its gate refuses. */
export class GuardedStore implements Store {
  readonly kind: Store['kind'];
  readonly #store: Store;
  readonly #gate: Gate;

  constructor(store: Store, gate: Gate) {
    this.kind = store.kind;
    this.#store = store;
    this.#gate = gate;
  }

  async query<Row extends object>(sql: string, parameters?: unknown[], name?: string): Promise<Row[]> {
    this.#assertOpen();
    return this.#store.query(sql, parameters, name);
  }

  async transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T> {
    this.#assertOpen();
    return this.#store.transaction(work);
  }

  #assertOpen(): void {
    if (this.#gate.refusal() !== undefined) throw new StoreUnavailableError(this.lastError());
  }

  ready(): boolean {
    return this.#store.ready() && this.#gate.refusal() === undefined;
  }

  lastError(): string | undefined {
    return this.#store.lastError() ?? this.#gate.refusal();
  }

  async whenReady(): Promise<void> {
    while (!this.ready()) await this.#gate.changed();
  }

  close(): Promise<void> {
    return this.#gate.close();
  }
}
