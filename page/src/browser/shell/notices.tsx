/** The notices above every view. */
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { useApp } from '../ui/app.ts';
import { useLoad } from '../ui/hooks.ts';
import { Notice } from '../ui/layout.tsx';
import { Text } from '../ui/text.tsx';
import { OwnPermissionMissing, PermissionMissing } from '../views/admin-permission.tsx';
import { SomebodyWasFirst } from '../views/first-administrator.tsx';
import { OwnId } from '../views/invitation.tsx';
import { isReadyToFinish } from '../views/invite.tsx';
import { NoSpare } from '../views/setup.tsx';

export function SetupNotice(): VNode {
  const { me, can } = useApp();
  if (!me.signerHasAdministrator)
    return (
      <Notice tone="note" title="Your organization is not set up yet">
        It needs an administrator, who invites those who pay and approve.{' '}
        {can.setup ? <a href="#/setup">Set it up</a> : 'Come back when it has one.'}
      </Notice>
    );
  return (
    <>
      {can.setup && !me.enrolled && <SomebodyWasFirst />}
      <OwnPermissionMissing />
      {!me.enrolled && can.enrol && me.scopes.includes('rpc://eth_sendTransaction') && (
        <Notice tone="note">
          To pay or approve, <a href="#/invitation">redeem your invitation</a>.
          {!me.invitedAs && <OwnId subject={me.subject} />}
        </Notice>
      )}
    </>
  );
}

/** @param view the path of the open view. Accounts shows each freeze on its card. */
export function FreezeNotice({ view }: { view: string }): VNode | null {
  const { api, me, can } = useApp();
  const { value, reload } = useLoad<{ accounts: { name: string; retired?: boolean; frozen?: unknown }[] }>(
    () => api.call('get', me.scopes.includes('rpc://eth_accounts') ? '/v1/accounts' : '/v1/assets', { once: true }),
    () => 15,
  );
  useEffect(reload, [me, view]);
  const accounts = value?.accounts.filter(({ retired }) => !retired) ?? [];
  const names = accounts.filter(({ frozen }) => frozen).map(({ name }) => name);
  if (names.length === 0 || view === 'accounts') return null;
  const [subject, object] = names.length === 1 ? ['An account is', 'it'] : [`${names.length} accounts are`, 'them'];
  return (
    <Notice tone="bad" title={`${names.length === accounts.length ? 'All accounts are' : subject} frozen`}>
      Nothing is paid from <Text of={names.join(', ')} /> until an administrator unfreezes {object}.{' '}
      {(can.balances || can.freeze) && <a href="#/accounts">See why</a>}
    </Notice>
  );
}

/** @param view the path of the open view, which needs no link to itself */
export function AdministratorNotices({ view }: { view: string }): VNode | null {
  const { api, me, can } = useApp();
  const { value, reload } = useLoad(
    () => api.call('get', '/v1/changes', { once: true }),
    () => 30,
  );
  // `refresh` replaces the profile after a write.
  useEffect(reload, [me, view]);
  if (value === undefined) return null;
  const { required, administrators, changes, rejected = [] } = value;
  const pending = changes.filter(({ id, state }) => state === 'pending' && view !== `changes/${id}`);
  const hasRecovery = pending.some(({ kind }) => kind === 'recovery');
  const confirmed = pending.filter((change) => can.administer && isReadyToFinish(change, me));
  return (
    <>
      {pending.length > confirmed.length && view !== 'changes' && (
        <Notice tone={hasRecovery ? 'bad' : 'note'}>
          {hasRecovery ? 'One person has asked to turn off all confirmations.' : 'A change waits for administrators.'}{' '}
          <a href="#/changes">Review it</a>
        </Notice>
      )}
      {view === 'changes' &&
        rejected.map(({ id, kind }) => (
          <Notice key={id} tone="note">
            {kind === 'database'
              ? 'Nothing is paid while the signer has a database that was rejected.'
              : 'A rejected edit has no effect, but is still in the configuration. Have it reverted.'}{' '}
            <a href={`#/changes/${id}`}>See the rejection</a>
          </Notice>
        ))}
      {confirmed.length > 0 && view !== 'users' && (
        <Notice tone="note">
          An invitation that you requested is confirmed. <a href="#/users">Finish it</a>
        </Notice>
      )}
      <PermissionMissing of={value.withoutAdminScope} />
      {required > 0 && administrators.length <= required && (
        <NoSpare required={required}>{view !== 'users' && <a href="#/users">Invite another</a>}</NoSpare>
      )}
      {required === 0 && view !== 'setup' && me.signerHasAdministrator && (
        <Notice tone="note">
          The quorum is off, so one person can change who is paid. <a href="#/setup">Continue the setup</a>
        </Notice>
      )}
    </>
  );
}
