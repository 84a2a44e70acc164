/** The notices above every view. */
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { useApp } from '../ui/app.ts';
import { useLoad } from '../ui/hooks.ts';
import { Notice } from '../ui/layout.tsx';
import { SomebodyWasFirst } from '../views/first-administrator.tsx';
import { OwnId } from '../views/invitation.tsx';
import { isReadyToFinish } from '../views/invite.tsx';
import { NoSpare } from '../views/setup.tsx';

export function SetupNotice(): VNode {
  const { me, can } = useApp();
  if (me.signerHasAdministrator === false)
    return (
      <Notice tone="note" title="Your organization is not set up yet">
        Nobody can pay or approve until it has an administrator.{' '}
        {can.setup ? <a href="#/setup">Set it up</a> : 'Come back when your administrator has done that.'}
      </Notice>
    );
  return (
    <>
      {can.setup && !can.users && <SomebodyWasFirst />}
      {!me.enrolled && can.enrol && me.scopes.includes('rpc://eth_sendTransaction') && (
        <Notice tone="note">
          To pay or approve, <a href="#/invitation">redeem your invitation</a>.
          <OwnId subject={me.subject} />
        </Notice>
      )}
    </>
  );
}

/** @param path the section whose list is open, which needs no link to itself */
export function AdministratorNotices({ path }: { path: string | undefined }): VNode | null {
  const { api, me, can } = useApp();
  const { value, reload } = useLoad(
    () => api.call('get', '/v1/changes', { once: true }),
    () => 30,
  );
  // `refresh` replaces the profile after a write.
  useEffect(() => value && reload(), [me]);
  if (value === undefined) return null;
  const { required, administrators, changes } = value;
  const pending = changes.filter(({ state }) => state === 'pending');
  const hasRecovery = pending.some(({ kind }) => kind === 'recovery');
  const confirmed = pending.filter((change) => can.administer && isReadyToFinish(change, me));
  return (
    <>
      {pending.length > confirmed.length && path !== 'changes' && (
        <Notice tone={hasRecovery ? 'bad' : 'note'}>
          {hasRecovery ? 'One person has asked to turn off all confirmations.' : 'A change waits for administrators.'}{' '}
          <a href="#/changes">Review it</a>
        </Notice>
      )}
      {confirmed.length > 0 && path !== 'users' && (
        <Notice tone="note">
          An invitation that you requested is confirmed. <a href="#/users">Finish it</a>
        </Notice>
      )}
      {required > 0 && administrators.length <= required && (
        <NoSpare required={required}>{path !== 'users' && <a href="#/users">Invite another</a>}</NoSpare>
      )}
      {required === 0 && path !== 'setup' && me.signerHasAdministrator && (
        <Notice tone="note">
          The quorum is off, so one person can change who is paid. <a href="#/setup">Continue the setup</a>
        </Notice>
      )}
    </>
  );
}
