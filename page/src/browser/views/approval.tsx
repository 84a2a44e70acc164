import { paidText } from '@quorum-operator/common/formats/file-outcome.ts';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { isInDoubt } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Failure, Heading, Loaded, Notice } from '../ui/layout.tsx';
import { useHeldView } from '../ui/navigation.ts';
import { counted, Person, Text, Time } from '../ui/text.tsx';
import { adviceOf, sentences } from '../ui/wording.ts';
import { ApprovalBadge, PROGRESS } from './approvals.tsx';
import { CallFunds, CallOutcome, CallTerms } from './call.tsx';
import { acceptingAfter } from './doubts.tsx';
import { FileFailure } from './file-parts.tsx';
import { FileReview } from './file-review.tsx';
import { Outcome } from './payments.tsx';
import { sourceFacts, Terms, Warnings } from './terms.tsx';

type Actor = Schemas['Actor'];

interface Props {
  readonly request: Schemas['Approval'];
  reload(): void;
}

const isSame = (one: Actor, other: Actor): boolean => one.issuer === other.issuer && one.subject === other.subject;

export function Approval({ id }: { id: string }): VNode {
  const { api, recount } = useApp();
  const found = useLoad(
    () => api.call('get', '/v1/approvals/{id}', { params: { id } }),
    (request) => {
      const file = 'file' in request ? request.file : undefined;
      if (file?.progress === 'paying' || file?.unconfirmed?.length) return file.count > 1_000 ? 5 : 2;
      return request.state === 'pending' && (file ? 30 : 5);
    },
  );
  const request = found.value && !('restricted' in found.value) ? found.value : undefined;
  useEffect(() => recount?.(), [request?.state, request?.approvers.length, request?.file?.progress]);
  return (
    <div class={request?.file ? 'stack' : 'stack narrow'}>
      {/* A new state scrolls to the top, where its outcome is. */}
      <Heading key={`${request?.state} ${request?.file?.progress}`} title="Approval request">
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
  const { file, call, transactionId, blocked, nextStep, warnings } = request;
  const more = historyFacts(request);
  const advice = adviceOf(nextStep);
  const isApproved = request.state === 'pending' && request.approvers.length >= request.required.count;
  return (
    <>
      {transactionId && !file && (call ? <CallOutcome id={transactionId} /> : <Outcome id={transactionId} />)}
      {file?.progress && (
        <Notice
          tone={PROGRESS[file.progress][0]}
          title={file.progress === 'paid' ? 'Every row is paid' : PROGRESS[file.progress][1]}
        >
          {sentences(paidText(file), blocked ? undefined : advice)}
        </Notice>
      )}
      {isApproved && !blocked && !file?.progress && (
        <Notice tone="warn" title="Approved, but not signed">
          {sentences(advice)}
        </Notice>
      )}
      {blocked && (
        <Notice tone="warn" title={`This request cannot be ${call ? 'signed' : 'paid'} now`}>
          {sentences(blocked.message, advice)}
        </Notice>
      )}
      {call && <CallFunds of={call} />}
      <Warnings of={warnings} />
      {request.erased && <Notice tone="note">This request was private. Its terms were erased when it ended.</Notice>}
      {file ? (
        <FileReview {...file} more={{ ...more, ...sourceFacts(request) }} withState={file.progress !== undefined} />
      ) : call ? (
        <CallTerms of={call} more={{ ...sourceFacts(request), ...more }} />
      ) : (
        <Terms of={request} more={more} />
      )}
      {request.state === 'pending' && <Decision request={request} reload={reload} />}
    </>
  );
}

function historyFacts(request: Schemas['Approval']): Record<string, ComponentChildren> {
  const { state, user, requestedAt, expiresAt, approvers, required, closedBy, reason } = request;
  const person = (actor: Actor, at?: string): VNode => (
    <p>
      <Person of={actor} />
      <small>{at && <Time of={at} />}</small>
    </p>
  );
  return {
    'Requested by': person(user, requestedAt),
    'Approved by': approvers.length === 0 ? 'Nobody' : approvers.map((approver) => person(approver, approver.at)),
    Needs: state === 'pending' && (
      <Text of={`${counted(required.count, 'user')} with the role ${required.roles.join(' or ')}`} />
    ),
    Expiry: (state === 'pending' || state === 'expired') && <Time of={expiresAt} />,
    [state === 'rejected' ? 'Rejected by' : 'Withdrawn by']: closedBy && person(closedBy),
    Reason: reason && <Text of={reason} />,
  };
}

function Decision({ request, reload }: Props): VNode {
  const { api, me, can } = useApp();
  const { id, user, approvers, required, file, call } = request;
  const { busy, error, run } = useAction();
  const approve = async (): Promise<unknown> => {
    await api.unlock();
    return acceptingAfter()((accept) =>
      api.call('post', '/v1/approvals/{id}/approve', {
        params: { id },
        body: { wait: 0, callHash: call?.hash, accept, reviewedVersion: request.policyVersion },
        signs: true,
      }),
    ).finally(reload);
  };
  useHeldView(busy);
  const isOwn = isSame(user, me);
  const isApprover = can.sign && !isOwn && required.roles.some((role) => me.roles.includes(role));
  const missing = required.count - approvers.length;
  const waitsForOthers = missing > 0 && approvers.some((approver) => isSame(approver, me));
  return (
    <div class={file ? 'stack decision' : 'stack'}>
      {waitsForOthers && <Notice tone="good">Your approval is recorded.</Notice>}
      {error !== undefined && isInDoubt(error) && !waitsForOthers && (
        <Notice tone="warn" title="Outcome unknown">
          Your approval may have arrived. Approve again to finish: nothing is {call ? 'signed' : 'paid'} twice.
        </Notice>
      )}
      <FileFailure error={error} />
      <div class="actions">
        {isApprover && !waitsForOthers && file?.progress !== 'paying' && (
          <Button kind="primary" busy={busy} onClick={() => run(approve)}>
            {busy
              ? 'Approving…'
              : missing > 1
                ? 'Approve'
                : file?.progress
                  ? 'Approve and pay the rest'
                  : `Approve and ${call ? 'sign' : 'pay'}`}
          </Button>
        )}
        {can.sign && (isOwn || isApprover || can.freeze) && (
          <Close request={request} reload={reload} action={isOwn ? 'withdraw' : 'reject'} />
        )}
        {/* The proxy's URL has a secret with which its holder acts as this user. */}
        {location.protocol === 'https:' && <CopyLink />}
      </div>
    </div>
  );
}

function Close({ request: { id, file }, reload, action }: Props & { action: 'reject' | 'withdraw' }): VNode {
  const { api } = useApp();
  const [isOpen, setOpen] = useState(false);
  const verb = action === 'reject' ? 'Reject' : 'Withdraw';
  const close = ({ reason }: Fields) =>
    api.call('post', `/v1/approvals/{id}/${action}`, { params: { id }, body: { reason } }).finally(reload);
  const open = (): void => {
    // Another approver may have started the file since it was read.
    if (file) reload();
    setOpen(true);
  };
  return (
    <>
      <Button onClick={open}>{verb}</Button>
      {isOpen && (
        <Dialog title={`${verb} this request?`} onClose={() => setOpen(false)}>
          <Form submit={`${verb} request`} kind="danger" onSubmit={close} onCancel={() => setOpen(false)}>
            {file?.progress && (
              <Notice tone="warn" title="This stops only the other rows">
                {sentences(paidText(file))}
              </Notice>
            )}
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
