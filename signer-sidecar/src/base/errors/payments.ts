import { MAX_PAYEES } from '@quorum-operator/common/api/payees.ts';
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { busy, conflict, failed, forbidden, notFound } from './kinds.ts';
import { listedErrors } from './listed.ts';
import type { RpcError } from './rpc-error.ts';

export interface ApprovalRule {
  readonly policy: string;
  readonly count: number;
  readonly roles: readonly string[];
  readonly expiresAfterMinutes: number;
}

export const callNotShown = (): RpcError =>
  conflict(
    'call_not_shown',
    'this request is a contract call, and the approval does not name the call that the approver has read',
    'Review the request on the payments page or with a current kubectl quorum. A program sends call.hash as callHash.',
  );

export const reviewOutdated = (change: string): RpcError =>
  conflict(
    'review_outdated',
    `a payee has changed since the review: ${change}; nothing was signed`,
    'Review the request again, and check its address with the payee.',
  );

export const approvalRequired = (approval: ApprovalRule): RpcError =>
  forbidden(
    'approval_required',
    `policy ${approval.policy}, approval: this transaction needs the approval of ${approval.count} other user${approval.count === 1 ? '' : 's'}; send a payment with POST /v1/transfers, and a contract call with POST /v1/calls`,
    'Send a payment with POST /v1/transfers or kubectl quorum pay, and for a mint, add operation "mint" or --mint. Send an allowance, another call or a creation with POST /v1/calls or kubectl quorum call. It then waits for its approvals.',
    { policy: approval.policy, rule: 'approval', approval },
  );

export const accountFrozen = (account: string, since: string): RpcError =>
  forbidden(
    'account_frozen',
    `account ${account} has been frozen since ${since}; nothing was signed`,
    'Ask an administrator of this signer to unfreeze the account.',
    { since },
  );

export const accountNotFrozen = (account: string): RpcError =>
  conflict(
    'account_not_frozen',
    `account ${account} is not frozen; nothing was cancelled`,
    'Freeze the account first, so that it signs and sends nothing more.',
  );

export const notReplaceable = (why: string, action: string): RpcError =>
  conflict('not_replaceable', `the transaction was not replaced: ${why}`, action);

export const transactionCancelled = (transactionId: string): RpcError =>
  conflict(
    'cancelled',
    `transaction ${transactionId} was cancelled`,
    'Nothing was transferred. To send it after all, use a new Idempotency-Key.',
    { transactionId },
  );

/** @param matches by term, whether the holder has the request's value. Undefined if it is not recorded. */
export function referenceConflict(
  holder: { transactionId: string } | { approvalId: string },
  matches: Readonly<Record<string, boolean | undefined>> = {},
): RpcError {
  const terms = (value: boolean | undefined): string =>
    Object.keys(matches)
      .filter((term) => matches[term] === value)
      .join(' and ');
  const [different, unknown] = [terms(false), terms(undefined)];
  const comparison = different
    ? `a different ${different}`
    : unknown
      ? `an unrecorded ${unknown}`
      : 'the same recipient, token and amount';
  const correction =
    'approvalId' in holder
      ? 'To correct the payment, have that request withdrawn or rejected first.'
      : 'Do not pay this invoice again. If too little was paid, pay only the difference. If too much or a wrong address was paid, ask for a refund.';
  return conflict(
    'reference_conflict',
    `this reference already belongs to ${'approvalId' in holder ? `approval request ${holder.approvalId}` : `transaction ${holder.transactionId}`} of the account, with ${comparison}; nothing was signed`,
    `${different ? correction : 'Check whether the payment was already made.'} Only a different invoice needs a reference of its own, such as one with the supplier's name.`,
    { ...holder, matches },
  );
}

const MAX_LISTED_DOUBTS = 100;

/** @param doubts those that the request has not accepted */
export function doubtfulPayment(doubts: readonly Doubt[]): RpcError {
  const firsts = [...Map.groupBy(doubts, ({ reason }) => reason).values()].map(([first]) => first!);
  const listed = new Set([...new Set([...firsts, ...doubts])].slice(0, MAX_LISTED_DOUBTS));
  const reasons = firsts.map(({ reason }) => reason);
  const [{ line, message }] = doubts as [Doubt];
  const more =
    doubts.length === 1
      ? ''
      : ` There ${doubts.length === 2 ? 'is 1 more doubt' : `are ${doubts.length - 1} more doubts`}.`;
  return failed(
    'doubtful_payment',
    `this request looks like a mistake, and nothing was signed. ${line === undefined ? '' : `Line ${line}: `}${message}${more}`,
    `Check it. If it is intended, add "accept": ${JSON.stringify(reasons)} (kubectl quorum: ${reasons.map((reason) => `--accept ${reason}`).join(' ')}).`,
    { doubts: doubts.filter((doubt) => listed.has(doubt)) },
  );
}

/** Also returned for a request that the caller may not see. */
export const noSuchApproval = (): RpcError =>
  notFound('not_found', 'no such approval request', 'Use an id from GET /v1/approvals.');

export const approvalClosed = (approvalId: string, state: string): RpcError =>
  conflict(
    'approval_closed',
    `approval request ${approvalId} is ${state}`,
    state === 'signed'
      ? 'A signed transfer cannot be recalled. GET /v1/approvals/{id} names its transaction.'
      : 'To make the payment, send the transfer again with a new Idempotency-Key.',
    { approvalId, state },
  );

export const ownRequest = (): RpcError =>
  forbidden(
    'own_request',
    'a user cannot approve or reject their own request',
    'Ask another approver, or withdraw the request.',
  );

export const notApprover = (roles: readonly string[]): RpcError =>
  forbidden(
    'not_approver',
    `this request needs an approver with one of the roles ${roles.join(', ')}`,
    'Ask a user who has one of these roles.',
    { roles },
  );

export const notRequester = (): RpcError =>
  forbidden('not_requester', 'only the requester can withdraw a request', 'Reject the request instead.');

export const requesterDisabled = (): RpcError =>
  forbidden(
    'requester_disabled',
    'the user who requested this transfer has been disabled or deleted; nothing was signed',
    'Reject the request. If the payment is due, another user must request it.',
  );

export const tooManyApprovals = (limit: number, what = 'transfers'): RpcError =>
  conflict(
    'too_many_approvals',
    `this user already has ${limit} ${what} that wait for approval`,
    'Wait until some are approved, or withdraw them.',
  );

export const noSuchRecord = (what: string, action: string): RpcError =>
  notFound('not_found', `${what} does not exist`, action);

export function fileRefused(errors: readonly FileProblem[]): RpcError {
  const [count, listed] = listedErrors(errors);
  const recipients = [...new Set(errors.flatMap(({ recipient }) => recipient ?? []))].slice(0, MAX_PAYEES);
  return failed(
    'file_refused',
    `the payment file has ${count}; this request signed nothing`,
    'Resolve the errors, and try again.',
    {
      ...listed,
      ...(recipients.length > 0 && { recipients }),
    },
  );
}

export const tooManyFiles = (): RpcError =>
  busy('too_many_files', 'this gateway is busy with other payment files', 'Send the file again in a few seconds.');
