/** The administrators whom the quorum can rely on, and notices about those whose sign-in lacks signer:admin. */
import { personText } from '@quorum-operator/common/formats/person.ts';
import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Notice } from '../ui/layout.tsx';
import { isSamePerson, Text } from '../ui/text.tsx';
import type { Directory, User } from './directory.ts';

/** Whether the quorum could not be reached without the user, so that the gateway refuses to remove or demote them. */
export const isNeeded = (user: User, { administrators, required }: Directory): boolean =>
  user.role === 'administrator' &&
  user.state === 'active' &&
  administrators.filter((each) => !isSamePerson(each, user)).length < required;

export function OwnPermissionMissing(): VNode | null {
  const { me } = useApp();
  if (me.enrolledAs !== 'administrator' || me.hasAdminScope) return null;
  return (
    <Notice tone="warn" title="Your sign-in lacks the administrator's permission">
      You are an administrator, but cannot confirm changes or manage users. Ask whoever manages your identity provider
      for the permission <code>signer:admin</code>, and sign in again.
    </Notice>
  );
}

export function PermissionMissing({ of: people = [] }: { of: readonly Schemas['Actor'][] | undefined }): VNode | null {
  if (people.length === 0) return null;
  const who = people.length === 1 ? 'An administrator' : `${people.length} administrators`;
  return (
    <Notice tone="warn" title={`${who} cannot confirm changes`}>
      <Text of={people.map(personText).join(', ')} /> last signed in without the permission <code>signer:admin</code>.
      They count again once your identity provider grants it and they sign in.
    </Notice>
  );
}
