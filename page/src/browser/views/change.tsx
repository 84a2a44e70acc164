import { groupsOf, type LineGroup } from '@quorum-operator/common/formats/change-groups.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { OutcomeUnknownError } from '../api/errors.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Facts, Failure, Heading, Loaded, Notice, type Tone } from '../ui/layout.tsx';
import { replaceView } from '../ui/navigation.ts';
import { Closure, counted, isSamePerson, Person, Text, Time } from '../ui/text.tsx';
import { lineText, sentences } from '../ui/wording.ts';
import { type ChangeView, Requester, TITLES } from './changes.tsx';
import { FinishInvitation, InvitationOutcome, InvitationStep, type Invited, isReadyToFinish } from './invite.tsx';
import { WaitingPayments } from './payee-edits.tsx';

const STATES: Record<ChangeView['state'], [Tone, string]> = {
  pending: ['note', 'Not in effect yet'],
  applied: ['good', 'This change was applied'],
  rejected: ['bad', 'This change was rejected'],
  withdrawn: ['warn', 'This change was withdrawn'],
  expired: ['warn', 'This change has expired'],
};

/** A later edit gets another address, so what an administrator has read cannot change under the button. */
export function Change({ id }: { id: string }): VNode {
  const { api } = useApp();
  const found = useLoad(
    () => api.call('get', '/v1/changes/{id}', { params: { id } }),
    ({ state }) => state === 'pending' && 5,
  );
  return (
    <div class="stack narrow">
      <Heading key={found.value?.state} title={found.value ? TITLES[found.value.kind] : 'Change'} />
      <Loaded from={found} what="the change">
        {(change) => (
          <>
            <Details key={change.id} {...change} />
            <Decision change={change} reload={found.reload} />
          </>
        )}
      </Loaded>
    </div>
  );
}

function Lines({ title, lines, firstLines }: LineGroup): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <ul class="lines" aria-label={title}>
        {(isOpen ? lines : firstLines).map((line, at) => (
          <li key={at}>
            <Text of={lineText(line)} />
          </li>
        ))}
      </ul>
      {lines.length > firstLines.length && (
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Show fewer lines' : `Show all ${counted(lines.length, 'line')}`}
        </button>
      )}
    </>
  );
}

function Details(change: ChangeView): VNode {
  const { state, summary, nextStep, requestedAt, confirmations, closedBy, closedAt, reason } = change;
  const [tone, title] = STATES[state];
  const groups = groupsOf(change);
  const isClosedByUser = closedBy && closedBy.issuer !== 'quorum-operator' && state !== 'applied';
  return (
    <>
      <Notice tone={tone} title={change.demoted ? 'This user is no longer an administrator' : title}>
        {change.demoted &&
          state !== 'pending' &&
          state !== 'applied' &&
          'No new code was issued. Their password stays valid. '}
        <Closure by={isClosedByUser ? closedBy : undefined} reason={reason} />
        {change.invitation ? <InvitationStep {...change} /> : sentences(nextStep)}
      </Notice>
      {groups
        .filter(({ isWarning }) => isWarning)
        .map((group) => (
          <Notice key={group.title} tone="warn" title={group.title}>
            <Lines {...group} />
          </Notice>
        ))}
      <WaitingPayments of={change.waitingPayments} />
      <section class="card stack">
        <h2>
          <Text of={lineText(summary)} />
        </h2>
        <Facts
          of={{
            'Requested by': <Requester {...change} />,
            'Requested at': <Time of={requestedAt} />,
            'Confirmed by':
              confirmations.length > 0 &&
              confirmations.map((each) => (
                <p key={each.subject}>
                  <Person of={each} />
                </p>
              )),
            'Decided at': closedAt && <Time of={closedAt} />,
          }}
        />
      </section>
      {groups
        .filter(({ isWarning }) => !isWarning)
        .map((group) => (
          <section key={group.title} class="card">
            <h2>{group.title}</h2>
            <Lines {...group} />
          </section>
        ))}
    </>
  );
}

function Decision({ change, reload }: { change: ChangeView; reload(): void }): VNode {
  const { api, me, can, refresh } = useApp();
  const { id, kind, state, nextStep, confirmations, required } = change;
  const { busy, error, run } = useAction();
  const [isRejecting, setRejecting] = useState(false);
  const [invited, setInvited] = useState<Invited>();
  const input = { params: { id }, signs: kind !== 'recovery' };
  const confirm = async (): Promise<void> => {
    const confirmed = await api.call('post', '/v1/changes/{id}/confirm', { ...input, body: { state } }).finally(() => {
      reload();
      refresh?.();
    });
    if (confirmed.id !== id) replaceView(`changes/${confirmed.id}`);
  };
  const reject = ({ reason }: Fields): Promise<unknown> =>
    api.call('post', '/v1/changes/{id}/reject', { ...input, body: { reason } }).finally(reload);
  const hasConfirmed = confirmations.some((each) => isSamePerson(each, me));
  const mayDecide = can.freeze && nextStep !== undefined;
  // Without the quorum, a proposal needs one confirmation, which must be another administrator's.
  const isBarred = kind === 'payees' && required === 1 && isSamePerson(me, change.user);
  const mayRetry = confirmations.length >= required && kind !== 'invite' && kind !== 'pin';
  const isAnswered =
    error instanceof OutcomeUnknownError && (state === 'applied' || (state === 'pending' && hasConfirmed));
  return (
    <div class={mayDecide ? 'stack decision' : 'stack'}>
      {!isAnswered && <Failure error={error} />}
      {mayDecide && (
        <div class="actions">
          {kind !== 'recovery' && !isBarred && (state === 'rejected' || !hasConfirmed || mayRetry) && (
            <Button kind={state === 'pending' ? 'primary' : undefined} busy={busy} onClick={() => run(confirm)}>
              {state === 'rejected' ? 'Confirm despite the rejection' : 'Confirm'}
            </Button>
          )}
          {isReadyToFinish(change, me) && <FinishInvitation change={change} onInvited={setInvited} reload={reload} />}
          {state === 'pending' && !isSamePerson(me, change.removes) && (
            <Button onClick={() => setRejecting(true)}>Reject</Button>
          )}
        </div>
      )}
      {invited && <InvitationOutcome invited={invited} onClose={() => setInvited(undefined)} />}
      {isRejecting && state === 'pending' && (
        <Dialog title="Reject this change?" onClose={() => setRejecting(false)}>
          <Form submit="Reject change" kind="danger" onSubmit={reject} onCancel={() => setRejecting(false)}>
            {change.demoted && <p>This stops only the new code. The user does not become an administrator again.</p>}
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </div>
  );
}
