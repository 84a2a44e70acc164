/** Completes the rows of earlier releases once, so that no reader needs a fallback for them. */
import { Transaction } from 'ethers';
import { readPrivateSend } from '../../../base/private-args.ts';
import { tokenCall } from '../../geth/erc20.ts';
import type { Queries } from '../store.ts';

/** A signed transaction has up to 256 KiB. */
const ROWS_AT_ONCE = 200;
const FIRST_ID = '00000000-0000-0000-0000-000000000000';

interface Row {
  readonly id: string;
  readonly raw: string;
  readonly private_args: string | null;
}

export const sql: string = `
-- No gateway writes payments.unpaid any more, so the flag needs no guard.
DROP TRIGGER payments_unpaid ON payments;
DROP FUNCTION payments_require_proof;
`;

export async function step(queries: Queries): Promise<void> {
  // A database that is closed for a move is migrated too.
  const triggers = async (state: 'DISABLE' | 'ENABLE') => {
    for (const table of ['payments', 'changes'])
      await queries.query(`ALTER TABLE ${table} ${state} TRIGGER refuse_if_closed`);
  };
  await triggers('DISABLE');
  await recordPayments(queries);
  await outlineChanges(queries);
  // The terms of a removal also had the user's state, which only 0.6.0 compared.
  await queries.query(
    `UPDATE changes SET terms = format('{"params":{"id":%s}}', terms::json #> '{params,id}') WHERE kind IN ('disable', 'delete')`,
  );
  await triggers('ENABLE');
}

/**
 * Gives every transfer of 0.1.0 and 0.2.0 its row in `payments`. Later releases did that in the background, up to
 * `last_id`, so most databases have nothing left to read.
 */
async function recordPayments(queries: Queries): Promise<void> {
  const [progress] = await queries.query<{ last_id: string | null }>('SELECT last_id FROM payments_backfill');
  await queries.query('DROP TABLE payments_backfill');
  if (progress?.last_id === null) return;
  await queries.query(
    `DECLARE unrecorded NO SCROLL CURSOR FOR SELECT id, raw, private_args FROM transactions
     WHERE id > $1 AND purpose = 'request' AND policy_version IS NULL`,
    [progress?.last_id ?? FIRST_ID],
  );
  for (;;) {
    const rows = await queries.query<Row>(`FETCH ${ROWS_AT_ONCE} FROM unrecorded`);
    if (rows.length === 0) break;
    await queries.query(
      `INSERT INTO payments (transaction_id, token, recipient, amount, operation)
       SELECT * FROM json_to_recordset($1::json) AS p (id uuid, token text, recipient text, amount numeric, operation text)
       ON CONFLICT DO NOTHING`,
      [JSON.stringify(rows.flatMap((row) => paymentOf(row) ?? []))],
    );
  }
  await queries.query('CLOSE unrecorded');
}

/** Bytes that cannot be decoded stay a plain transaction in the history, and must not keep the signer from starting. */
function decode(raw: string): Transaction | undefined {
  try {
    return Transaction.from(raw);
  } catch {
    return undefined;
  }
}

function paymentOf({ id, raw, private_args: args }: Row): object | undefined {
  const transaction = decode(raw);
  if (!transaction?.to) return undefined;
  const { data, value } = transaction;
  const to = transaction.to.toLowerCase();
  const privateSend = readPrivateSend(args);
  // The payload of a private transaction is not stored, so only this flag of POST /v1/transfers identifies a transfer.
  if (privateSend !== undefined) return 'transfer' in privateSend ? { id, token: to } : undefined;
  const call = tokenCall(data);
  if (call !== undefined && (call.operation !== 'mint' || value === 0n))
    return { id, token: to, ...call, amount: String(call.amount) };
  return value > 0n ? { id, recipient: to, amount: String(value) } : undefined;
}

/** Gives the changes of 0.6.0 an outline. A description can list thousands of payees, so each is read by itself. */
async function outlineChanges(queries: Queries): Promise<void> {
  const changes = await queries.query<{ id: string; kind: string }>(
    'SELECT id, kind FROM changes WHERE outline IS NULL',
  );
  for (const { id, kind } of changes) {
    const [row] = await queries.query<{ description: string }>('SELECT description FROM changes WHERE id = $1', [id]);
    const outline = outlineOf(kind, JSON.parse(row!.description));
    await queries.query('UPDATE changes SET outline = $2 WHERE id = $1', [id, JSON.stringify(outline)]);
  }
  await queries.query('ALTER TABLE changes ALTER outline SET NOT NULL');
}

/** The only warnings of 0.6.0 were those of locked-out administrators, at the start of a configuration's description. */
function outlineOf(kind: string, description: readonly string[]): object {
  const isConfiguration = kind === 'configuration';
  const warned = isConfiguration ? description.filter((line) => line.startsWith('Warning: ')).length : 0;
  const groups = Object.entries({ locked_out: warned, action: description.length - warned });
  return {
    summary: isConfiguration ? 'Changes the configuration.' : description[0],
    groups: groups.filter(([, count]) => count > 0),
  };
}
