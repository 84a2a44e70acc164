/**
 * Verifies the log inside the database, from a trusted checkpoint back to the first entry. The checkpoint holds the
 * hashes of all chain heads and of the previous checkpoint, and each of those holds its predecessor's hash. One
 * signature therefore proves them all, even across key changes. The database computes the hashes, so no entry is
 * transferred or held in memory.
 */

import {
  type Checkpoint,
  checkpointDigest,
  type Head,
  type SignedCheckpoint,
} from '@quorum-operator/common/formats/audit/chain.ts';
import type { Fault } from '@quorum-operator/common/formats/audit/verify.ts';
import { signerOf } from '@quorum-operator/common/formats/audit/verify-keys.ts';
import { recoverNatively } from '../../adapters/hsm/signature.ts';
import type { Queries } from '../../adapters/store/store.ts';

/** Result for the range of a chain that one statement checks. */
interface StoredPart {
  rows: number;
  /** Number of entries or checkpoints that were changed, removed or moved. */
  faults: number;
  /** The fault with the highest sequence number. */
  fault?: Fault;
  /** The hash that the lowest row refers to. */
  previous: string | null;
  tookMs: number;
}

/** Selects chain rows in ($1, $2], with the hashed text and whether that text contains the `previous` column. */
const ENTRIES = `
  SELECT sequence, hash, previous, format = 1 OR strpos(entry, '"previous":"' || previous || '"') > 0 AS linked,
    CASE format WHEN 1 THEN previous || chr(10) || sequence || chr(10) || entry ELSE entry END AS text
  FROM audit WHERE sequence > $1 AND sequence <= $2 AND writer = $4`;
const CHECKPOINTS = `
  SELECT number AS sequence, hash, left(split_part(checkpoint, '"previous":"', 2), 64) AS previous, true AS linked,
    checkpoint AS text
  FROM audit_checkpoints WHERE number > $1 AND number <= $2`;

/**
 * A row is valid if its text matches its hash and the next row refers to that hash. $3 is the expected hash of the last
 * row, or null if its successor is missing. A NULL in a column whose NOT NULL was dropped counts as invalid.
 */
const check = (rows: string) => `
  SELECT count(*) AS found, count(*) FILTER (WHERE good IS NOT TRUE) AS wrong,
    max(sequence) FILTER (WHERE good IS NOT TRUE) AS at,
    max(previous) FILTER (WHERE lowest) AS previous
  FROM (
    SELECT sequence, previous, lag(sequence) OVER chain IS NULL AS lowest,
      linked AND hash = encode(sha256(convert_to(text, 'UTF8')), 'hex')
        AND hash = lead(previous, 1, coalesce($3, hash)) OVER chain AS good
    FROM (${rows}) AS stored WINDOW chain AS (ORDER BY sequence)
  ) AS checked`;

interface Checked {
  found: string | number;
  wrong: string | number;
  at: string | number | null;
  previous: string | null;
}

export async function* verifyStored(
  store: Queries,
  { checkpoint: { number, heads }, hash }: SignedCheckpoint,
  rowsAtOnce: number,
): AsyncGenerator<StoredPart> {
  yield* verifyChain(store, { sequence: number, hash }, rowsAtOnce);
  for (const head of heads) yield* verifyChain(store, head, rowsAtOnce);
}

/** Whether the stored entries in (`from`, `to`] lead from the one hash to the other. `pause` follows each statement. */
export async function isIntact(
  store: Queries,
  { from, to }: { from: Head; to: Head },
  rowsAtOnce: number,
  pause: () => Promise<void>,
): Promise<boolean> {
  let reached: string | null = to.hash;
  for await (const { faults, previous } of verifyChain(store, to, rowsAtOnce, from.sequence)) {
    if (faults > 0) return false;
    reached = previous;
    await pause();
  }
  return reached === from.hash;
}

/** Verifies a chain from its head back to sequence `after`. Without `writer`, verifies the chain of checkpoints. */
async function* verifyChain(
  store: Queries,
  { writer, sequence, hash }: Omit<Head, 'writer'> & { writer?: string },
  rowsAtOnce: number,
  after = 0,
): AsyncGenerator<StoredPart> {
  const sql = check(writer === undefined ? CHECKPOINTS : ENTRIES);
  // Null if the rows above the current range are missing.
  let expected: string | null = hash;
  for (let to = sequence; to > after; to -= rowsAtOnce) {
    const from = Math.max(to - rowsAtOnce, after);
    const parameters = [from, to, expected, ...(writer === undefined ? [] : [writer])];
    const startedAt = performance.now();
    const checked: Checked[] = await store.query(sql, parameters);
    const tookMs = performance.now() - startedAt;
    const { found, wrong, at, previous } = checked[0]!;
    // A missing row also invalidates its predecessor, so take the maximum and not the sum.
    const rows = to - from;
    const faults = Math.max(Number(wrong), rows - Number(found));
    expected = previous;
    const fault = describe(writer, Number(at ?? to), `${faults} in the range ${from + 1} to ${to}`);
    yield { rows, tookMs, faults, previous, ...(faults > 0 && { fault }) };
  }
}

function describe(writer: string | undefined, at: number, detail: string): Fault {
  const what = `changed, removed or moved: ${detail}`;
  return writer === undefined ? { checkpoint: at, what } : { writer, sequence: at, what };
}

/**
 * Verifies checkpoint signatures, which no hash covers. Each takes 4 ms.
 * @param to highest checkpoint number to check; the checkpoint texts must already be verified
 */
export async function* verifySignatures(store: Queries, to: number, count: number): AsyncGenerator<Fault | undefined> {
  const rows = await store.query<{ checkpoint: string; signature: string }>(
    'SELECT checkpoint, signature FROM audit_checkpoints WHERE number > $1 AND number <= $2 ORDER BY number DESC',
    [to - count, to],
  );
  for (const { checkpoint: text, signature } of rows) {
    const checkpoint = JSON.parse(text) as Checkpoint;
    const good = signerOf(checkpointDigest(checkpoint), signature, recoverNatively) === checkpoint.signedBy.publicKey;
    yield good
      ? undefined
      : { checkpoint: checkpoint.number, what: 'the signature does not match the key named in the checkpoint' };
  }
}

/**
 * Returns a value that changes when audit rows are updated or deleted, or a table is replaced. It is only a hint to
 * verify sooner: a user who can tamper can also evade the statistics. Postgres updates them some seconds late.
 */
export async function modificationCounters(store: Queries): Promise<string> {
  const [row] = await store.query<{ counts: string | null }>(
    `SELECT string_agg(concat_ws(' ', relid, n_tup_upd, n_tup_del), ',' ORDER BY relid) AS counts
     FROM pg_stat_user_tables WHERE relname IN ('audit', 'audit_checkpoints')`,
  );
  return row?.counts ?? '';
}
