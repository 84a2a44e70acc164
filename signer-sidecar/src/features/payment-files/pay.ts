/** One request of a file's run. Its progress is the record of payments, so any gateway can continue it (ADR 0069). */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FileProblem, PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import { fileRefused, requesterDisabled } from '../../base/errors.ts';
import { inOrder, unreadable } from '../../base/file-problems.ts';
import type { FileApproval } from '../approvals/approval.ts';
import { asRequester } from '../approvals/approvals.ts';
import { setRequirement } from '../approvals/rows.ts';
import { countedVotes, isFullyApproved } from '../approvals/state.ts';
import { currentVersion, loadHistory } from '../payees/past.ts';
import { assertReviewed } from '../payees/reviews.ts';
import { reasonsOf, refuseUnaccepted } from '../payments/acceptance.ts';
import { digestOf, totalsOf } from '../payments/file.ts';
import { withTextDoubts } from '../payments/file-warnings.ts';
import { type Coverage, coverageOf, requestApproval } from './approval.ts';
import type { RunResult } from './approved-run.ts';
import type { FileContext } from './approved-runs.ts';
import { checkRows, type Due } from './checks.ts';
import { closureOf, doubtProblems, problemOf } from './problems.ts';
import type { ParsedFile } from './request.ts';
import { resultsOf } from './results.ts';
import { attemptsOf, databaseTime, stillUnmined } from './rows.ts';
import type { RunId } from './run-id.ts';
import { POLL_MS, signRows } from './signing.ts';
import { fileView, progressView, type Run, unattendedView, wholeOf } from './views.ts';

/** The simulations of a dry run count for this many microseconds. */
const SIMULATION_AGE = 10e6;
/** The most rows that a request of a started run signs per second of its `wait`. */
const ROWS_PER_SECOND = 500;

export interface Options {
  readonly caller: Caller;
  readonly dryRun?: boolean | undefined;
  /** Seconds. */
  readonly wait: number;
  readonly isDraining?: (() => boolean) | undefined;
  readonly runId?: RunId | undefined;
  /** Set if the caller is an approver: the request, with its unsigned rows. */
  readonly approved?: Required<Coverage>;
  /** Set once this request has followed the run of an approved file. It then only reports. */
  readonly followed?: { readonly result: RunResult; readonly isOver: () => boolean } | undefined;
}

/** @throws RpcError file_refused, unless the run has signed a row */
export async function payFile(context: FileContext, file: ParsedFile, options: Options): Promise<PaymentFile> {
  const { caller, dryRun, approved, followed } = options;

  // 1. Find the unpaid rows, and their approval request.
  const { run: resumed, rows, errors: found, isStarted, isSimulated } = await resume(context, file, options);
  const { request } = resumed;
  // Signing checks each row again.
  if (!request && !isStarted)
    assertReviewed(context, caller.reviewedVersion, () => rows.map(({ recipient }) => recipient));
  const isApproved = request !== undefined && isFullyApproved(request);
  const due: Due = {
    rows,
    totals: request?.file?.totals ?? totalsOf(rows),
    payer: approved ? asRequester(approved.request, caller) : caller,
    approval: isApproved ? { id: request.id, approvers: countedVotes(request) } : undefined,
  };

  const isRefused = file.errors.length + found.length + closure(request).length > 0;

  // 2. An approved file has a run of its own, which checks and signs. Follow it, and start over to report its result.
  if (isApproved && !dryRun && !followed && rows.length > 0 && !isRefused) {
    const isOver = timerOf(options);
    const result = await context.approvedRuns.follow(request, due.payer, isOver);
    if (result === undefined) return unattendedView(context, resumed.id, request, wholeOf(file));
    return payFile(context, file, {
      ...options,
      runId: { ...resumed.id, approvalId: request.id },
      followed: { result, isOver },
    });
  }

  // 3. Check every row, and the totals. Rows that a run signs meanwhile would count twice.
  const checked = request?.isPaying ? { ...due, rows: [] } : due;
  const verdict: RunResult = followed
    ? withLinesOf(file, followed.result)
    : await checkRows(context, checked, { simulate: !isSimulated, audit: !dryRun });
  const { rule } = verdict;
  const errors = inOrder([...file.errors, ...found, ...verdict.errors, ...closure(request)]);
  const isOver = followed?.isOver ?? timerOf(options);
  if (errors.length > 0 && (dryRun || !isStarted)) throw fileRefused(errors);
  if (errors.length > 0) return finish(context, resumed, due, isOver, { errors });

  // 4. Examine the rows. The doubts of a stored request are for its approvers and its run.
  // A started run examines only its next rows, because each of its requests would otherwise examine all the rest.
  const isContinued = isStarted && !dryRun && !request && rule === undefined;
  const next = isContinued ? rows.slice(0, Math.max(1, options.wait) * ROWS_PER_SECOND) : checked.rows;
  const ofRows = followed ? [] : await context.payments.doubtsOf(next, caller.identity);
  const run = { ...resumed, doubts: ofRows };
  const doubts = request ? [] : withTextDoubts(context, file, next, ofRows);
  if (dryRun || !isStarted) refuseUnaccepted(doubts, caller.accept);
  const unsettled = doubtProblems(doubts, caller.accept);
  if (unsettled.length > 0) return finish(context, resumed, due, isOver, { errors: unsettled });
  const waits = rows.length > 0 && (rule !== undefined || (request !== undefined && !isApproved));
  if (dryRun)
    return { dryRun, ...(await fileView(context, run, { state: waits ? 'needs_approval' : 'allowed', rule })) };

  // 5. Wait for approval.
  if (waits) {
    if (isApproved) await setRequirement(context.store, request.id, rule!);
    const stored = isApproved
      ? { ...request, required: rule! }
      : (request ?? (await requestApproval(context, due, rule!, file, { ...run, accepted: reasonsOf(doubts) })));
    if (stored === undefined) return payFile(context, file, options);
    return fileView(context, { ...run, request: stored }, { state: 'awaiting_approval' });
  }

  // 6. Sign until the request's time is up.
  if (rows.length === 0 || followed) return finish(context, run, due, isOver, verdict);
  const { signed, failures } = await signRows(context, isContinued ? { ...due, rows: next } : due, doubts, isOver);
  if (failures.size === 0 && signed > 0 && signed < rows.length)
    return progressView(context, run, { ...wholeOf(file), unpaid: totalsOf(rows.slice(signed)) });

  // 7. Wait for the blocks, and report each row.
  return finish(context, run, due, isOver, {
    errors,
    failures: new Map([...failures].map(([row, error]) => [row.reference, error])),
  });
}

function withLinesOf({ rows }: ParsedFile, result: RunResult): RunResult {
  const lines = new Map(rows.map(({ reference, line }) => [reference, line]));
  return {
    ...result,
    errors: result.errors.map(({ reference, ...error }) => ({ ...error, line: lines.get(reference!) })),
  };
}

interface Resumed extends Omit<Coverage, 'request'> {
  readonly run: Run;
  /** Whether the run has signed a row. */
  readonly isStarted: boolean;
  readonly isSimulated: boolean;
}

async function resume(context: FileContext, file: ParsedFile, { caller, runId, approved }: Options): Promise<Resumed> {
  const policyVersion = currentVersion(context);
  await loadHistory(context, [caller.reviewedVersion]);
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
    run: { id, file, caller, request, results, policyVersion },
    rows,
    errors: [...conflicts, ...errors],
    isStarted,
    isSimulated,
  };
}

function closure(request: FileApproval | undefined): FileProblem[] {
  if (request === undefined) return [];
  if (request.state === 'pending') return request.requesterEnabled ? [] : [problemOf(requesterDisabled())];
  return closureOf(request);
}

export function timerOf({ wait, caller, isDraining }: Options): () => boolean {
  const deadline = performance.now() + wait * 1000;
  return () => performance.now() >= deadline || caller.stopWaiting?.aborted === true || isDraining?.() === true;
}

async function finish(
  context: FileContext,
  run: Run,
  due: Due,
  isOver: () => boolean,
  { errors, failures }: RunResult,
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
    const failure = failures?.get(row.reference);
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
