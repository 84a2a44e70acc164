/** Invites a user, and finishes an invitation that the quorum has confirmed. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import { NoResponseError } from '../api/errors.ts';
import type { InputOf, Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input, Select } from '../ui/form.tsx';
import { useAction } from '../ui/hooks.ts';
import { Dialog, DialogLink, Facts, Failure, Notice } from '../ui/layout.tsx';
import { useHeldView } from '../ui/navigation.ts';
import { counted, isSamePerson, Person, Time } from '../ui/text.tsx';
import { isNeeded } from './admin-permission.tsx';
import { asWaiting, type Directory, type User, type Waiting } from './directory.ts';
import { LOST_PASSWORD } from './lost-password.ts';

/** `lost` stands for a request without a response, which may have used up its change. */
export type Invited = Schemas['Invitation'] | Waiting | 'lost';
type Change = Schemas['Change'];

export const ROLES: Record<User['role'], string> = { user: 'User', administrator: 'Administrator' };

const THREE_DAYS_SECONDS = 3 * 86_400;

const invite = (api: Api, body: InputOf<'post', '/v1/users'>['body']): Promise<Invited> =>
  api
    .call('post', '/v1/users', { body, signs: true })
    .catch((error) => (error instanceof NoResponseError ? 'lost' : asWaiting(error)));

interface InviteProps {
  readonly directory: Directory;
  /** The user to invite again. */
  readonly user?: User;
  readonly initialRole?: User['role'];
  reload(): void;
  onClose(): void;
}

export function InviteDialog({ directory, user, initialRole = 'user', reload, onClose }: InviteProps): VNode {
  const { api, me } = useApp();
  const open = directory.invitations.find(({ userId }) => userId === user?.id);
  const [role, setRole] = useState(open?.role ?? user?.role ?? initialRole);
  const [invited, setInvited] = useState<Invited>();
  const demotes = user?.role === 'administrator' && role === 'user';
  const send = async ({ subject = '', name = '' }: Fields): Promise<void> => {
    const invitee = user ?? { issuer: me.issuer, subject: subject.trim() };
    if (isSamePerson(me, invitee)) throw new Error(`This is your own ID. ${LOST_PASSWORD[me.passwordReset!]}`);
    // The gateway would rename that user and change their role.
    if (!user && directory.users.some((each) => isSamePerson(each, invitee)))
      throw new Error('A user already has this ID. To give them a new code, choose Invite again under Users.');
    const body = { issuer: invitee.issuer, subject: invitee.subject, role, seconds: THREE_DAYS_SECONDS };
    setInvited(await invite(api, { ...body, name: name.trim() || undefined }).finally(reload));
  };
  if (invited) return <InvitationOutcome invited={invited} onClose={onClose} />;
  return (
    <Dialog title={user ? 'Invite this user again?' : 'Invite a user'} onClose={onClose}>
      <Form submit="Create invitation" onSubmit={send} onCancel={onClose}>
        {user ? (
          <>
            <Person of={user} />
            <p>
              {user.enrolled &&
                `Their password ${demotes ? 'stays' : 'and role stay'} until they redeem the new code. `}
              Any earlier code stops working.
            </p>
          </>
        ) : (
          <>
            <Input
              label="User ID"
              name="subject"
              required
              hint="This page shows it to them when they sign in. It can differ from their login name."
            />
            <Input label="Name (optional)" name="name" maxLength={100} hint="Colleagues see it beside the ID." />
          </>
        )}
        <Select
          label="Role"
          value={role}
          options={Object.entries(ROLES).filter(([each]) => each !== 'user' || !user || !isNeeded(user, directory))}
          onChange={(value) => setRole(value as User['role'])}
        />
        {demotes && (
          <Notice tone="warn" title="They stop being an administrator">
            This takes effect {directory.required > 0 ? 'with the last confirmation' : 'at once'}. Their sessions, their
            open confirmations and the invitations from them are revoked.
          </Notice>
        )}
        {role === 'administrator' && (
          <small>They also need the administrator's permission at your identity provider.</small>
        )}
      </Form>
    </Dialog>
  );
}

export function WaitingDialog({ changeId, isCounted, onClose }: Waiting & { onClose(): void }): VNode {
  return (
    <Dialog
      title={isCounted ? 'Other administrators must confirm this' : 'This was already requested'}
      onClose={onClose}
    >
      <p>
        Nothing has changed yet.{' '}
        {isCounted
          ? 'Your request counts as your confirmation, and the others find it under Changes.'
          : 'Read the change that waits, and confirm it. If its details are wrong, reject it and make your request again.'}
      </p>
      <p>
        <DialogLink path={`changes/${changeId}`}>See the change</DialogLink>
      </p>
      <div class="actions">
        <Button onClick={onClose}>Done</Button>
      </div>
    </Dialog>
  );
}

export function InvitationOutcome({ invited, onClose }: { invited: Invited; onClose(): void }): VNode {
  if (invited === 'lost')
    return (
      <Dialog title="No code arrived" onClose={onClose}>
        <p>The gateway did not respond. Try again. If Users already shows the invitation, choose Invite again there.</p>
        <div class="actions">
          <Button onClick={onClose}>Close</Button>
        </div>
      </Dialog>
    );
  return 'changeId' in invited ? (
    <WaitingDialog {...invited} onClose={onClose} />
  ) : (
    <Code {...invited} onClose={onClose} />
  );
}

/** The gateway cannot show a code again, so neither Escape nor a repeated Enter closes this dialog. */
function Code({ user, code, expiresAt, onClose }: Schemas['Invitation'] & { onClose(): void }): VNode {
  const { error, run } = useAction();
  const [isCopied, setCopied] = useState(false);
  const copy = (): Promise<void> => navigator.clipboard.writeText(code).then(() => setCopied(true));
  return (
    <Dialog title="Give them this code">
      <Facts
        of={{ For: <Person of={user} />, Code: <code class="whole">{code}</code>, Expires: <Time of={expiresAt} /> }}
      />
      <p>
        They sign in to this page, and choose Redeem an invitation. The code is shown only now. If it gets lost, invite
        them again.
      </p>
      <Failure error={error} />
      <div class="actions">
        <Button kind="primary" onClick={() => run(copy)}>
          {isCopied ? 'Copied' : 'Copy the code'}
        </Button>
        <Button onClick={onClose}>Done</Button>
      </div>
    </Dialog>
  );
}

/** Only the requester gets the code, because the confirmations cover who hands it over. */
export const isReadyToFinish = ({ invitation, user, confirmations, required }: Change, me: Schemas['Actor']): boolean =>
  invitation !== undefined && isSamePerson(me, user) && confirmations.length >= required;

export function InvitationStep({ user, confirmations, required }: Change): VNode {
  const { me, can } = useApp();
  const missing = required - confirmations.length;
  const isOwn = can.administer && isSamePerson(me, user);
  return (
    <>
      {missing > 0 ? `${counted(missing, 'more administrator')} must confirm it. Then ` : 'It is confirmed. Now '}
      {isOwn ? 'you can get the code here.' : 'its requester can get the code.'}
    </>
  );
}

interface FinishProps {
  readonly change: Change;
  onInvited(invited: Invited): void;
  reload(): void;
}

export function FinishInvitation({ change, onInvited, reload }: FinishProps): VNode {
  const { api } = useApp();
  const { busy, error, run } = useAction();
  useHeldView(busy);
  const finish = async (): Promise<void> => {
    const { user, ...terms } = change.invitation!;
    onInvited(await invite(api, { issuer: user.issuer, subject: user.subject, ...terms }).finally(reload));
  };
  return (
    <>
      <Button kind="primary" busy={busy} onClick={() => run(finish)}>
        Get the code
      </Button>
      <Failure error={error} />
    </>
  );
}
