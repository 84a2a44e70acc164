import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import type { StoredRow } from './rows.ts';

/** A mined private transaction whose receipt no party has reported yet. */
export interface UncheckedTransaction {
  id: string;
  hash: string;
  nonce: number;
  /** Name of the TesseraNode that sent it. */
  tessera: string;
}

const UNCHECKED = `SELECT id, hash, nonce, private_args FROM transactions
  WHERE status = 'mined' AND private_args IS NOT NULL AND private_status IS NULL AND replaced_by IS NULL`;

type Row = Omit<StoredRow, 'raw'>;

function unchecked({ id, hash, nonce, private_args: args }: Row): UncheckedTransaction {
  return { id, hash, nonce: Number(nonce), tessera: readPrivateSend(args)!.manager };
}

export async function uncheckedPrivate(
  queries: Queries,
  address: string,
  fromNonce: number,
  limit: number,
): Promise<UncheckedTransaction[]> {
  const sql = `${UNCHECKED} AND address = $1 AND nonce >= $2 ORDER BY nonce LIMIT $3`;
  return (await queries.query<Row>(sql, [address, fromNonce, limit])).map(unchecked);
}

export async function uncheckedAmong(queries: Queries, ids: string[]): Promise<UncheckedTransaction[]> {
  if (ids.length === 0) return [];
  return (await queries.query<Row>(`${UNCHECKED} AND id = ANY($1::uuid[])`, [ids])).map(unchecked);
}

export async function storePrivateOutcomes(queries: Queries, receipts: MinedTransaction[]): Promise<void> {
  if (receipts.length === 0) return;
  await queries.query(
    `UPDATE transactions SET private_status = found.status, receipt_status = found.status, gas_used = found.gas_used
     FROM unnest($1::uuid[], $2::smallint[], $3::bigint[]) AS found (id, status, gas_used)
     WHERE transactions.id = found.id AND transactions.status = 'mined'`,
    [
      receipts.map(({ id }) => id),
      receipts.map(({ receiptStatus }) => receiptStatus),
      receipts.map(({ gasUsed }) => gasUsed),
    ],
  );
}

/** Returns the TesseraNode through which this user sent the transaction, or undefined if they did not send it. */
export async function tesseraOfUserTransaction(
  queries: Queries,
  hash: string,
  { issuer, subject }: { issuer: string; subject: string },
): Promise<string | undefined> {
  const [row] = await queries.query<{ private_args: string | null }>(
    'SELECT private_args FROM transactions WHERE hash = $1 AND issuer = $2 AND subject = $3 LIMIT 1',
    [hash.toLowerCase(), issuer, subject],
  );
  return readPrivateSend(row?.private_args)?.manager;
}
