/** Runs SQL with `$1` parameters. int8 is returned as a string or number, so read it with `Number` or `BigInt`. */
export interface Queries {
  /**
   * @param name prepares a frequent statement once per connection, since parsing and planning can cost more than
   * running it. A name must always be used with the same SQL.
   */
  query<Row extends object>(sql: string, parameters?: unknown[], name?: string): Promise<Row[]>;
}

export interface Transaction extends Queries {
  /**
   * Commits each statement immediately and independently, while the transaction continues and keeps its locks. The
   * embedded database has one connection, so there it also commits the transaction's earlier writes.
   */
  readonly apart: Queries;
}

export interface Store extends Queries {
  readonly kind: 'postgres' | 'embedded';
  /**
   * Runs `work` in one transaction, and rolls back if it throws.
   * @throws CommitUnknownError if the connection is lost at COMMIT
   */
  transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T>;
  /** Whether the database was connected, migrated and writable at the last check. */
  ready(): boolean;
  lastError(): string | undefined;
  /** Resolves when `ready()` becomes true. Rejects if the store is closed first. */
  whenReady(): Promise<void>;
  close(): Promise<void>;
}

/** Runs several SQL statements without parameters. The client waits for them without a limit. */
export type Exec = (sql: string) => Promise<unknown>;

/**
 * Runs before each use of a connection to a server, and throws to refuse it. A driver that has a guard leaves the
 * migration to the guard's owner.
 */
export type ConnectionGuard = (connection: object, queries: Queries) => Promise<void>;

export interface Driver extends Store {
  /** Runs a transaction on whichever database is connected, without asking the guard. */
  unguarded<T>(work: (queries: Queries, exec: Exec) => Promise<T>): Promise<T>;
  /** Builds the indexes that `migrate` has left out. */
  buildIndexes(): Promise<void>;
}

/** The database is unavailable, and the operation stored nothing. */
export class StoreUnavailableError extends Error {
  override name = 'StoreUnavailableError';
}

/** COMMIT got no response, or a synchronous standby did not confirm it. The transaction may or may not be stored. */
export class CommitUnknownError extends Error {
  override name = 'CommitUnknownError';
}
