import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import { problemOf } from '../api/errors.ts';
import { useApp } from '../ui/app.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { Dialog } from '../ui/layout.tsx';
import { isSamePerson, Person } from '../ui/text.tsx';
import { asWaiting, type User, type Waiting } from './directory.ts';
import { WaitingDialog } from './invite.tsx';

interface UserAction {
  readonly title: string;
  readonly effect: string;
  readonly submit: string;
  readonly kind?: 'danger';
  send(api: Api, user: User, fields: Fields): Promise<unknown>;
}

/** Rethrows an error, unless its `reason` says that the object is removed already, such as by a request without a response. */
const unlessGone =
  (reason: string) =>
  (error: unknown): void => {
    if (problemOf(error)?.reason !== reason) throw error;
  };

/** Lists the sessions first, because the user may have opened another since the view was read. */
async function endSessions(api: Api, user: User): Promise<void> {
  const { sessions } = await api.call('get', '/v1/sessions', { query: { all: 'true' } });
  for (const { id } of sessions.filter((session) => isSamePerson(session, user))) {
    await api.call('delete', '/v1/sessions/{id}', { params: { id } }).catch(unlessGone('session_invalid'));
  }
}

export const USER_ACTIONS = {
  Rename: {
    title: 'Rename this user',
    effect: "Colleagues see the name beside the ID, also on the user's earlier payments and approvals.",
    submit: 'Rename user',
    send: (api, { id }, { name = '' }) =>
      api.call('post', '/v1/users/{id}/rename', { params: { id }, body: { name: name.trim() }, signs: true }),
  },
  'End sessions': {
    title: "End this user's sessions?",
    effect: 'They must enter their signing password again on every device. To shut them out, disable them instead.',
    submit: 'End all sessions',
    send: endSessions,
  },
  Disable: {
    title: 'Disable this user?',
    effect:
      'They can no longer pay, approve or read payments. Their sessions, open approvals and invitations are revoked. You can enable them again.',
    submit: 'Disable user',
    kind: 'danger',
    send: (api, { id }) => api.call('post', '/v1/users/{id}/disable', { params: { id } }),
  },
  Enable: {
    title: 'Enable this user?',
    effect: 'If they had a signing password, it works again.',
    submit: 'Enable user',
    send: (api, { id }) => api.call('post', '/v1/users/{id}/enable', { params: { id }, signs: true }),
  },
  Delete: {
    title: 'Delete this user?',
    effect:
      'They lose their access and their signing password, and need a new invitation to return. Their payments stay in the history.',
    submit: 'Delete user',
    kind: 'danger',
    send: (api, { id }) =>
      api.call('delete', '/v1/users/{id}', { params: { id }, signs: true }).catch(unlessGone('no_such_user')),
  },
} satisfies Record<string, UserAction>;

interface Props {
  readonly action: keyof typeof USER_ACTIONS;
  readonly user: User;
  reload(): void;
  onClose(): void;
}

export function UserActionDialog({ action, user, reload, onClose }: Props): VNode {
  const { api } = useApp();
  const [waiting, setWaiting] = useState<Waiting>();
  const { title, effect, submit, kind, send }: UserAction = USER_ACTIONS[action];
  const run = (fields: Fields): Promise<void> =>
    send(api, user, fields)
      .then(onClose, (error) => setWaiting(asWaiting(error)))
      .finally(reload);
  if (waiting) return <WaitingDialog {...waiting} onClose={onClose} />;
  return (
    <Dialog title={title} onClose={onClose}>
      {/* Takes the focus, so that a repeated Enter confirms nothing. */}
      <div tabIndex={-1} class="subject">
        <Person of={user} />
      </div>
      <p>{effect}</p>
      <Form submit={submit} kind={kind} onSubmit={run} onCancel={onClose}>
        {action === 'Rename' && <Input label="Name" name="name" required maxLength={100} defaultValue={user.name} />}
      </Form>
    </Dialog>
  );
}
