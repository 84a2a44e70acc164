/**
 * One gateway's audit chains, which continue across restarts. Separate chains avoid waiting on one head row:
 * `<node>/<account>` in nonce allocation, `<node>` for standalone signatures, and `<node>/checkpoints`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { type ChainedEntry, GENESIS, type Head, sha256 } from '@quorum-operator/common/formats/audit/chain.ts';
import type { AuditEntry, Gap } from '@quorum-operator/common/formats/audit/entry.ts';
import { CommitUnknownError, type Queries, type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import { auditUnavailable, databaseUnavailable } from '../../base/errors.ts';
import { gapEntry } from './entry.ts';
import { OwnEntries } from './own-entries.ts';

const MAX_GROUP = 256;
const MAX_TRIES = 5;
/** Chains per lane. Exceeds the number of live replicas, because a replaced replica's chain idles for an hour. */
const SHARED_CHAINS = 8;
/**
 * Batching delay under load, in milliseconds. One statement per entry doubles the cost of a request in the gateway and
 * the database. At half load, that added a third more latency than this delay does.
 */
const BATCH_DELAY_MS = 4;
/** The log is under load if the last commit is more recent than this, in milliseconds. A lone caller never waits. */
const BUSY_MS = 5;

export interface AuditLogOptions {
  store: Store;
  node: string;
  /**
   * Common name of replicas whose pod names change. They reuse each other's chains, because every checkpoint lists
   * every chain that ever existed.
   */
  replicaOf?: string | undefined;
  organization: string;
  onEntries?: (entries: AuditEntry[]) => void;
  onFailure?: () => void;
  onGap?: (gap: Gap) => void;
}

/** Entries appended in a database transaction that has not committed yet. */
export interface Appended {
  from: Head;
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
  readonly own: OwnEntries = new OwnEntries();
  readonly #options: AuditLogOptions;
  /** Last committed head per chain. Saves a query; the insert checks that the head is still current. */
  readonly #heads = new Map<string, Head>();
  readonly #writers = new Map<string | undefined, string>();
  readonly #waiting: Waiting[] = [];
  /** Detected gaps that are not yet recorded in the log. */
  readonly #gaps: Gap[] = [];
  #running = false;
  /** `performance.now()` of the last group commit. */
  #committedAt = Number.NEGATIVE_INFINITY;
  #appendedTotal = 0;

  constructor(options: AuditLogOptions) {
    this.node = options.node;
    this.#options = options;
  }

  /** Number of entries that this gateway has committed since it started. */
  get appended(): number {
    return this.#appendedTotal;
  }

  /**
   * Commits an entry to the gateway's default chain, in one statement with up to 256 queued entries.
   * @returns after the commit, when signing may proceed
   * @throws a retryable RpcError; nothing may be signed
   */
  write(entry: AuditEntry): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ entry, resolve, reject });
      if (!this.#running) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#running = true;
    await Promise.resolve(); // Lets the calls of one batch join the same group.
    while (this.#waiting.length > 0) {
      if (performance.now() - this.#committedAt < BUSY_MS) await sleep(BATCH_DELAY_MS);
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
   * Appends and commits entries. Their digests may be signed once this returns.
   * @param lane selects the chain; undefined is the gateway's default chain
   * @param apart commits outside the caller's open database transaction, which then continues
   * @throws StoreUnavailableError or RpcError; nothing may be signed
   */
  async commit(entries: AuditEntry[], lane?: string, apart: Queries = this.#options.store): Promise<void> {
    this.committed(await this.append(apart, entries, lane));
  }

  /**
   * Appends within the caller's database transaction, for changes that involve no signature. Takes one statement unless
   * another process writes the chain. Call `committed` after COMMIT.
   * @throws StoreUnavailableError or RpcError
   */
  async append(queries: Queries, entries: AuditEntry[], lane?: string): Promise<Appended> {
    try {
      let writer = this.#writers.get(lane) ?? (await this.#chain(queries, lane));
      let head = this.#heads.get(writer) ?? { writer, sequence: 0, hash: GENESIS };
      for (let attempt = 1; attempt <= MAX_TRIES; attempt += 1) {
        const next = await this.#insert(queries, head, entries);
        if (next !== undefined) return { from: head, head: next, entries };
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
   * Picks the chain for a lane. A replica prefers a chain whose last entry it wrote, then the first chain idle for an
   * hour, then the least recently written. A displaced writer that is still alive notices on its next append and picks
   * another chain.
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

  /** Records the detected gaps. A gap that cannot be written is kept for the next call. */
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

  committed({ from, head, entries }: Appended): void {
    this.own.add(from, head);
    this.#heads.set(head.writer, head);
    this.#appendedTotal += entries.length;
    if (entries.length > 0) this.#options.onEntries?.(entries);
  }

  /** @returns the new head, or undefined if `from` is no longer the head */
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
        // JSON text contains no newlines. An array parameter would escape and reparse every quote.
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
    // With keys already sorted, canonicalJson takes a third of the time.
    const full = {
      account: entry.account,
      clientAddress: entry.clientAddress,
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
