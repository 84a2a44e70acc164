import { inQuotes } from '@quorum-operator/common/base/printable.ts';
import type { PayeeEdit, PayeeList, PayeeProposal, PayeeReview } from '@quorum-operator/common/contracts/payees.ts';
import { WAITING_ADVICE, waitingText } from '@quorum-operator/common/formats/former-payee.ts';
import { type EditKind, kindOf } from '@quorum-operator/common/formats/payee-edits.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { printable } from '../base/printable.ts';

const EDIT_TEXTS: Record<EditKind, (edit: PayeeEdit) => string> = {
  changed: ({ address, formerAddress }) => `CHANGED ADDRESS  from ${formerAddress} to ${address}`,
  removed: ({ formerAddress }) => `Removal          ${formerAddress}`,
  added: ({ address }) => `New payee        ${address}`,
};

const linesText = (lines: readonly string[]): string => lines.map((line) => `${printable(line)}\n`).join('');

/** The name is last, so that it cannot imitate another part of the line. */
const editLine = (edit: PayeeEdit): string => `  ${EDIT_TEXTS[kindOf(edit)](edit)}  ${edit.name}`;

export const waitingLines = (waiting: PayeeReview['waitingPayments']): string[] =>
  waiting === undefined
    ? []
    : [
        `Warning: payments wait for approval. ${WAITING_ADVICE}`,
        ...waiting.map((each) => `  ${each.approvalId}  ${waitingText(each)}`),
      ];

/** Changed addresses are last, so that a long file does not push them off the screen. */
export function renderReview({ edits, unchanged, waitingPayments }: PayeeReview): string {
  const { changed = [], removed = [], added = [] } = Object.groupBy(edits, kindOf);
  return linesText([
    ...[...added, ...removed, ...changed].map(editLine),
    `New payees: ${added.length}. Removals: ${removed.length}. Changed addresses: ${changed.length}. Unchanged: ${unchanged}.`,
    ...waitingLines(waitingPayments),
  ]);
}

export function renderProposed({ proposal }: PayeeReview): string {
  if (proposal === undefined) return 'Nothing was proposed, because the payees already have these edits.\n';
  return linesText([
    stateLine(proposal),
    'Until it is confirmed, a new payee cannot be paid by name, and a changed payee keeps its address.',
    `An administrator can run: kubectl quorum signer confirm ${proposal.id}`,
  ]);
}

const stateLine = ({ id, state, nextStep = '' }: PayeeProposal): string =>
  `Proposal ${id} is ${state}. ${nextStep}`.trim();

export function renderProposal(proposal: PayeeProposal): string {
  const { state, edits, count, user, requestedAt, closedBy, reason } = proposal;
  const closing = state === 'rejected' ? 'Rejected' : state === 'withdrawn' && 'Withdrawn';
  return linesText([
    stateLine(proposal),
    ...edits.map(editLine),
    ...(count > edits.length ? [`  and ${count - edits.length} more`] : []),
    `Proposed at ${requestedAt}${user ? ` by ${personText(user)}` : ''}.`,
    ...(closing && closedBy ? [`${closing} by ${personText(closedBy)}${reason ? `: ${inQuotes(reason)}` : '.'}`] : []),
  ]);
}

export function renderConflicts({ conflicts = [] }: PayeeList): string {
  const named = ({ name, address }: PayeeList['payees'][number]): string => `${JSON.stringify(name)} (${address})`;
  return linesText(
    conflicts.map(
      ({ organization, spec }) =>
        `Warning: the organization's payee ${named(organization)} conflicts with ${named(spec)} of spec.payees. Neither is a payee until one is removed, with kubectl quorum payees remove NAME or from the HsmSigner.`,
    ),
  );
}
