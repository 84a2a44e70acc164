/**
 * Verifies the log where it lies, from one good checkpoint back to the first entry. That names the last entry of every chain and the checkpoint
 * before it by their hashes, as each of those names the one before: one signature proves them all, whichever keys have signed since. The database
 * computes the hashes, so that no entry is sent or held.
 */

import {
  type Checkpoint,
  checkpointDigest,
  type Head,
  type SignedCheckpoint,
} from '@quorum-operator/common/formats/audit/chain.ts';
import type { Fault } from '@quorum-operator/common/formats/audit/verify.ts';
import { signerOf } from '@quorum-operator/common/formats/audit/verify-keys.ts';
import type { Queries } from '../../adapters/store/store.ts';

/** One statement's part of a chain. */
interface StoredPart {
  /** So many should be there. */
  rows: number;
  /** Entries or checkpoints that were changed, removed or moved. */
  faults: number;
  /** The last of them. */
  fault?: Fault;
  /** The database worked so long, milliseconds. */
  tookMs: number;
}

/** A chain's rows above $1, up to and with $2: what is hashed, and the hash of the row before as the text has it. */
const ENTRIES = `
  SELECT sequence, hash, previous, format = 1 OR strpos(entry, '"previous":"' || previous || '"') > 0 AS linked,
    CASE format WHEN 1 THEN previous || chr(10) || sequence || chr(10) || entry ELSE entry END AS text
  FROM audit WHERE sequence > $1 AND sequence <= $2 AND writer = $4`;
const CHECKPOINTS = `
  SELECT number AS sequence, hash, left(split_part(checkpoint, '"previous":"', 2), 64) AS previous, true AS linked,
    checkpoint AS text
  FROM audit_checkpoints WHERE number > $1 AND number <= $2`;

/**
 * A row is good when its text has its hash, and the row after it names that hash; $3 is what names the last one's, null when that is gone. Of columns
 * that lost their NOT NULL nothing is good.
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

/** @param rowsAtOnce of one statement */
export async function* verifyStored(
  store: Queries,
  { checkpoint: { number, heads }, hash }: SignedCheckpoint,
  rowsAtOnce: number,
): AsyncGenerator<StoredPart> {
  yield* verifyChain(store, { sequence: number, hash }, rowsAtOnce);
  for (const head of heads) yield* verifyChain(store, head, rowsAtOnce);
}

/** From a chain's end back to its beginning. Without a writer it is that of the checkpoints. */
async function* verifyChain(
  store: Queries,
  { writer, sequence, hash }: Omit<Head, 'writer'> & { writer?: string },
  rowsAtOnce: number,
): AsyncGenerator<StoredPart> {
  const sql = check(writer === undefined ? CHECKPOINTS : ENTRIES);
  // null below rows that are gone
  let expected: string | null = hash;
  for (let to = sequence; to > 0; to -= rowsAtOnce) {
    const from = Math.max(to - rowsAtOnce, 0);
    const parameters = [from, to, expected, ...(writer === undefined ? [] : [writer])];
    const began = performance.now();
    const answer: Checked[] = await store.query(sql, parameters);
    const tookMs = performance.now() - began;
    const { found, wrong, at, previous } = answer[0]!;
    // one that is gone leaves one before it that nothing names
    const rows = to - from;
    const faults = Math.max(Number(wrong), rows - Number(found));
    expected = previous;
    const fault = describe(writer, Number(at ?? to), `${faults} in the range ${from + 1} to ${to}`);
    yield { rows, tookMs, faults, ...(faults > 0 && { fault }) };
  }
}

function describe(writer: string | undefined, at: number, which: string): Fault {
  const what = `changed, removed or moved: ${which}`;
  return writer === undefined ? { checkpoint: at, what } : { writer, sequence: at, what };
}

/**
 * Signatures are in no hash. Each is looked at here, which takes 4 ms.
 * @param to number of the last one; their texts are verified
 */
export async function* verifySignatures(store: Queries, to: number, count: number): AsyncGenerator<Fault | undefined> {
  const rows = await store.query<{ checkpoint: string; signature: string }>(
    'SELECT checkpoint, signature FROM audit_checkpoints WHERE number > $1 AND number <= $2 ORDER BY number DESC',
    [to - count, to],
  );
  for (const { checkpoint: text, signature } of rows) {
    const checkpoint = JSON.parse(text) as Checkpoint;
    const good = signerOf(checkpointDigest(checkpoint), signature) === checkpoint.signedBy.publicKey;
    yield good
      ? undefined
      : { checkpoint: checkpoint.number, what: 'the signature does not match the key named in the checkpoint' };
  }
}

/**
 * Changes when somebody has changed or removed rows of the log, or put another table in its place. It says where to hurry and proves nothing: who
 * can do that can have it uncounted. The server counts some seconds later.
 */
export async function touched(store: Queries): Promise<string> {
  const [row] = await store.query<{ counts: string | null }>(
    `SELECT string_agg(concat_ws(' ', relid, n_tup_upd, n_tup_del), ',' ORDER BY relid) AS counts
     FROM pg_stat_user_tables WHERE relname IN ('audit', 'audit_checkpoints')`,
  );
  return row?.counts ?? '';
}
