import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import { approvalClosed } from '../../base/errors.ts';
import type { ErasedApproval, FileApproval, Requirement } from '../approvals/approval.ts';
import { erasedFile } from '../approvals/erased.ts';
import { withoutAmounts } from '../approvals/file-outcome.ts';
import { unsignedTotals } from '../approvals/file-rows.ts';
import { countedVotes } from '../approvals/state.ts';
import { type Counts, countOf, type FileRow, rowView, type Totals, totalsOf, totalViews } from '../payments/file.ts';
import { fileWarnings } from '../payments/file-warnings.ts';
import { strandedStep } from '../transactions/next-step.ts';
import type { TransferContext } from '../transfers/request.ts';
import { closureOf } from './problems.ts';
import type { ParsedFile } from './request.ts';
import { type Result, resultsOf } from './results.ts';
import { attemptsOf } from './rows.ts';
import { formatRun, type RunId } from './run-id.ts';

export interface Run {
  readonly id: RunId;
  readonly file: ParsedFile;
  readonly caller: Caller;
  readonly request: FileApproval | undefined;
  /** Absent if they have not been read. */
  readonly results: ReadonlyMap<FileRow, Result> | undefined;
  /** The version that was in force before any payee was named. */
  readonly policyVersion: string | undefined;
  /** The doubts about the rows that were unpaid when this request began. */
  readonly doubts?: readonly Doubt[];
}

export const wholeOf = ({ account, rows }: ParsedFile): { account: string; totals: Totals } => ({
  account: account.address,
  totals: totalsOf(rows),
});

export async function progressView(
  context: TransferContext,
  { id, request }: Pick<Run, 'id' | 'request'>,
  { account, totals, unpaid }: { account: string; totals: Totals; unpaid: Counts },
  rule?: Requirement,
): Promise<PaymentFile> {
  const required = request?.required ?? rule;
  return {
    state: 'paying',
    run: formatRun({ ...id, approvalId: request?.id ?? id.approvalId }),
    account,
    count: countOf(totals),
    signed: countOf(totals) - countOf(unpaid),
    totals: await totalViews(context, totals),
    unpaid: await totalViews(context, unpaid),
    unattended: request?.isPaying || undefined,
    approval: required && {
      id: request?.id,
      count: required.count,
      roles: [...required.roles],
      approvals: request ? countedVotes(request).length : 0,
    },
    ...strandedStep(context, account),
    errors: [],
    warnings: [],
  };
}

/** The progress of an approved file whose rows are being signed. Reads none of them. */
export async function unattendedView(
  context: TransferContext,
  id: RunId,
  request: FileApproval,
  whole: ReturnType<typeof wholeOf>,
): Promise<PaymentFile> {
  const unpaid = await unsignedTotals(context.store, request.id);
  return progressView(context, { id, request: { ...request, isPaying: true } }, { ...whole, unpaid });
}

/**
 * The approver's report of a private file whose terms are erased. Its `run` continues nothing.
 * @throws RpcError if no row was signed
 */
export async function erasedView(context: TransferContext, request: ErasedApproval): Promise<PaymentFile> {
  const { id, state, address, required } = request;
  const { count, totals, progress, rows = [] } = await erasedFile(context, request, true);
  if (progress === undefined) throw approvalClosed(id, state);
  const unpaid = rows.filter((row) => row.state === 'unpaid');
  const byToken = [...Map.groupBy(unpaid, ({ token }) => token)];
  return {
    state: progress === 'paid' || progress === 'paying' ? progress : 'incomplete',
    run: formatRun({ digest: '0'.repeat(32), since: Date.now() * 1_000, approvalId: id }),
    account: address,
    count,
    signed: count - unpaid.length,
    totals,
    unpaid: withoutAmounts(byToken.map(([token, own]) => ({ token, count: own.length }))),
    approval: { id, count: required.count, roles: [...required.roles], approvals: countedVotes(request).length },
    rows,
    errors: closureOf(request),
    warnings: [],
  };
}

/** Like `progressView`, with the result of each row and the warnings. */
export async function fileView(
  context: TransferContext,
  run: Run,
  { state, rule }: { state: PaymentFile['state']; rule?: Requirement | undefined },
): Promise<PaymentFile> {
  const { file, caller } = run;
  const results =
    run.results ??
    (await resultsOf(context, caller, file.rows, await attemptsOf(context.store, file.account.address, file.rows)));
  const resultOf = (row: FileRow): Result => results.get(row) ?? { state: 'unpaid' };
  const unpaid = file.rows.filter((row) => resultOf(row).state === 'unpaid');
  const progress = await progressView(context, run, { ...wholeOf(file), unpaid: totalsOf(unpaid) }, rule);
  const rows = file.rows.map((row) => Object.assign(rowView(context, row), resultOf(row), { problem: undefined }));
  const warnings = await fileWarnings(context, file, unpaid, run.doubts ?? [], run.request?.accepted ?? caller.accept);
  return {
    ...progress,
    state,
    policyVersion: run.policyVersion,
    rows,
    warnings,
    nextStep: state === 'paid' ? undefined : progress.nextStep,
  };
}
