/** Adds the transfers that earlier releases stored to the record of payments, so that the history's filters find them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { Store } from '../../adapters/store/store.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import { decodePayment } from './older-rows.ts';

const ROWS_AT_ONCE = 200;
const PAUSE_MS = 100;
const RETRY_MS = 30_000;

/** Runs until all rows are read or `stopped` is aborted, and resumes where any gateway left off. Never rejects. */
export async function backfillPayments(store: Store, log: Logger, stopped: AbortSignal): Promise<void> {
  while (!stopped.aborted) {
    const result = await nextRows(store).catch((error: unknown) => {
      log.debug({ err: error }, 'failed to record the payments of an earlier release; retrying');
      return 'later';
    });
    if (result === 'done') return;
    await sleep(result === 'more' ? PAUSE_MS : RETRY_MS, undefined, { signal: stopped, ref: false }).catch(
      () => undefined,
    );
  }
}

async function nextRows(store: Store): Promise<'done' | 'more' | 'later'> {
  const [progress] = await store.query<{ last_id: string | null }>('SELECT last_id FROM payments_backfill');
  if (progress?.last_id === null) return 'done';
  const rows = await store.query<{ id: string; raw: string | null; private_args: string | null }>(
    `SELECT id, CASE WHEN purpose = 'request' AND policy_version IS NULL THEN raw END AS raw, private_args
     FROM transactions WHERE id > coalesce($1::uuid, '00000000-0000-0000-0000-000000000000') ORDER BY id LIMIT ${ROWS_AT_ONCE}`,
    [progress?.last_id ?? null],
  );
  const payments = rows.flatMap(({ id, raw, private_args: args }) => {
    const payment = raw === null ? undefined : decodePayment(raw, readPrivateSend(args));
    return payment === undefined ? [] : [{ id, ...payment }];
  });
  const lastId = rows.length < ROWS_AT_ONCE ? null : rows.at(-1)!.id;
  await store.query(
    `WITH recorded AS (
       INSERT INTO payments (transaction_id, token, recipient, amount, operation)
       SELECT * FROM json_to_recordset($1::json) AS p (id uuid, token text, recipient text, amount numeric, operation text)
       ON CONFLICT DO NOTHING)
     INSERT INTO payments_backfill AS b (last_id) VALUES ($2)
     ON CONFLICT (single) DO UPDATE SET last_id = $2 WHERE b.last_id IS NOT NULL`,
    [JSON.stringify(payments), lastId],
  );
  return lastId === null ? 'done' : 'more';
}
