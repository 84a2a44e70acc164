/** Records the events that no write causes: the outcome of a payment or a file, and the expiry or reopening of a request. */
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import type { FileOutcome } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { ErasedApproval, FileApproval } from '../approvals/approval.ts';
import { type FileOutcomeContext, outcomeWithoutAmounts, readFileOutcome } from '../approvals/file-outcome.ts';
import { inReadingTurn } from '../approvals/file-rows.ts';
import { approvalById, lockApproval } from '../approvals/rows.ts';
import { markChecked } from '../approvals/run-rows.ts';
import type { OutcomeContext } from '../payments/context.ts';
import { countOf } from '../payments/file.ts';
import { type TransactionView, transactionById, transactionsByIds } from '../payments/history-rows.ts';
import { outcomesOf, type TransferOutcome } from '../payments/outcomes.ts';
import { paymentWithReference } from '../payments/references.ts';
import { insertEvents, type NewEvent } from './rows.ts';

const AT_ONCE = 1_000;

interface Check {
  readonly n: string;
  readonly subject: string;
  readonly reopenings: number;
  /** A transfer of eth_signTransaction that may turn out to be the replacement of a payment, which then has the event. */
  readonly hasRival: boolean;
}

const KINDS = ['payment', 'approval', 'file'] as const;
type Kind = (typeof KINDS)[number];

export type DueWork = Record<Kind | 'outbox', boolean>;

/** Reports which kinds of checks are due, and whether events wait to be published. */
export async function readDueWork(queries: Queries): Promise<DueWork> {
  const checks = KINDS.map(
    (kind) => `(SELECT min(due_at) <= now() FROM event_checks WHERE kind = '${kind}') IS TRUE AS ${kind}`,
  );
  const sql = `SELECT ${checks.join(', ')}, (SELECT min(n) FROM event_outbox) IS NOT NULL AS outbox`;
  return (await queries.query<DueWork>(sql, [], 'events-due'))[0]!;
}

function dueChecks(queries: Queries, kind: Kind): Promise<Check[]> {
  return queries.query(
    `SELECT n::text, subject, coalesce((SELECT reopenings FROM transactions WHERE id = c.subject), 0) AS reopenings,
       (SELECT true FROM signed_transfers s JOIN transactions t USING (address, nonce)
        WHERE s.id = c.subject AND t.status IN ('signed', 'sent')) IS TRUE AS "hasRival"
     FROM event_checks c WHERE kind = $1 AND due_at <= now() ORDER BY due_at LIMIT ${AT_ONCE}`,
    [kind],
  );
}

/** Deletes the checks, except those of the subjects `later`, which are repeated with backoff. */
async function finish(queries: Queries, checks: readonly Check[], later: readonly string[]): Promise<void> {
  await queries.query(
    `WITH done AS (DELETE FROM event_checks WHERE n = ANY ($1::bigint[]) AND subject <> ALL ($2::uuid[]))
     UPDATE event_checks SET attempts = attempts + 1, due_at = now() + make_interval(secs => least(attempts + 1, 3600))
     WHERE n = ANY ($1::bigint[]) AND subject = ANY ($2::uuid[])`,
    [checks.map(({ n }) => n), later],
  );
}

export async function checkApprovals(store: Store): Promise<void> {
  for (const check of await dueChecks(store, 'approval')) {
    await store.transaction(async (queries) => {
      // The lock waits for a signature that began before the expiry.
      const { id, state, transaction } = await lockApproval(queries, check.subject);
      await queries.query('SELECT announce_approval($1, $2, $3)', [id, state, transaction?.id ?? null]);
      // An abandoned transaction keeps its request signed until a block decides its nonce.
      const isAbandoned = transaction && (await transactionById(queries, transaction.id))?.state === 'failed';
      await finish(queries, [check], isAbandoned ? [id] : []);
    });
  }
}

const FILE_TYPES = {
  paid: 'file.paid',
  partly_paid: 'approval.partly_paid',
  unpaid: 'file.not_paid',
  unknown: 'file.unconfirmed',
  paying: undefined,
} as const satisfies Record<FileOutcome['progress'], NewEvent['type'] | undefined>;

/** Reports the outcome of each approved file whose run has ended. */
export async function checkFiles(context: FileOutcomeContext): Promise<void> {
  for (const [id, checks] of Map.groupBy(await dueChecks(context.store, 'file'), ({ subject }) => subject))
    await finish(context.store, checks, (await checkFile(context, id)) ? [] : [id]);
}

/** @returns whether the file needs no further check */
async function checkFile(context: FileOutcomeContext, id: string): Promise<boolean> {
  const { store } = context;
  const approval = (await approvalById(store, id)) as FileApproval | ErasedApproval;
  if (approval.isPaying) return false;
  const { address, expiresAt } = approval;
  const { outcome, signed } = await inReadingTurn(() => readFileOutcome(context, approval));
  if (signed.some(({ state }) => state === 'sent')) return false;
  let hasFailedRows = false;
  for (const { state, reference, transactionId } of signed)
    hasFailedRows ||=
      state !== 'paid' && !(await paymentWithReference(store, address, reference, undefined, transactionId));
  // A row is also unknown while no node responds, which gets no event.
  const isEarly = outcome?.progress === 'unknown' && !(await hasUnconfirmed(store, signed));
  const progress = isEarly ? 'paying' : outcome?.progress;
  const occurrence = `${progress}/${countOf(outcome?.paid ?? [])}`;
  const type = progress && FILE_TYPES[progress];
  await store.transaction(async (queries) => {
    if (!(await markChecked(queries, id, occurrence, hasFailedRows)) || type === undefined) return;
    const data = approval.keepsTerms ? { ...outcome, reason: approval.runProblem } : outcomeWithoutAmounts(outcome)!;
    await insertEvents(queries, [{ type, address, subject: id, occurrence, data }]);
  });
  return !isEarly && (!hasFailedRows || Date.parse(expiresAt) < Date.now());
}

/** Whether the last outcome event of any of the rows is `payment.unconfirmed`. */
async function hasUnconfirmed(queries: Queries, rows: readonly { transactionId: string }[]): Promise<boolean> {
  const sql = "SELECT FROM announced_states WHERE subject = ANY ($1::uuid[]) AND state LIKE '%/unconfirmed' LIMIT 1";
  return (await queries.query(sql, [rows.map(({ transactionId }) => transactionId)])).length > 0;
}

/** @returns whether more checks may be due */
export async function checkPayments(context: OutcomeContext): Promise<boolean> {
  const { store } = context;
  const checks = await dueChecks(store, 'payment');
  if (checks.length === 0) return false;
  const ready = new Map(checks.filter(({ hasRival }) => !hasRival).map((check) => [check.subject, check]));
  const views = await transactionsByIds(store, [...ready.keys()]);
  const mined = views.filter(({ state, inDoubt }) => state === 'mined' || inDoubt);
  const outcomes = await outcomesOf(context, mined);
  const events = views.flatMap((view) => outcomeEvent(view, outcomes.get(view.id), ready.get(view.id)!) ?? []);
  const later = checks.filter(({ subject, hasRival }) => hasRival || outcomes.get(subject)?.outcome === 'unknown');
  await store.transaction(async (queries) => {
    await insertEvents(queries, await unannounced(queries, events));
    await finish(
      queries,
      checks,
      later.map(({ subject }) => subject),
    );
  });
  return checks.length === AT_ONCE;
}

const TYPES = {
  moved: 'payment.paid',
  unconfirmed: 'payment.unconfirmed',
  not_moved: 'payment.not_paid',
  reverted: 'payment.not_paid',
  replaced: 'payment.not_paid',
} as const satisfies Record<Exclude<SignerEvent['data']['outcome'], 'cancelled' | undefined>, NewEvent['type']>;

/** A replaced payment counts as not paid only once it was compared with the transaction that took its nonce. */
function outcomeEvent(view: TransactionView, found: TransferOutcome | undefined, check: Check): NewEvent | undefined {
  const { id, from, hash, receipt, replacedBy, inDoubt } = view;
  const outcome = replacedBy !== undefined && !inDoubt ? 'replaced' : found?.outcome;
  if (outcome === undefined || outcome === 'unknown') return undefined;
  const { by, reason = view.reason } = found?.settlement ?? {};
  const data = { hash, block: receipt?.blockNumber, outcome, received: found?.received, by, reason } as const;
  return { type: TYPES[outcome], address: from, subject: id, occurrence: `${check.reopenings}/${outcome}`, data };
}

/** Marks the outcomes as announced, and returns those that were not. A slow check's doubt never follows a proof. */
async function unannounced(queries: Queries, events: readonly NewEvent[]): Promise<NewEvent[]> {
  const changed = await queries.query<{ subject: string }>(
    `INSERT INTO announced_states AS s SELECT * FROM unnest($1::uuid[], $2::text[])
     ON CONFLICT (subject) DO UPDATE SET state = excluded.state
     WHERE excluded.state NOT IN (s.state, replace(s.state, '/moved', '/unconfirmed')) RETURNING subject`,
    [events.map(({ subject }) => subject), events.map(({ occurrence }) => occurrence)],
  );
  const subjects = new Set(changed.map(({ subject }) => subject));
  return events.filter(({ subject }) => subjects.has(subject!));
}
