import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Dialog, Facts, Failure, Heading, Loaded, Notice, type Tone } from '../ui/layout.tsx';
import { replaceView } from '../ui/navigation.ts';
import { Person, Text, Time, timeText } from '../ui/text.tsx';
import { plainAmounts } from '../ui/wording.ts';

type ChangeView = Schemas['Change'];

const TITLES: Record<ChangeView['kind'], string> = {
  configuration: 'Rules, payees or sign-in',
  database: 'Another database',
  quorum: 'Number of confirmations',
  recovery: 'Recovery by one person',
  invite: 'Invitation',
  enable: 'Enable a user',
  disable: 'Disable an administrator',
  delete: 'Delete an administrator',
  pin: 'Known PIN',
  unfreeze: 'Unfreeze an account',
  settle: 'Record as not paid',
};

const STATES: Record<ChangeView['state'], [Tone, string]> = {
  pending: ['note', 'Not in effect yet'],
  applied: ['good', 'This change was applied'],
  rejected: ['bad', 'This change was rejected'],
  withdrawn: ['warn', 'This change was replaced or undone'],
  expired: ['warn', 'This change has expired'],
};

/** Names and reasons are in quotation marks, and stay as they are. */
const withPlainAmounts = (line: string): string =>
  line.replace(/"(?:[^"\\]|\\.)*"|[^"]+/g, (part) => (part.startsWith('"') ? part : plainAmounts(part)));

export function Changes(): VNode {
  const { api } = useApp();
  const list = useLoad(
    () => api.call('get', '/v1/changes'),
    () => 5,
  );
  return (
    <div class="stack narrow">
      <Heading title="Changes" />
      <Loaded from={list} what="the changes">
        {({ required, changes }) => (
          <>
            <p>
              {required === 0
                ? 'Changes of rules, payees and users take effect without a confirmation.'
                : `${required} administrators must confirm each change of rules, payees and users.`}
            </p>
            {changes.length === 0 && <p class="empty">No change waits.</p>}
            {changes.map(({ id, kind, state, requestedAt }) => (
              <Notice key={id} tone={kind === 'recovery' ? 'bad' : 'plain'}>
                <a href={`#/changes/${id}`}>{TITLES[kind]}</a>, <Time of={requestedAt} />
                {state === 'rejected' && ' (rejected)'}
              </Notice>
            ))}
          </>
        )}
      </Loaded>
    </div>
  );
}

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
            <Details {...change} />
            <Decision change={change} reload={found.reload} />
          </>
        )}
      </Loaded>
    </div>
  );
}

function Details({
  state,
  nextStep,
  dueAt,
  description,
  user,
  requestedAt,
  confirmations,
  closedBy,
  reason,
}: ChangeView): VNode {
  const [tone, title] = STATES[state];
  return (
    <>
      <Notice tone={tone} title={title}>
        {dueAt ? nextStep?.replace(dueAt, timeText) : nextStep}
      </Notice>
      <ul class="stack" aria-label="What changes">
        {description.map((line) => (
          <li key={line}>
            <Text of={withPlainAmounts(line)} />
          </li>
        ))}
      </ul>
      <Facts
        of={{
          'Requested by': user ? <Person of={user} /> : 'An edit of the configuration',
          'Requested at': <Time of={requestedAt} />,
          'Confirmed by':
            confirmations.length > 0 &&
            confirmations.map((each) => (
              <p key={each.subject}>
                <Person of={each} />
              </p>
            )),
          'Rejected by': state === 'rejected' && closedBy && <Person of={closedBy} />,
          Reason: reason && <Text of={reason} />,
        }}
      />
    </>
  );
}

function Decision({ change, reload }: { change: ChangeView; reload(): void }): VNode {
  const { api, me, can } = useApp();
  const { id, kind, state, nextStep, confirmations, required } = change;
  const { busy, error, run } = useAction();
  const [isRejecting, setRejecting] = useState(false);
  const input = { params: { id }, signs: kind !== 'recovery' };
  const confirm = async (): Promise<void> => {
    const confirmed = await api.call('post', '/v1/changes/{id}/confirm', input).finally(reload);
    if (confirmed.id !== id) replaceView(`changes/${confirmed.id}`);
  };
  const reject = ({ reason }: Fields): Promise<unknown> =>
    api.call('post', '/v1/changes/{id}/reject', { ...input, body: { reason } }).finally(reload);
  const hasConfirmed = confirmations.some(({ issuer, subject }) => issuer === me.issuer && subject === me.subject);
  const mayRetry = confirmations.length >= required && kind !== 'invite' && kind !== 'pin';
  return (
    <>
      <Failure error={error} />
      {can.freeze && nextStep && (
        <div class="actions">
          {kind !== 'recovery' && (state === 'rejected' || !hasConfirmed || mayRetry) && (
            <Button kind={state === 'pending' ? 'primary' : undefined} busy={busy} onClick={() => run(confirm)}>
              Confirm
            </Button>
          )}
          {state === 'pending' && <Button onClick={() => setRejecting(true)}>Reject</Button>}
        </div>
      )}
      {isRejecting && state === 'pending' && (
        <Dialog title="Reject this change?" onClose={() => setRejecting(false)}>
          <Form submit="Reject change" kind="danger" onSubmit={reject} onCancel={() => setRejecting(false)}>
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </>
  );
}

/** Shown to administrators above the other views. */
export function WaitingChanges(): VNode | null {
  const { api } = useApp();
  const { value } = useLoad(
    () => api.call('get', '/v1/changes', { once: true }),
    () => 30,
  );
  const pending = value?.changes.filter(({ state }) => state === 'pending') ?? [];
  const hasRecovery = pending.some(({ kind }) => kind === 'recovery');
  return pending.length === 0 ? null : (
    <Notice tone={hasRecovery ? 'bad' : 'note'}>
      {hasRecovery ? 'One person has asked to turn off all confirmations.' : 'A change waits for administrators.'}{' '}
      <a href="#/changes">Review it</a>
    </Notice>
  );
}
