/** The quorum's rules for requests that change a user. */
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import type { UserRef, UserRole } from '../../adapters/sealing/types.ts';
import { contentKey, type Line } from '../../base/change-lines.ts';
import { changeRefused, databaseNotAccepted } from '../../base/errors.ts';
import { identityKey, isSameUser } from '../../base/identity.ts';
import { formerHolders, withName } from '../users/names.ts';
import { namedText, timeText, userText } from '../users/people.ts';
import { notAdministrator } from '../users/refusals.ts';
import { findInvitation, findUser, type UserRecord, userById } from '../users/rows.ts';
import { sessionExists } from '../users/session-rows.ts';
import { type Rule, sentence } from './changes.ts';
import { assertReachable, noSpareWarning } from './head-count.ts';
import { removedBy, waitingChanges } from './rows.ts';
import type { QuorumTransaction } from './state.ts';

type Person = Pick<UserRef, 'issuer' | 'subject'>;

const SECOND_LOGIN =
  'Check the user ID with that person. With a second login, one person could approve their own payments.';

const named = async (transaction: QuorumTransaction, { user }: UserRecord): Promise<string> =>
  `${user.role} ${await namedText(transaction, user)}`;

/** A veto of an invitation, a name or an enabling stays with the user. */
const accessOf = (user: Person): string => contentKey('access', identityKey(user));

/** @throws RpcError if the quorum could not be reached without the user */
function spareWarning({ voters, status: { record } }: QuorumTransaction, id: string): Line[] {
  const others = voters.filter((each) => each.id !== id);
  if (others.length === voters.length) return [];
  assertReachable(others, record.required);
  const text = `All ${record.required} remaining administrators are needed for the quorum. If one loses their password, only a recovery helps.`;
  return noSpareWarning(others, record.required, text);
}

/** @throws RpcError name_taken */
async function nameWarnings(transaction: QuorumTransaction, user: Person, name: string | undefined): Promise<Line[]> {
  const lines: Line[] = [];
  if (name === undefined) return lines;
  for (const holder of await formerHolders(transaction.queries, transaction.organization, user, name)) {
    const text = `The name ${JSON.stringify(name)}, or one that looks the same, belonged to another user: ${await namedText(transaction, holder)}.`;
    lines.push({ group: 'name_reused', text });
  }
  return lines;
}

export const invite: Rule<Person & { name?: string; role: UserRole; seconds: number }> = async (
  transaction,
  { body },
) => {
  const { queries, organization, origin } = transaction;
  const known = await findUser(queries, organization, body);
  if (known?.state === 'disabled') return undefined;
  const spare = known && body.role === 'user' ? spareWarning(transaction, known.user.id) : [];
  // A deleted user's name stays, and returns with a new invitation.
  const { name: oldName } = await withName(queries, organization, body);
  const name = body.name ?? oldName;
  const warnings = [...spare, ...(await nameWarnings(transaction, body, name))];
  const requester = [origin.who.issuer, origin.who.subject];
  const terms = { body, state: [...requester, known?.changedAt] };
  const demotes = known?.user.role === 'administrator' && body.role === 'user';
  return {
    kind: 'invite',
    // As for a removal, the administrator cannot end the vote by changing their state. See demotions.ts for `demoted`.
    terms: demotes ? { params: { id: known.user.id }, body, state: requester } : terms,
    matches: (change) => [terms, { ...terms, demoted: true }].some((each) => change.terms === sortedJson(each)),
    async describe() {
      const lines = [...warnings];
      if (known?.enrolled) {
        const text = `This replaces the password of ${await named(transaction, known)}. Check that they asked for it.`;
        lines.push({ group: 'password_replaced', text });
      }
      if (known && known.user.role !== body.role) {
        const when = demotes ? 'with the last confirmation' : 'when the code is redeemed';
        lines.push({
          group: 'role_changed',
          text: `The role changes from ${known.user.role} to ${body.role} ${when}.`,
        });
      }
      return sentence(`Invite ${userText({ ...body, name })} as ${body.role}.`, accessOf(body), lines, [
        `The requester gets a code that is valid for ${Math.ceil(body.seconds / 3_600)} h.`,
        demotes && 'This revokes their sessions, their open confirmations, and the invitations from them.',
        oldName !== undefined && oldName !== name && `The name ${JSON.stringify(oldName)} is replaced at once.`,
        SECOND_LOGIN,
      ]);
    },
  };
};

export const enrol: Rule<{ code: string }> = async (transaction, { body }) => {
  if (transaction.status.kind === 'unaccepted') throw databaseNotAccepted();
  const found = await findInvitation(
    transaction.queries,
    transaction.organization,
    secretHash('invitation', body.code),
  );
  if (found?.user.role === 'user') spareWarning(transaction, found.user.id);
  return undefined;
};

export const rename: Rule<{ name: string }> = async (transaction, { params, body }) => {
  const { queries, organization } = transaction;
  const found = await userById(queries, organization, params.id!);
  if (found === undefined || (await withName(queries, organization, found.user)).name === body.name) return undefined;
  const warnings = await nameWarnings(transaction, found.user, body.name);
  return {
    kind: 'rename',
    terms: { params: { id: found.user.id }, body, state: found.changedAt },
    describe: async () =>
      sentence(
        `Give the name ${JSON.stringify(body.name)} to ${await named(transaction, found)}.`,
        accessOf(found.user),
        warnings,
        ["Colleagues then see this name, also on the user's earlier payments and approvals.", SECOND_LOGIN],
      ),
  };
};

export const enable: Rule = async (transaction, { params }) => {
  const { queries, organization } = transaction;
  const found = await userById(queries, organization, params.id!);
  if (found?.state !== 'disabled') return undefined;
  const { user, changedAt, enrolled } = found;
  const warnings = await nameWarnings(transaction, user, (await withName(queries, organization, user)).name);
  return {
    kind: 'enable',
    terms: { params: { id: user.id }, state: changedAt },
    describe: async () =>
      sentence(`Enable ${await named(transaction, found)}.`, accessOf(user), warnings, [
        `The user was disabled or last changed ${timeText(changedAt.toISOString())}.`,
        enrolled && 'Their earlier password works again.',
        SECOND_LOGIN,
      ]),
  };
};

/** The vote does not depend on the user's state, so that the user cannot end it by changing that state. */
export const removal =
  (kind: 'disable' | 'delete'): Rule =>
  async (transaction, { params }) => {
    const found = await userById(transaction.queries, transaction.organization, params.id!);
    if (found === undefined || (kind === 'disable' && found.state === 'disabled')) return undefined;
    const { id, role } = found.user;
    const warnings = spareWarning(transaction, id);
    return {
      kind,
      isOptional: role !== 'administrator' || !found.enrolled,
      terms: { params: { id } },
      describe: async () =>
        sentence(
          `${kind === 'disable' ? 'Disable' : 'Delete'} ${await named(transaction, found)}.`,
          contentKey('removal', id),
          warnings,
          [
            'This revokes their sessions, their open confirmations and approvals, and the invitations from and for them.',
          ],
        ),
    };
  };

/** Administrators confirm with their sessions, so revoking those would delay the vote on the caller's removal. */
export const revokeSession: Rule = async ({ queries, organization, administrators, origin }, { params }) => {
  const owner = await findUser(queries, organization, origin.who);
  if (owner && (await sessionExists(queries, organization, params.id!, owner.user.id))) return undefined;
  // The caller's removal may have been applied while this request waited for the lock.
  const caller = administrators.find((each) => isSameUser(each, origin.who));
  if (caller === undefined) throw notAdministrator();
  if (!(await waitingChanges(queries, organization)).some((change) => removedBy(change) === caller.id))
    return undefined;
  throw changeRefused(
    "you cannot revoke another user's session while your own removal waits",
    'Ask another administrator to revoke it. To stop payments now, freeze the account.',
  );
};
