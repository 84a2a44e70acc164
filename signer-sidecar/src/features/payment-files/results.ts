/** Finds out from the record and the chain what has become of each row. */

import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { FileProblem, RowResult } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import { type RpcError, referenceConflict, unconfirmed } from '../../base/errors.ts';
import { quoted } from '../../base/file-problems.ts';
import { payeeFields } from '../payees/past.ts';
import { transactionAccess } from '../payments/access.ts';
import type { FileRow } from '../payments/file.ts';
import { momentOf, signedBytes, type TransactionView, transactionsByIds } from '../payments/history-rows.ts';
import { holderText } from '../payments/holder.ts';
import { storeOutcome } from '../payments/outcome-rows.ts';
import { outcomesOf, type TransferOutcome } from '../payments/outcomes.ts';
import { matchingTerms } from '../payments/references.ts';
import { requestOf, transferIntent } from '../payments/transfer.ts';
import { repeated } from '../transactions/idempotency.ts';
import type { TransferContext } from '../transfers/request.ts';
import { problemOf } from './problems.ts';
import type { Attempt } from './rows.ts';

const AT_ONCE = 1_000;
const IN_FLIGHT = 8;

export interface Result
  extends Pick<RowResult, 'state' | 'transactionId' | 'hash' | 'received' | 'recipientName' | 'formerPayee'> {
  /** Why a row that has a transaction is not paid. */
  readonly problem?: FileProblem;
}

function conflictOf(error: RpcError, { line, reference }: FileRow, holder: string): FileProblem {
  const message = error.message
    .replace(/nothing was signed$/, () => holder)
    .replace('this reference', () => quoted(reference));
  return {
    ...problemOf(error, line, 'reference'),
    message,
    action: `Delete the row to pay the others. ${error.data.action}`,
  };
}

/** Returns the results of the rows that have an attempt. Frees the reference of a payment that provably moved nothing. */
export async function resultsOf(
  context: TransferContext,
  caller: Caller,
  rows: readonly FileRow[],
  attempts: ReadonlyMap<string, Attempt>,
): Promise<Map<FileRow, Result>> {
  const attemptOf = ({ reference }: FileRow): Attempt => attempts.get(reference)!;
  // In the order of signing, a part's payments share few blocks.
  const attempted = rows.filter(attemptOf).sort((a, b) => attemptOf(a).at - attemptOf(b).at);
  const results = new Map<FileRow, Result>();
  while (attempted.length > 0) {
    const part = attempted.splice(0, AT_ONCE);
    const views = await transactionsByIds(
      context.store,
      part.map((row) => attemptOf(row).id),
    );
    const outcomes = await outcomesOf(
      context,
      views.filter(({ state, inDoubt }) => state === 'mined' || inDoubt),
    );
    const byId = new Map(views.map((view) => [view.id, view]));
    await inParallel(part.length, IN_FLIGHT, async (at) => {
      const row = part[at]!;
      const { id, holds } = attemptOf(row);
      const view = byId.get(id)!;
      const result = await resultOf(context, caller, row, view, holds, outcomes.get(id));
      const isVisible = transactionAccess(context, caller, view, id) === 'full';
      results.set(row, {
        ...result,
        ...(result.state !== 'unpaid' && payeeFields(context, row.recipient, momentOf(view))),
        transactionId: id,
        ...(isVisible ? { hash: view.hash } : { received: undefined }),
      });
    });
  }
  return results;
}

async function resultOf(
  context: TransferContext,
  caller: Caller,
  row: FileRow,
  view: TransactionView,
  holds: boolean,
  found: TransferOutcome | undefined,
): Promise<Result> {
  const { line } = row;
  const { id, state } = view;
  const outcome = found?.outcome;
  const failed = (reason: string, what: string): Result => ({
    state: 'unpaid',
    problem: {
      line,
      reason,
      message: `transaction ${id} ${what}`,
      action: 'Remove the cause, and run the file again.',
    },
  });
  if (outcome === 'reverted' || outcome === 'not_moved') {
    if (holds) await storeOutcome(context.store, id, { outcome });
    return failed(outcome, outcome === 'reverted' ? 'was reverted' : 'was mined, but moved no funds');
  }
  if (!holds && view.cancelled) return failed('cancelled', 'was cancelled');
  if (!holds && (state === 'failed' || (state === 'replaced' && !view.inDoubt)))
    return failed(state, `${state === 'failed' ? 'was abandoned' : 'was replaced'}: ${view.reason}`);
  const matches = await compare(context, row, view);
  if (!Object.values(matches).every(Boolean)) {
    const isOther = Object.values(matches).includes(false);
    return {
      state: isOther ? 'unpaid' : 'unknown',
      problem: conflictOf(
        referenceConflict({ transactionId: id }, matches),
        row,
        holderText(context, caller, view, outcome),
      ),
    };
  }
  if (outcome === undefined) return { state: 'sent' };
  if (outcome === 'moved')
    return { state: 'paid', received: found!.received === String(row.amount) ? undefined : found!.received };
  const action = outcome === 'unknown' ? 'Run the file again when a node is available.' : unconfirmed(view).data.action;
  return {
    state: 'unknown',
    problem: {
      line,
      reason: 'outcome_unknown',
      message: `the chain does not show whether transaction ${id} paid`,
      action,
    },
  };
}

/** The record may lack the recipient and amount of a private payment. Tessera then compares the payloads. */
async function compare(
  context: TransferContext,
  row: FileRow,
  view: TransactionView,
): Promise<Record<string, boolean | undefined>> {
  const matches = matchingTerms(transferIntent(row), view);
  const verdicts = Object.values(matches);
  if (verdicts.includes(false) || !verdicts.includes(undefined) || context.privates === undefined) return matches;
  const { raw, privateSend } = (await signedBytes(context.store, [view.id])).get(view.id)!;
  if (raw === undefined || privateSend === undefined) return matches;
  return repeated(context, requestOf(row), { ...view, raw, privateSend, fresh: false }).then(
    () => ({}),
    (error: RpcError) =>
      error.data.reason === 'idempotency_conflict' ? { 'recipient, amount or sendReference': false } : matches,
  );
}
