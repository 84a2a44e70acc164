import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button } from '../ui/form.tsx';
import { Badge, Heading, Loaded } from '../ui/layout.tsx';
import { type Columns, Table } from '../ui/table.tsx';
import { counted, isSamePerson, Person, Text, Time } from '../ui/text.tsx';
import { isNeeded } from './admin-permission.tsx';
import { type Directory, type User, useDirectory } from './directory.ts';
import { FinishInvitation, InvitationOutcome, InviteDialog, type Invited, isReadyToFinish, ROLES } from './invite.tsx';
import { type USER_ACTIONS, UserActionDialog } from './user-action.tsx';

type Action = keyof typeof USER_ACTIONS | 'Invite again';

/** The dialog keeps its user, so that a list that changes behind it cannot put another user under its button. */
type Chosen = { action: Action; user: User } | { action: 'Invite'; user?: undefined };

export function Users(): VNode {
  const { can } = useApp();
  const loading = useDirectory();
  const { reload } = loading;
  const [chosen, setChosen] = useState<Chosen>();
  const [invited, setInvited] = useState<Invited>();
  const onClose = (): void => setChosen(undefined);
  return (
    <>
      <Heading title="Users">
        {can.administer && (
          <Button kind="primary" onClick={() => setChosen({ action: 'Invite' })}>
            Invite a user
          </Button>
        )}
      </Heading>
      {can.freeze && (
        <p>
          If a laptop or a password is stolen, first <a href="#/accounts">freeze all accounts</a>. Then disable its
          user.
        </p>
      )}
      <Loaded from={loading} what="the users">
        {(directory) => (
          <>
            <Requests directory={directory} onInvited={setInvited} reload={reload} />
            <UserTable directory={directory} onChoose={setChosen} />
            {chosen &&
              (chosen.action === 'Invite' || chosen.action === 'Invite again' ? (
                <InviteDialog directory={directory} user={chosen.user} reload={reload} onClose={onClose} />
              ) : (
                <UserActionDialog action={chosen.action} user={chosen.user} reload={reload} onClose={onClose} />
              ))}
          </>
        )}
      </Loaded>
      {invited && <InvitationOutcome invited={invited} onClose={() => setInvited(undefined)} />}
    </>
  );
}

interface RequestsProps {
  readonly directory: Directory;
  onInvited(invited: Invited): void;
  reload(): void;
}

/** The invitations that have no code yet, because they need the quorum. */
function Requests({ directory, ...finishing }: RequestsProps): VNode | null {
  const { me, can } = useApp();
  const rows = directory.changes.filter(({ invitation }) => invitation);
  const columns: Columns<Schemas['Change']> = {
    Invitation: ({ invitation }) => (
      <Person of={{ ...invitation!.user, name: invitation!.name ?? invitation!.user.name }} />
    ),
    Role: ({ invitation }) => ROLES[invitation!.role],
    Requested: ({ user }) => <Person of={user!} />,
    Status: (change) =>
      can.administer && isReadyToFinish(change, me) ? (
        <FinishInvitation key={change.id} change={change} {...finishing} />
      ) : (
        <a href={`#/changes/${change.id}`}>
          {change.confirmations.length < change.required
            ? `${change.confirmations.length} of ${change.required} confirmed`
            : 'Its requester can get the code'}
        </a>
      ),
  };
  return rows.length === 0 ? null : <Table what="requested invitations" columns={columns} rows={rows} />;
}

/** Administrators do not remove themselves here, so that the last one cannot lock the organization out. */
function actionsOf(user: User, directory: Directory, isSelf: boolean, hasSessions: boolean): Action[] {
  if (user.state === 'disabled') return ['Rename', 'Enable', 'Delete'];
  const own: Action[] = hasSessions ? ['Rename', 'End sessions'] : ['Rename'];
  if (isSelf) return own;
  return isNeeded(user, directory) ? [...own, 'Invite again'] : [...own, 'Invite again', 'Disable', 'Delete'];
}

function UserTable({ directory, onChoose }: { directory: Directory; onChoose(chosen: Chosen): void }): VNode {
  const { me, can } = useApp();
  const sessionsOf = (user: User): number => directory.sessions.filter((each) => isSamePerson(each, user)).length;
  const actions = (user: User): VNode => (
    <div class="links">
      {actionsOf(user, directory, isSamePerson(user, me), sessionsOf(user) > 0).map((action) => (
        <Button key={action} kind="link" onClick={() => onChoose({ action, user })}>
          {action}
        </Button>
      ))}
    </div>
  );
  const columns: Columns<User> = {
    User: (user) => <Person of={user} />,
    Role: ({ role }) => ROLES[role],
    Status: (user) => (
      <>
        <UserState user={user} directory={directory} />
        {sessionsOf(user) > 0 && <small>{counted(sessionsOf(user), 'open session')}</small>}
      </>
    ),
    ...(can.administer && { Actions: actions }),
  };
  return <Table what="users" columns={columns} rows={directory.users} />;
}

export function UserState({ user, directory }: { user: User; directory: Directory }): VNode {
  const open = directory.invitations.find(({ userId }) => userId === user.id);
  const isUser = (person: Schemas['Actor']): boolean => isSamePerson(person, user);
  return (
    <>
      {user.state === 'active' &&
        (directory.withoutAdminScope?.some(isUser) ? (
          <Badge tone="warn">Lacks the permission</Badge>
        ) : (
          <Badge tone="good">Active</Badge>
        ))}
      {directory.unchecked?.some(isUser) && <small>Their permission is checked at their next sign-in</small>}
      {user.state === 'disabled' && <Badge tone="plain">Disabled</Badge>}
      {user.state === 'invited' &&
        (open ? <Badge tone="note">Invited</Badge> : <Badge tone="warn">Needs a new invitation</Badge>)}
      {open && (
        <small>
          Open invitation as {open.role}
          {open.invitedBy && (
            <>
              {' from '}
              <Text of={open.invitedBy.name ?? open.invitedBy.subject} />
            </>
          )}
          , until <Time of={open.expiresAt} />
        </small>
      )}
    </>
  );
}
