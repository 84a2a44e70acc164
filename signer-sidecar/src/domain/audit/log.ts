/**
 * Appends to the chains of one sidecar. It writes several chains, so that no two pieces of work wait for one row:
 * `<node>/<account>` while that account's nonces are given out, `<node>` for what is signed by itself,
 * `<node>/checkpoints`. A chain goes on over restarts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { type ChainedEntry, GENESIS, type Head, sha256 } from '@quorum-operator/common/formats/audit/chain.ts';
import type { AuditEntry, Gap } from '@quorum-operator/common/formats/audit/entry.ts';
import { CommitUnknownError, type Queries, type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import { auditUnavailable, databaseUnavailable } from '../../base/errors.ts';
import { gapEntry } from './entry.ts';

const MAX_GROUP = 256;
const MAX_TRIES = 5;
/** Chains that replicas share, of each lane: more than work at a time, as one that was replaced leaves its own for an hour. */
const SHARED_CHAINS = 8;
/**
 * Under load an entry waits so long for others to go with, milliseconds: a statement for each costs door and database twice what they
 * otherwise take a request, and at half load that was a third more latency than the wait is.
 */
const TOGETHER_MS = 4;
/** Load: the last group was committed less than so long ago, milliseconds. Who asks alone never waits. */
const BUSY_MS = 5;

export interface AuditLogOptions {
  store: Store;
  node: string;
  /**
   * Of a replica that comes with a new name each time: what all of them are called. They take over each other's chains, since every checkpoint
   * lists all that there ever were.
   */
  replicaOf?: string | undefined;
  organization: string;
  onEntries?: (entries: AuditEntry[]) => void;
  onFailure?: () => void;
  onGap?: (gap: Gap) => void;
}

/** What was appended in a database transaction that is not committed yet. */
export interface Appended {
  head: Head;
  entries: AuditEntry[];
}

interface Waiting {
  entry: AuditEntry;
  resolve(): void;
  reject(error: unknown): void;
}

export class AuditLog {
  readonly node: string;
  readonly #options: AuditLogOptions;
  /** The ends of the chains as they were committed last: a guess that the database checks, which saves asking it. */
  readonly #heads = new Map<string, Head>();
  /** Its chains by lane. */
  readonly #writers = new Map<string | undefined, string>();
  readonly #waiting: Waiting[] = [];
  /** Found, and not yet recorded in the log. */
  readonly #gaps: Gap[] = [];
  #running = false;
  /** When the last group was committed, `performance.now()`. */
  #committedAt = Number.NEGATIVE_INFINITY;
  #appendedTotal = 0;

  constructor(options: AuditLogOptions) {
    this.node = options.node;
    this.#options = options;
  }

  /** Entries that this sidecar committed since it started. */
  get appended(): number {
    return this.#appendedTotal;
  }

  /**
   * Commits an entry of its own chain, together with others that wait: one statement for up to 256.
   * @returns when it is committed: the signature may be made
   * @throws RpcError that can be retried; nothing may be signed
   */
  write(entry: AuditEntry): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ entry, resolve, reject });
      if (!this.#running) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#running = true;
    await Promise.resolve(); // calls of the same batch go into the same group
    while (this.#waiting.length > 0) {
      if (performance.now() - this.#committedAt < BUSY_MS) await sleep(TOGETHER_MS);
      const group = this.#waiting.splice(0, MAX_GROUP);
      try {
        await this.commit(group.map(({ entry }) => entry));
        for (const { resolve } of group) resolve();
      } catch (error) {
        const lost = error instanceof StoreUnavailableError || error instanceof CommitUnknownError;
        for (const { reject } of group) reject(lost ? databaseUnavailable(error) : error);
      }
      this.#committedAt = performance.now();
    }
    this.#running = false;
  }

  /**
   * Appends, and commits: when this returns, what the entries are about may be signed.
   * @param lane which of the sidecar's chains; undefined is its own
   * @param apart of a database transaction that is open, which goes on after this
   * @throws StoreUnavailableError, or RpcError: nothing may be signed
   */
  async commit(entries: AuditEntry[], lane?: string, apart: Queries = this.#options.store): Promise<void> {
    this.committed(await this.append(apart, entries, lane));
  }

  /**
   * Appends in the database transaction of the caller, for what is changed there and not signed; one statement as long as nobody else
   * writes this chain. Call `committed` after COMMIT.
   * @param lane which of the sidecar's chains; undefined is its own
   * @throws StoreUnavailableError, or RpcError
   */
  async append(queries: Queries, entries: AuditEntry[], lane?: string): Promise<Appended> {
    try {
      let writer = this.#writers.get(lane) ?? (await this.#chain(queries, lane));
      let head = this.#heads.get(writer) ?? { writer, sequence: 0, hash: GENESIS };
      for (let attempt = 1; attempt <= MAX_TRIES; attempt += 1) {
        const next = await this.#insert(queries, head, entries);
        if (next !== undefined) return { head: next, entries };
        await this.#findGap(queries, writer);
        writer = await this.#chain(queries, lane);
        head = await readHead(queries, writer);
      }
      throw new Error(
        `failed to append to audit chain ${writer}: its head changed ${MAX_TRIES} times during the write`,
      );
    } catch (error) {
      this.#options.onFailure?.();
      throw error instanceof StoreUnavailableError ? error : auditUnavailable(error);
    }
  }

  /**
   * The chain of a lane. A replica goes on with one whose last entry is its own, else with the first that nobody has written for an hour, else
   * with the one written longest ago. Whoever wrote that is gone, or finds out with his next entry and takes another one.
   */
  async #chain(queries: Queries, lane?: string): Promise<string> {
    const { node, replicaOf } = this.#options;
    const end = lane === undefined ? '' : `/${lane}`;
    const writer = replicaOf === undefined ? node + end : await sharedChain(queries, replicaOf, end, node);
    this.#writers.set(lane, writer);
    return writer;
  }

  /** Checks that the database still has the last committed entry of each chain. Call it when the server has changed. */
  async findGaps(): Promise<void> {
    for (const writer of [...this.#heads.keys()]) await this.#findGap(this.#options.store, writer);
  }

  /** Records the gaps that were found. One that cannot be written stays for the next call. */
  async writeGaps(): Promise<void> {
    while (this.#gaps.length > 0) {
      await this.write(gapEntry(this.node, this.#gaps[0]!));
      this.#gaps.shift();
    }
  }

  async #findGap(queries: Queries, writer: string): Promise<void> {
    const head = this.#heads.get(writer);
    if (head === undefined || head.sequence === 0) return;
    const [row] = await queries.query<{ kept: boolean; found: string | number | null }>(
      `SELECT EXISTS (SELECT 1 FROM audit WHERE writer = $1 AND sequence = $2 AND hash = $3) AS kept,
         (SELECT sequence FROM audit_heads WHERE writer = $1) AS found`,
      [writer, head.sequence, head.hash],
    );
    if (row!.kept || this.#heads.get(writer) !== head) return;
    this.#heads.delete(writer);
    const gap = { ...head, found: Number(row!.found) };
    this.#gaps.push(gap);
    this.#options.onGap?.(gap);
  }

  /** The transaction of `append` was committed. */
  committed({ head, entries }: Appended): void {
    this.#heads.set(head.writer, head);
    this.#appendedTotal += entries.length;
    if (entries.length > 0) this.#options.onEntries?.(entries);
  }

  /** @returns the new end, or undefined when the chain does not end where it was thought to */
  async #insert(queries: Queries, from: Head, entries: AuditEntry[]): Promise<Head | undefined> {
    if (entries.length === 0) return from;
    const rows = chained(from, entries, this.#options);
    const last = rows.at(-1)!;
    const written = await queries.query(
      `WITH head AS (
         INSERT INTO audit_heads AS h (writer, sequence, hash) SELECT $1::text, $2::bigint, $3::text
         WHERE $4::bigint = 0 OR EXISTS (SELECT 1 FROM audit_heads WHERE writer = $1)
         ON CONFLICT (writer) DO UPDATE SET sequence = excluded.sequence, hash = excluded.hash
           WHERE h.sequence = $4 AND h.hash = $5
         RETURNING h.writer)
       INSERT INTO audit (format, writer, sequence, previous, hash, entry)
       SELECT 2, head.writer, e.sequence, e.previous, e.hash, e.entry
       FROM head, unnest($6::bigint[], $7::text[], $8::text[], string_to_array($9, chr(10)))
         AS e (sequence, previous, hash, entry)
       RETURNING sequence`,
      [
        from.writer,
        last.sequence,
        last.hash,
        from.sequence,
        from.hash,
        rows.map((row) => row.sequence),
        rows.map((row) => row.previous),
        rows.map((row) => row.hash),
        // JSON has no line breaks of its own; as an array each of its many quotes would be escaped, and read again
        rows.map((row) => row.text).join('\n'),
      ],
      'audit-append',
    );
    return written.length === 0 ? undefined : { writer: from.writer, sequence: last.sequence, hash: last.hash };
  }
}

function chained(from: Head, entries: AuditEntry[], { node, organization }: AuditLogOptions) {
  let { sequence, hash } = from;
  return entries.map((entry) => {
    sequence += 1;
    const previous = hash;
    // by name, as they are written: canonicalJson takes a third of the time so
    const full = {
      account: entry.account,
      digest: entry.digest,
      format: 2,
      keyId: entry.keyId,
      method: entry.method,
      node,
      organization,
      previous,
      purpose: entry.purpose,
      sequence,
      time: entry.time,
      verdict: entry.verdict,
      who: entry.who,
      writer: from.writer,
    } satisfies Record<keyof ChainedEntry, unknown>;
    const text = canonicalJson(full);
    hash = sha256(text);
    return { sequence, previous, hash, text };
  });
}

async function readHead(queries: Queries, writer: string): Promise<Head> {
  const [row] = await queries.query<{ sequence: string | number; hash: string }>(
    'SELECT sequence, hash FROM audit_heads WHERE writer = $1 FOR UPDATE',
    [writer],
  );
  return row === undefined
    ? { writer, sequence: 0, hash: GENESIS }
    : { writer, sequence: Number(row.sequence), hash: row.hash };
}

async function sharedChain(queries: Queries, replicaOf: string, end: string, node: string): Promise<string> {
  const [row] = await queries.query<{ writer: string }>(
    `SELECT writer
     FROM (SELECT concat($1::text, '#', n, $2::text) AS writer, n FROM generate_series(1, ${SHARED_CHAINS}) AS n) AS chains
     LEFT JOIN audit_heads USING (writer) LEFT JOIN audit USING (writer, sequence)
     ORDER BY coalesce(entry::jsonb ->> 'node' = $3, false) DESC, greatest(created_at, now() - interval '1 hour'), n
     LIMIT 1`,
    [replicaOf, end, node],
  );
  return row!.writer;
}
