import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isInDoubt } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Failure, Heading, Loaded, Notice } from '../ui/layout.tsx';
import { counted, sentences, Text, Time, timeText } from '../ui/text.tsx';
import { ApprovalBadge } from './approvals.tsx';
import {
  FileFailure,
  FileProblems,
  FileResult,
  FileRows,
  type FileRun,
  FileTotals,
  type PaymentFile,
  useFileRun,
} from './file-parts.tsx';
import { Outcome } from './payments.tsx';
import { sourceFacts, Terms, Warnings } from './terms.tsx';

type Actor = Schemas['Actor'];

interface Props {
  readonly request: Schemas['Approval'];
  reload(): void;
}

const isSame = (one: Actor, other: Actor): boolean => one.issuer === other.issuer && one.subject === other.subject;

export function Approval({ id }: { id: string }): VNode {
  const { api } = useApp();
  const found = useLoad(
    () => api.call('get', '/v1/approvals/{id}', { params: { id } }),
    (request) => request.state === 'pending' && ('file' in request ? 30 : 5),
  );
  const request = found.value && !('restricted' in found.value) ? found.value : undefined;
  return (
    <div class={request?.file ? 'stack' : 'stack narrow'}>
      {/* A new state scrolls to the top, where its outcome is. */}
      <Heading key={request?.state} title="Approval request">
        {request && <ApprovalBadge {...request} />}
      </Heading>
      <Loaded from={found} what="the request">
        {({ state }) =>
          request ? (
            <Details request={request} reload={found.reload} />
          ) : (
            <Notice tone="note">This request is {state}. Its details are for its requester and approvers.</Notice>
          )
        }
      </Loaded>
    </div>
  );
}

function Details({ request, reload }: Props): VNode {
  const { file, transactionId, blocked, nextStep, warnings } = request;
  const run = useFileRun();
  const more = historyFacts(request, useApp().me);
  // The rows of an approval that signed nothing go out of date when another approver signs them.
  const results = run.result?.state === 'awaiting_approval' ? undefined : run.result?.rows;
  return (
    <>
      {transactionId && !file && <Outcome id={transactionId} />}
      {run.result && <FileResult {...run.result} />}
      {blocked && (
        <Notice tone="warn" title="This request cannot be paid now">
          {sentences(blocked.message, nextStep?.replace(request.expiresAt, timeText))}
        </Notice>
      )}
      <Warnings of={warnings} />
      {file ? (
        <>
          <FileProblems kind="warning" of={file.warnings} />
          <FileTotals totals={file.totals} more={{ ...sourceFacts(request), ...more }} />
          <FileRows rows={results ?? file.rows ?? []} withState={results !== undefined} />
        </>
      ) : (
        <Terms of={request} more={more} />
      )}
      {request.state === 'pending' && <Decision request={request} reload={reload} drive={run.drive} />}
      {run.dialog}
    </>
  );
}

function historyFacts(request: Schemas['Approval'], me: Actor): Record<string, ComponentChildren> {
  const { state, user, requestedAt, expiresAt, approvers, required, closedBy, reason, file } = request;
  // The same name at another issuer is another user.
  const person = ({ issuer, subject }: Actor, at?: string): VNode => (
    <p>
      <Text of={issuer === me.issuer ? subject : `${subject} (${issuer})`} />{' '}
      {at && (
        <span class="muted">
          · <Time of={at} />
        </span>
      )}
    </p>
  );
  return {
    'Requested by': person(user, requestedAt),
    'Approved by': approvers.length === 0 ? 'Nobody' : approvers.map((approver) => person(approver, approver.at)),
    Needs: state === 'pending' && (
      <Text of={`${counted(required.count, 'user')} with the role ${required.roles.join(' or ')}`} />
    ),
    Signed: file?.signed && (
      <>
        {file.signed} of {counted(file.count, 'row')}. <a href="#/payments">History</a> shows their outcomes.
      </>
    ),
    Expiry: (state === 'pending' || state === 'expired') && <Time of={expiresAt} />,
    [state === 'rejected' ? 'Rejected by' : 'Withdrawn by']: closedBy && person(closedBy),
    Reason: reason && <Text of={reason} />,
  };
}

function Decision({ request, reload, drive }: Props & Pick<FileRun, 'drive'>): VNode {
  const { api, me, can } = useApp();
  const { id, user, approvers, required, file } = request;
  const { busy, error, run } = useAction();
  const approve = async (): Promise<unknown> => {
    await api.unlock();
    const send = () =>
      api.call('post', '/v1/approvals/{id}/approve', { params: { id }, body: { wait: file ? 5 : 0 }, signs: true });
    return (file ? drive(send as () => Promise<PaymentFile>) : send()).finally(reload);
  };
  const isOwn = isSame(user, me);
  const isApprover = can.pay && !isOwn && required.roles.some((role) => me.roles.includes(role));
  const missing = required.count - approvers.length;
  const waitsForOthers = missing > 0 && approvers.some((approver) => isSame(approver, me));
  return (
    <>
      {waitsForOthers && <Notice tone="good">Your approval is recorded.</Notice>}
      {error !== undefined && isInDoubt(error) && !waitsForOthers && (
        <Notice tone="warn" title="Outcome unknown">
          Your approval may have arrived. Approve again to finish: nothing is paid twice.
        </Notice>
      )}
      <FileFailure error={error} />
      <div class="actions">
        {isApprover && !waitsForOthers && (
          <Button kind="primary" busy={busy} onClick={() => run(approve)}>
            {busy ? 'Approving…' : missing > 1 ? 'Approve' : 'Approve and pay'}
          </Button>
        )}
        {can.pay && (isOwn || isApprover || can.freeze) && (
          <Close request={request} reload={reload} action={isOwn ? 'withdraw' : 'reject'} />
        )}
        {/* The proxy's URL has a secret with which its holder acts as this user. */}
        {location.protocol === 'https:' && <CopyLink />}
      </div>
    </>
  );
}

function Close({ request: { id }, reload, action }: Props & { action: 'reject' | 'withdraw' }): VNode {
  const { api } = useApp();
  const [isOpen, setOpen] = useState(false);
  const verb = action === 'reject' ? 'Reject' : 'Withdraw';
  const close = ({ reason }: Fields) =>
    api.call('post', `/v1/approvals/{id}/${action}`, { params: { id }, body: { reason } }).finally(reload);
  return (
    <>
      <Button onClick={() => setOpen(true)}>{verb}</Button>
      {isOpen && (
        <Dialog title={`${verb} this request?`} onClose={() => setOpen(false)}>
          <Form submit={`${verb} request`} kind="danger" onSubmit={close} onCancel={() => setOpen(false)}>
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </>
  );
}

function CopyLink(): VNode {
  const [isCopied, setCopied] = useState(false);
  const { error, run } = useAction();
  const copy = () => navigator.clipboard.writeText(location.href).then(() => setCopied(true));
  return (
    <>
      <Button onClick={() => run(copy)}>{isCopied ? 'Link copied' : 'Copy link'}</Button>
      <Failure error={error} title="Copy the link from the address bar" />
    </>
  );
}
