/** Without a reference or a key that its caller chose, a retry after a lost response looks like a second payment. */
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { batched } from '../../base/batched.ts';
import type { Caller } from '../../base/caller.ts';
import { isSameRequest } from '../approvals/request.ts';
import { approvalById, IS_PENDING } from '../approvals/rows.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import { otherAddresses } from '../payees/past.ts';
import type { PaymentContext } from '../payments/context.ts';
import { transactionById } from '../payments/history-rows.ts';
import { signedOn } from '../payments/holder.ts';
import { currentOutcome } from '../payments/outcomes.ts';
import { addressesIn, requestOf, type Signable } from '../payments/transfer.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { hasPayload } from '../transactions/idempotency.ts';
import { identicalTransactions, MAX_IDENTICAL, type UnnamedRequest } from '../transactions/identical-rows.ts';
import { hashOf } from '../transactions/request.ts';
import type { StoredTransaction } from '../transactions/rows.ts';

const COMPARISONS_IN_FLIGHT = 8;
const MAX_FORMER_READINGS = 8;
const ADVICE = 'A reference or an idempotency key of your own makes a request safe to repeat.';

const OUTCOMES = {
  moved: 'has paid',
  succeeded: 'has succeeded',
  pending: 'is not mined yet',
  unconfirmed: 'is mined, and may have paid',
  unknown: 'is mined, and its outcome cannot be read now',
} as const;

export interface Repetition {
  /** For the batch's query under the account's lock. */
  readonly request: UnnamedRequest;
  readonly doubt: Doubt | undefined;
  /** Finds an identical request that was stored or admitted after `doubt` was looked for. */
  recheck(locked: LockedAccount, id: string | undefined): Promise<Doubt | undefined>;
}

const identicalInBatch = batched(identicalTransactions);
const pendingInBatch = batched(pendingCandidates);

/** @returns undefined if the request has a reference or a chosen key */
export async function repetitionOf(
  context: PaymentContext,
  signable: Signable,
  { identity, idempotencyKey, isKeyGenerated }: Caller,
): Promise<Repetition | undefined> {
  const transfer = signable.call === undefined ? signable : undefined;
  if (transfer?.reference !== undefined || (idempotencyKey !== undefined && !isKeyGenerated)) return undefined;
  // Text that Postgres refuses would fail the requests of other users too.
  const [issuer, subject] = [identity.issuer, identity.subject].map((text) =>
    text.toWellFormed().replaceAll('\0', ''),
  ) as [string, string];
  const sent = requestOf(signable);
  // A call belongs to one key. Any key of a rotated account may have paid a transfer.
  const keys = transfer ? context.accounts.lineage(signable.account) : [signable.account];
  const readings = [sent, ...withFormerAddresses(context, sent)];
  const hashes = [
    ...new Set(readings.flatMap((each) => keys.map(({ address }) => hashOf({ ...each, from: address })))),
  ];
  const recipient = readings.length === 1 ? transfer?.recipient : undefined;
  const request = { issuer, subject, hashes, recipient, amount: transfer?.amount.toString() };
  const waiting = { issuer, subject, recipient: transfer?.recipient, amount: String(signable.amount) };
  const [candidates, pending] = await Promise.all([
    identicalInBatch(context.store, request),
    context.policies ? pendingInBatch(context.store, waiting) : [],
  ]);
  const withSamePayload = async (transactions: readonly StoredTransaction[]): Promise<StoredTransaction[]> => {
    const isSame: boolean[] = [];
    await inParallel(transactions.length, COMPARISONS_IN_FLIGHT, async (at) => {
      for (const reading of readings) isSame[at] ||= await hasPayload(context, reading, transactions[at]!);
    });
    return transactions.filter((_, at) => isSame[at]);
  };
  const doubt =
    (await approvalDoubt(context, context.store, pending, signable)) ??
    (await transactionDoubt(context, await withSamePayload(candidates))) ??
    (candidates.length > MAX_IDENTICAL ? TOO_MANY : undefined);
  const examined = new Set(candidates.map(({ id }) => id));
  return {
    request,
    doubt,
    async recheck(locked, id) {
      const { queries, records, unnamed } = locked;
      const name = [issuer, subject, hashes[0], sent.data].join(' ');
      const sibling = unnamed.get(name);
      if (sibling !== undefined && records.has(sibling)) return repeats(sibling, 'signed just now', 'pending');
      if (id !== undefined) unnamed.set(name, id);
      const stored = locked.identical.get(request) ?? (await identicalTransactions(queries, [request]))[0]!;
      const [newer] = await withSamePayload(stored.filter((each) => !examined.has(each.id)));
      if (newer !== undefined) return repeats(newer.id, 'signed just now', 'pending');
      if (id !== undefined) return undefined;
      return approvalDoubt(context, queries, (await pendingCandidates(queries, [waiting]))[0]!, signable);
    },
  };
}

/** Returns the transactions that the same request meant while one of its payees had another address. */
function withFormerAddresses(context: PaymentContext, sent: TransactionRequest): TransactionRequest[] {
  const readings: TransactionRequest[] = [];
  for (const address of addressesIn(sent)) {
    for (const former of otherAddresses(context, address)) {
      const data = sent.data.replaceAll(address.slice(2), former.slice(2));
      readings.push({ ...sent, data, ...(sent.to === address && { to: former }) });
    }
  }
  return readings.slice(0, MAX_FORMER_READINGS);
}

const TOO_MANY: Doubt = {
  reason: 'repeated_request',
  message: `This may repeat an earlier request. You sent more than ${MAX_IDENTICAL} like it in the last day, and the signer compares no more. ${ADVICE}`,
};

const repeats = (transactionId: string, when: string, outcome: keyof typeof OUTCOMES): Doubt => ({
  reason: 'repeated_request',
  message: `This repeats your identical request. Its transaction ${transactionId}, ${when}, ${OUTCOMES[outcome]}. ${ADVICE}`,
  transactionId,
  outcome,
});

/** Names the newest transaction that has not provably failed. */
async function transactionDoubt(
  context: PaymentContext,
  transactions: readonly StoredTransaction[],
): Promise<Doubt | undefined> {
  for (const { id } of transactions) {
    const view = await transactionById(context.store, id);
    if (view === undefined || view.receipt?.status === 'reverted') continue;
    const { outcome = view.receipt ? 'succeeded' : 'unknown' } = (await currentOutcome(context, view)) ?? {};
    if (outcome === 'reverted' || outcome === 'not_moved') continue;
    return repeats(id, signedOn(view), outcome === 'unknown' && view.state !== 'mined' ? 'pending' : outcome);
  }
  return undefined;
}

async function approvalDoubt(
  context: PaymentContext,
  queries: Queries,
  ids: readonly string[],
  signable: Signable,
): Promise<Doubt | undefined> {
  for (const approvalId of ids) {
    if (!isSameRequest(context, (await approvalById(queries, approvalId))!, signable)) continue;
    const message = `This repeats your identical request ${approvalId}, which waits for approval. ${ADVICE}`;
    return { reason: 'repeated_request', message, approvalId, outcome: 'awaiting_approval' };
  }
  return undefined;
}

/** Returns for each request the ids of its user's pending requests with that recipient and amount. */
async function pendingCandidates(
  queries: Queries,
  requests: readonly (AuditActor & { recipient: string | undefined; amount: string })[],
): Promise<string[][]> {
  const rows = await queries.query<{ ids: string[] }>(
    `SELECT ARRAY(SELECT id::text FROM approval_requests a
       WHERE issuer = w ->> 'issuer' AND subject = w ->> 'subject' AND expires_at > now() AND kind <> 'file' AND reference IS NULL
         AND recipient IS NOT DISTINCT FROM w ->> 'recipient' AND amount = (w ->> 'amount')::numeric AND ${IS_PENDING}) AS ids
     FROM jsonb_array_elements($1::text::jsonb) WITH ORDINALITY AS wanted (w, n) ORDER BY n`,
    [JSON.stringify(requests)],
    'approvals-identical',
  );
  return rows.map(({ ids }) => ids);
}
