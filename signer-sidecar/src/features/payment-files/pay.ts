/** One request of a file's run. Its progress is the record of payments, so any gateway can continue it (ADR 0069). */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FileProblem, PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import { approvalClosed, fileRefused, requesterDisabled } from '../../base/errors.ts';
import { asRequester } from '../approvals/approvals.ts';
import { type Approval, setRequirement } from '../approvals/rows.ts';
import { countedVotes, isFullyApproved } from '../approvals/state.ts';
import { digestOf, totalsOf } from '../payments/file.ts';
import { type Coverage, coverageOf, requestApproval } from './approval.ts';
import { checkRows, type Due } from './checks.ts';
import { inOrder, problemOf, unreadable } from './problems.ts';
import type { ParsedFile } from './request.ts';
import { resultsOf } from './results.ts';
import { attemptsOf, databaseTime, stillUnmined } from './rows.ts';
import type { RunId } from './run-id.ts';
import { type FileContext, POLL_MS, type Signing, signRows } from './signing.ts';
import { fileView, progressView, type Run } from './views.ts';

/** The simulations of a dry run count for this many microseconds. */
const SIMULATION_AGE = 10e6;

export interface Options {
  readonly caller: Caller;
  readonly dryRun?: boolean | undefined;
  /** Seconds. */
  readonly wait: number;
  readonly isDraining?: (() => boolean) | undefined;
  readonly runId?: RunId | undefined;
  /** Set if the caller is an approver: the request, with its unsigned rows. */
  readonly approved?: Required<Coverage>;
}

/** @throws RpcError file_refused, unless the run has signed a row */
export async function payFile(context: FileContext, file: ParsedFile, options: Options): Promise<PaymentFile> {
  const { caller, dryRun, approved } = options;

  // 1. Find the unpaid rows, and their approval request.
  const { run, rows, errors: found, isStarted, isSimulated } = await resume(context, file, options);
  const { request } = run;
  const isApproved = request !== undefined && isFullyApproved(request);
  const due: Due = {
    rows,
    totals: request?.file?.totals ?? totalsOf(rows),
    payer: approved ? asRequester(approved.request, caller) : caller,
    approval: isApproved ? { id: request.id, approvers: countedVotes(request) } : undefined,
  };

  // 2. Check every row, and the totals.
  const { rule, ...verdict } = await checkRows(context, due, { simulate: !isSimulated, audit: !dryRun });
  const errors = inOrder([...file.errors, ...found, ...closure(request), ...verdict.errors]);
  if (errors.length > 0 && (dryRun || !isStarted)) throw fileRefused(errors);
  if (errors.length > 0) return finish(context, run, due, timerOf(options), { errors });
  const waits = rows.length > 0 && (rule !== undefined || (request !== undefined && !isApproved));
  if (dryRun)
    return { dryRun, ...(await fileView(context, run, { state: waits ? 'needs_approval' : 'allowed', rule })) };

  // 3. Wait for approval.
  if (waits) {
    if (isApproved) await setRequirement(context.store, request.id, rule!);
    const stored = isApproved
      ? { ...request, required: rule! }
      : (request ?? (await requestApproval(context, due, rule!, file)));
    if (stored === undefined) return payFile(context, file, options);
    return fileView(context, { ...run, request: stored }, { state: 'awaiting_approval' });
  }

  // 4. Sign until the request's time is up.
  const isOver = timerOf(options);
  if (rows.length === 0) return finish(context, run, due, isOver, {});
  const { signed, failures } = await signRows(context, due, isOver);
  if (failures.size === 0 && signed > 0 && signed < rows.length) return progressView(context, run, rows.slice(signed));

  // 5. Wait for the blocks, and report each row.
  return finish(context, run, due, isOver, { failures });
}

interface Resumed extends Omit<Coverage, 'request'> {
  readonly run: Run;
  /** Whether the run has signed a row. */
  readonly isStarted: boolean;
  readonly isSimulated: boolean;
}

async function resume(context: FileContext, file: ParsedFile, { caller, runId, approved }: Options): Promise<Resumed> {
  const now = await databaseTime(context.store);
  const id = { since: now, ...runId, digest: digestOf(file.rows).slice(0, 32) };
  if (runId !== undefined && file.errors.length > 0) throw fileRefused(inOrder(file.errors));
  if (runId !== undefined && runId.digest !== id.digest) {
    throw unreadable(
      'file_changed',
      "a row, a payee's address or a token's decimals changed since the file was checked",
      'Check the file again, without `run`.',
    );
  }
  const attempts = await attemptsOf(context.store, file.account.address, file.rows);
  const isStarted = approved
    ? approved.rows.length < file.rows.length
    : runId !== undefined && [...attempts.values()].some(({ at }) => at > id.since);
  // A started run compares its rows with the chain when it ends.
  const results = isStarted ? undefined : await resultsOf(context, caller, file.rows, attempts);
  const conflicts = [...(results?.values() ?? [])].flatMap(({ problem }) =>
    problem?.reason === 'reference_conflict' ? problem : [],
  );
  const unpaid = (approved?.rows ?? file.rows).filter((row) => {
    const attempt = attempts.get(row.reference);
    const result = results?.get(row);
    if (result !== undefined) return result.state === 'unpaid' && result.problem?.reason !== 'reference_conflict';
    return attempt === undefined || (!attempt.holds && attempt.at <= id.since);
  });
  const { request, rows, errors } = approved
    ? { ...approved, rows: unpaid }
    : await coverageOf(context, caller, file, unpaid, runId?.approvalId);
  const isSimulated = isStarted || (runId !== undefined && now - id.since < SIMULATION_AGE);
  return {
    run: { id, file, caller, request, results },
    rows,
    errors: [...conflicts, ...errors],
    isStarted,
    isSimulated,
  };
}

function closure(request: Approval | undefined): FileProblem[] {
  if (request === undefined || request.state === 'signed') return [];
  if (request.state === 'pending') return request.requesterEnabled ? [] : [problemOf(requesterDisabled())];
  return [
    { ...problemOf(approvalClosed(request.id, request.state)), action: 'To pay the unpaid rows, run the file again.' },
  ];
}

function timerOf({ wait, caller, isDraining }: Options): () => boolean {
  const deadline = performance.now() + wait * 1000;
  return () => performance.now() >= deadline || caller.stopWaiting?.aborted === true || isDraining?.() === true;
}

async function finish(
  context: FileContext,
  run: Run,
  due: Due,
  isOver: () => boolean,
  { errors = [], failures }: { errors?: FileProblem[]; failures?: Signing['failures'] },
): Promise<PaymentFile> {
  const { store } = context;
  const { file, caller, id } = run;
  const attempts = await attemptsOf(store, file.account.address, file.rows);
  let open = await stillUnmined(
    store,
    [...attempts.values()].map((attempt) => attempt.id),
  );
  while (open.length > 0 && !isOver()) open = await sleep(POLL_MS).then(() => stillUnmined(store, open));
  const results = await resultsOf(context, caller, file.rows, attempts);
  let isStopped = errors.length > 0;
  let hasMore = false;
  for (const row of due.rows) {
    const attempt = attempts.get(row.reference);
    const failure = failures?.get(row);
    // A concurrent run of the same file may have paid a row that failed here.
    if (attempt?.holds || (attempt !== undefined && attempt.at > id.since && failure === undefined)) continue;
    hasMore = true;
    isStopped ||= failure !== undefined;
    results.set(row, {
      state: failure?.data.reason === 'outcome_unknown' ? 'unknown' : 'unpaid',
      problem: failure && problemOf(failure, row.line),
    });
  }
  const states = new Set(file.rows.map((row) => results.get(row)?.state));
  const isPaid = states.size === 1 && states.has('paid');
  const state = isPaid ? 'paid' : !isStopped && (hasMore || states.has('sent')) ? 'paying' : 'incomplete';
  const problems = [...results.values()].flatMap(({ problem }) => problem ?? []);
  return {
    ...(await fileView(context, { ...run, results }, { state })),
    errors: isPaid ? [] : inOrder([...errors, ...problems]),
  };
}
