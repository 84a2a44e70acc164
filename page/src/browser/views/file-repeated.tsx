/** Says what has become of a payment file that was uploaded before. */
import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Notice } from '../ui/layout.tsx';
import { counted } from '../ui/text.tsx';
import { adviceOf, sentences } from '../ui/wording.ts';

type PaymentFile = Schemas['PaymentFile'];
type Problem = Schemas['FileProblem'];

/** Whether a dry run has found the user's own request, which continues without another upload. */
export const isUnderWay = ({ state, approval, unattended }: PaymentFile): boolean =>
  approval?.id !== undefined && (state === 'needs_approval' || unattended === true);

function RequestLink({ id }: { id: string }): VNode | null {
  return useApp().can.approvals ? <a href={`#/approvals/${id}`}>View the request</a> : null;
}

export function RepeatedFile(dryRun: PaymentFile): VNode | null {
  const { can } = useApp();
  const { state, count, signed, approval, unattended, rows = [] } = dryRun;
  if (approval?.id !== undefined) {
    const [title, text] =
      state === 'needs_approval'
        ? [
            'This file already waits for approval',
            `It has ${approval.approvals} of ${counted(approval.count, 'approval')}.`,
          ]
        : ['This file is already approved', unattended ? 'The gateway is paying it.' : 'Paying has stopped.'];
    return (
      <Notice tone="note" title={title}>
        {text} <RequestLink id={approval.id} />
      </Notice>
    );
  }
  const sent = rows.filter((row) => row.state !== 'unpaid');
  if (sent.length === 0) return null;
  const isPaid = sent.every((row) => row.state === 'paid');
  const subject =
    signed === count ? 'This file is' : `${signed} of ${counted(count, 'row')} ${signed === 1 ? 'is' : 'are'}`;
  return (
    <Notice
      tone={isPaid && signed === count ? 'good' : 'note'}
      title={`${subject} already ${isPaid ? 'paid' : 'sent'}`}
    >
      {signed === count ? 'Nothing is left to pay.' : 'Only the other rows are left to pay.'}{' '}
      {can.payments && (
        <a href={`#/payments/${sent[0]!.transactionId}`}>View the {sent.length > 1 && 'first '}payment</a>
      )}
    </Notice>
  );
}

/** Returns the errors that name a waiting request, if there are few enough to show each above the file. */
export function waitingRequests(errors: readonly Problem[] = []): Problem[] {
  const waiting = errors.filter(({ approvalId }) => approvalId !== undefined);
  return waiting.length > 3 ? [] : waiting;
}

export function WaitingRequests({ of }: { of: readonly Problem[] }): VNode {
  return (
    <>
      {of.map(({ approvalId, message, action }) => (
        <Notice key={approvalId} tone="warn" title="Already waiting for approval">
          {sentences(message, adviceOf(action))} <RequestLink id={approvalId!} />
        </Notice>
      ))}
    </>
  );
}
