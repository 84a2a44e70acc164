/** Transfers that eth_signTransaction signed. Their holder may send them at any time, or never. */
import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import { insertPaidPayees } from '../payees/history-rows.ts';
import { insertPayments, type NewTransaction } from './rows.ts';

export type SignedTransfer = Omit<NewTransaction, 'purpose' | 'requestHash' | 'raw'>;
export type OpenTransfer = Pick<SignedTransfer, 'id' | 'hash' | 'privateSend'>;

/** Stores identical bytes once, because only one copy can be mined. */
export async function insertSignedTransfer(queries: Queries, transfer: SignedTransfer): Promise<void> {
  const { id, address, nonce, hash, issuer, subject, node, privateSend, policyVersion, payment, unit } = transfer;
  await queries.query(
    `WITH signed AS (
       INSERT INTO signed_transfers (id, address, nonce, hash, issuer, subject, node, private_args, policy_version)
       VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) ON CONFLICT (hash) DO NOTHING RETURNING id)
     ${insertPayments('$10')} WHERE EXISTS (SELECT 1 FROM signed)`,
    [
      ...[id, address, nonce, hash, issuer, subject, node],
      ...[
        privateSend ? JSON.stringify(privateSend) : null,
        policyVersion ?? null,
        JSON.stringify([{ id, ...payment, unit }]),
      ],
    ],
  );
  await insertPaidPayees(queries, [transfer]);
}

/** A replaced transfer is checked again for a while, in case a lagging node lacked its receipt. */
const IS_OPEN = "status <> 'mined' AND coalesce(ended_at, 'infinity') > now() - interval '10 minutes'";

export async function hasOpenTransfers(queries: Queries, address: string): Promise<boolean> {
  const sql = `SELECT 1 FROM signed_transfers WHERE address = $1 AND ${IS_OPEN} ORDER BY coalesce(ended_at, 'infinity') LIMIT 1`;
  return (await queries.query(sql, [address], 'transfers-open')).length > 0;
}

/** Lists open transfers with a nonce below `used`. Private ones come last, because their party may be down. */
export async function openTransfers(
  queries: Queries,
  address: string,
  used: number,
  limit: number,
): Promise<OpenTransfer[]> {
  const rows = await queries.query<{ id: string; hash: string; private_args: string | null }>(
    `SELECT id, hash, private_args FROM (SELECT * FROM signed_transfers WHERE address = $1 AND ${IS_OPEN} OFFSET 0) AS open
     WHERE nonce < $2 ORDER BY status <> 'signed', private_args IS NOT NULL, nonce LIMIT $3`,
    [address, used, limit],
  );
  return rows.map(({ id, hash, private_args: args }) => ({ id, hash, privateSend: readPrivateSend(args) }));
}

/** `receiptStatus` is absent for a private transfer whose Tessera no node uses any more. */
export async function markTransfersMined(queries: Queries, mined: readonly Partial<MinedTransaction>[]): Promise<void> {
  if (mined.length === 0) return;
  await queries.query(
    `UPDATE signed_transfers s SET status = 'mined', ended_at = now(), block_number = m."blockNumber",
       receipt_status = m."receiptStatus", gas_used = m."gasUsed"
     FROM json_to_recordset($1::json) AS m (id uuid, "blockNumber" bigint, "receiptStatus" smallint, "gasUsed" bigint)
     WHERE s.id = m.id AND s.status <> 'mined'`,
    [JSON.stringify(mined)],
  );
}

export async function markTransfersReplaced(queries: Queries, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await queries.query(
    "UPDATE signed_transfers SET status = 'replaced', ended_at = now() WHERE id = ANY($1::uuid[]) AND status = 'signed'",
    [ids],
  );
}
