/** SQL for the authorizations of debits. */
import { randomUUID } from 'node:crypto';
import type { Queries } from '../../adapters/store/store.ts';
import type { Authorization } from './authorizations.ts';
import type { Holding, Posting } from './scan.ts';

const VIEW = `'kind', a.kind, 'spender', spender, 'amount', a.amount::text, 'hash', a.hash, 'transactionId', transaction_id, 'digest', digest`;

/** SQL: the authorization of a row of statement_entries, as `viewOf` returns it. */
export const AUTHORIZATION_VIEW: string = `(SELECT json_strip_nulls(json_build_object(${VIEW})) FROM debit_authorizations a WHERE id = authorized_by)`;

/** Returns the authorizations that can matter from the block `first` to `lastBlock`. */
export async function readAuthorizations(
  queries: Queries,
  { address, token }: Holding,
  first: { block: number; time: string },
  lastBlock: number,
): Promise<Authorization[]> {
  const rows = await queries.query<{ fields: Authorization }>(
    `SELECT json_strip_nulls(json_build_object(${VIEW}, 'id', id, 'address', address, 'token', token, 'used', used::text,
       'block', block, 'logIndex', log_index, 'ended', ended)) AS fields
     FROM debit_authorizations a WHERE address = $1 AND token = $2 AND (ended IS NULL OR ended >= $3)
       AND coalesce(block <= $4, expires >= $5) ORDER BY expires`,
    [address, token, first.block, lastBlock, Date.parse(first.time) / 1_000],
  );
  return rows.map(({ fields }) => fields);
}

export async function storeAuthorizations(queries: Queries, changed: readonly Authorization[]): Promise<void> {
  if (changed.length === 0) return;
  await queries.query(
    `INSERT INTO debit_authorizations SELECT * FROM json_to_recordset($1::json) AS a (id uuid, address text, token text, kind text,
       spender text, amount numeric, used numeric, block bigint, "logIndex" integer, ended bigint, hash text, "transactionId" uuid)
     ON CONFLICT (id) DO UPDATE SET (used, block, log_index, ended, hash) =
       (excluded.used, excluded.block, excluded.log_index, excluded.ended, excluded.hash)`,
    [JSON.stringify(changed)],
  );
}

export type SignedAuthorization = Pick<Authorization, 'address' | 'token' | 'kind' | 'spender' | 'amount'> & {
  /** Unix seconds, as a decimal string. */
  readonly expires: string;
};

/** Stores nothing for a token without a statement, which may be private. */
export async function insertSignedAuthorization(
  queries: Queries,
  signed: SignedAuthorization,
  digest: string,
): Promise<void> {
  const { address, token, kind, spender, amount, expires } = signed;
  await queries.query(
    `INSERT INTO debit_authorizations (id, address, token, kind, spender, amount, expires, digest)
     SELECT $1, address, token, $4, $5, $6, $7, $8 FROM statement_scans WHERE address = $2 AND token = $3 AND followed
     ON CONFLICT DO NOTHING`,
    [randomUUID(), address, token, kind, spender, amount, expires, digest],
  );
}

/** Takes back what happened after `block`, whose postings were `removed`. Signed typed data can be submitted again. */
export async function rewindAuthorizations(
  queries: Queries,
  { address, token }: Holding,
  block: number,
  removed: readonly Posting[],
): Promise<void> {
  const linked = removed.filter(({ authorizedBy }) => authorizedBy);
  await queries.query(
    `UPDATE debit_authorizations a SET used = used - total FROM (
       SELECT id, sum(amount) AS total FROM unnest($1::uuid[], $2::numeric[]) AS p (id, amount) GROUP BY id) AS t WHERE a.id = t.id`,
    [linked.map(({ authorizedBy }) => authorizedBy), linked.map(({ amount }) => amount)],
  );
  for (const sql of [
    'DELETE FROM debit_authorizations WHERE block > $3 AND digest IS NULL',
    'UPDATE debit_authorizations SET block = NULL, log_index = NULL, hash = NULL WHERE block > $3',
    'UPDATE debit_authorizations SET ended = NULL WHERE ended > $3',
  ])
    await queries.query(`${sql} AND address = $1 AND token = $2`, [address, token, block]);
}
