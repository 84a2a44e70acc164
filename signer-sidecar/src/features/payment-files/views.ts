import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import type { Approval, Requirement } from '../approvals/rows.ts';
import { countedVotes } from '../approvals/state.ts';
import { type FileRow, rowView, totalsOf, totalViews } from '../payments/file.ts';
import { fileWarnings } from '../payments/file-warnings.ts';
import type { TransferContext } from '../transfers/request.ts';
import type { ParsedFile } from './request.ts';
import { type Result, resultsOf } from './results.ts';
import { attemptsOf } from './rows.ts';
import { formatRun, type RunId } from './run-id.ts';

export interface Run {
  readonly id: RunId;
  readonly file: ParsedFile;
  readonly caller: Caller;
  readonly request: Approval | undefined;
  /** Absent if they have not been read. */
  readonly results: ReadonlyMap<FileRow, Result> | undefined;
}

export async function progressView(
  context: TransferContext,
  { id, file, request }: Run,
  unpaid: readonly FileRow[],
  rule?: Requirement,
): Promise<PaymentFile> {
  const required = request?.required ?? rule;
  return {
    state: 'paying',
    run: formatRun({ ...id, approvalId: request?.id }),
    account: file.account.address,
    count: file.rows.length,
    signed: file.rows.length - unpaid.length,
    totals: await totalViews(context, totalsOf(file.rows)),
    unpaid: await totalViews(context, totalsOf(unpaid)),
    approval: required && {
      id: request?.id,
      count: required.count,
      roles: [...required.roles],
      approvals: request ? countedVotes(request).length : 0,
    },
    errors: [],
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
  const progress = await progressView(context, run, unpaid, rule);
  const rows = file.rows.map((row) => Object.assign(rowView(context, row), resultOf(row), { problem: undefined }));
  return { ...progress, state, rows, warnings: await fileWarnings(context, file, unpaid) };
}
