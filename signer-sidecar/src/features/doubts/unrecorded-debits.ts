/** A restored database lacks the references and keys that were paid after its backup, but the chain has their transfers. */
import { inLineage } from '../accounts/lineages.ts';
import type { Detector } from './examined.ts';

export const unrecordedDebits: Detector = async ({ store }, requests) => {
  const wanted = requests.flatMap(({ account, intent, payment }, at) =>
    payment && intent.isTransfer && !payment.operation ? { at, payer: account.address, ...payment } : [],
  );
  if (wanted.length === 0) return requests.map(() => []);
  const rows = await store.query<{ at: number; hash: string }>(
    `SELECT at, hash FROM json_to_recordset($1::json) AS w (at integer, payer text, token text, recipient text, amount numeric),
     LATERAL (SELECT hash FROM statement_entries e WHERE counterparty = w.recipient AND e.amount = w.amount
       AND alerted_at > now() - interval '30 days' AND e.token = coalesce(w.token, '') AND ${inLineage('e.address', 'w.payer')} LIMIT 1) AS debit`,
    [JSON.stringify(wanted)],
    'unrecorded-debits',
  );
  const hashes = new Map(rows.map(({ at, hash }) => [at, hash]));
  return requests.map((_, at) => {
    const message = `This may be paid already. Transaction ${hashes.get(at)} paid this amount to this recipient, and the signer has no record of it.`;
    return hashes.has(at) ? [{ reason: 'unrecorded_debit', message }] : [];
  });
};
