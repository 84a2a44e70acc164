/** The changes that write the quorum's own state: a configuration, a database, the setting, and a recovery. */
import { hash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { contentKey, type Line } from '../../base/change-lines.ts';
import { changeRefused, databaseNotAccepted, pinNotRandom } from '../../base/errors.ts';
import { identityKey, isSameUser } from '../../base/identity.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { type Configuration, NO_CONFIGURATION, payeesIn, versionOf } from '../configuration/configuration.ts';
import { readDeclared } from '../configuration/rows.ts';
import { insertUserEvent } from '../events/users.ts';
import { readOwnPayees } from '../payees/rows.ts';
import { namedText, pinHoldersText, userText } from '../users/people.ts';
import { credentialRows, setUser } from '../users/rows.ts';
import { deleteSessions } from '../users/session-rows.ts';
import { type Proposal, sentence, withdrawWhere } from './changes.ts';
import { assertReachable, noSpareWarning } from './head-count.ts';
import { deleteInvitations, type Member, readAllUsers, readMembers } from './member-rows.ts';
import { announceConfiguration, describeEdit } from './records.ts';
import { readConfirmed } from './rows.ts';
import { type QuorumTransaction, storeQuorum } from './state.ts';

export interface Decision extends Proposal {
  apply(queries: CheckedQueries, changeId: string): Promise<void>;
}

interface Versions {
  readonly confirmed: Configuration;
  readonly declared: Configuration;
}

const NO_QUORUM = 'Without the quorum, one administrator or one editor of the resources could move all funds.';

export async function readVersions(transaction: QuorumTransaction): Promise<Versions> {
  const { configuration: declared } = await readDeclared(transaction.queries, transaction);
  return { declared, confirmed: await readConfirmed(transaction.queries, transaction.organization) };
}

/**
 * Lists all users, because a disabled or invited user keeps a name that is not confirmed yet. The terms cover the
 * organization's own payees too, but no password, which any user could change to end the vote.
 * @param outdated the administrators whom the change disables
 */
async function withUsers(
  { queries, organization, payeesVersion }: QuorumTransaction,
  terms: object,
  outdated: readonly Member[] = [],
): Promise<Pick<Proposal, 'terms' | 'matches'> & { lines: Line[] }> {
  const users = await readAllUsers(queries, organization);
  const credentials = (await readMembers(queries, organization)).map(({ credential }) => credential);
  const removed = outdated.map(({ id }) => id);
  return {
    terms: { ...terms, users: hash('sha256', sortedJson([users, removed])), payees: payeesVersion ?? undefined },
    // Stored terms may have a hash of the members' credentials in place of `users`.
    matches: (change) =>
      payeesVersion === null && change.terms === sortedJson({ ...terms, members: hash('sha256', credentials.join()) }),
    lines: users
      .filter(({ id }) => !removed.includes(id))
      .map((user) => ({
        group: 'users',
        text: `${user.role === 'user' ? 'User' : 'Administrator'}${user.state === 'active' ? '' : `, ${user.state}`}: ${userText(user)}.`,
      })),
  };
}

function pinWarning({ pinKnownBy }: QuorumTransaction): Line[] {
  if (pinKnownBy === null) return [];
  const text = `The account token's PIN is known to ${pinHoldersText(pinKnownBy)}. Each of them can sign at the HSM without any policy or quorum.`;
  return [{ group: 'known_pin', text }];
}

function lockedOut({ voters }: QuorumTransaction, { issuers }: Configuration): Line[] {
  return voters
    .filter((voter) => !Object.values(issuers).some(({ issuer }) => issuer === voter.issuer))
    .map((voter) => ({
      group: 'locked_out',
      text: `Administrator ${userText(voter)} will have no issuer to sign in with.`,
    }));
}

/** Returns what the signer's resources propose: another database, another configuration, or nothing. */
export async function declaredDecision(transaction: QuorumTransaction): Promise<Decision | undefined> {
  const { status, declaredVersion: version, signer } = transaction;
  if (status.kind === 'off' || (status.kind === 'on' && status.record.version === version)) return undefined;
  const versions = await readVersions(transaction);
  if (status.kind === 'unaccepted') return databaseDecision(transaction, versions);
  const { confirmed, declared } = versions;
  // A payee that is confirmed meanwhile ends the vote only if it conflicts with the edit.
  const { conflicts: found } = payeesIn(declared, await readOwnPayees(transaction.queries, transaction.organization));
  const conflicts = found.length > 0 ? hash('sha256', found.map(sortedJson).sort().join()) : undefined;
  return {
    kind: 'configuration',
    terms: { signer, version, replaces: status.record.version, conflicts },
    async describe() {
      const { summary, lines } = await describeEdit(transaction, confirmed, declared);
      return { summary, lines: [...lockedOut(transaction, declared), ...lines] };
    },
    async apply(_, changeId) {
      await storeQuorum(transaction, declared);
      await announceConfiguration(transaction, confirmed, declared, changeId);
    },
  };
}

async function databaseDecision(transaction: QuorumTransaction, versions: Versions): Promise<Decision> {
  const { organization, signer, database, status } = transaction;
  const outdated = transaction.administrators.filter((each) => !transaction.voters.includes(each));
  const { lines: users, ...terms } = await withUsers(
    transaction,
    { signer, version: transaction.declaredVersion },
    outdated,
  );
  // A comparison with an older database's own version would hide an edit that returns to that version.
  const base = Object.values(versions).find((each) => versionOf(each) === status.record.version);
  const confirmed = base ?? NO_CONFIGURATION;
  // The organization's own payees come from this database, so all of them are shown.
  const own = { before: [], after: await readOwnPayees(transaction.queries, organization) };
  const risk =
    'An older database lacks later freezes, vetoes, removals of users and payees, and daily totals. Check that every listed user and payee still belongs here.';
  const unknown = 'The configuration is not the one that was last confirmed. All of it follows.';
  return {
    kind: 'database',
    ...terms,
    describe: async () =>
      sentence(
        `Let HsmSigner ${signer} sign with database ${database}, which is not the one that was last accepted.`,
        contentKey('database', signer, database),
        [
          { group: 'other_database', text: risk },
          ...(base ? [] : [{ group: 'unconfirmed_edit' as const, text: unknown }]),
          ...pinWarning(transaction),
          ...lockedOut(transaction, versions.declared),
          ...users,
          ...(await describeEdit(transaction, confirmed, versions.declared, own)).lines,
        ],
        [
          'Open invitations are revoked, and other waiting changes are withdrawn.',
          ...outdated.map(
            (each) => `Disable administrator ${userText(each)}, who has since been removed or has a new password.`,
          ),
        ],
      ),
    async apply(queries, changeId) {
      await disable(transaction, queries, outdated);
      await deleteInvitations(queries, organization);
      await replaceQuorum(transaction, { ...versions, confirmed }, status.record.required, changeId);
    },
  };
}

export interface SizeRequest {
  readonly size: number;
  readonly acceptKnownPin?: boolean | undefined;
}

/** @throws RpcError if the quorum cannot have this size now */
export async function sizeDecision(transaction: QuorumTransaction, request: SizeRequest): Promise<Decision> {
  const { status, voters } = transaction;
  const { required } = status.record;
  const { size } = request;
  if (status.kind === 'unaccepted') throw databaseNotAccepted();
  if (size === required)
    throw changeRefused(`the administrator quorum is already ${size || 'off'}`, 'Nothing needs to be done.');
  assertReachable(voters, size);
  const versions = await readVersions(transaction);
  if (status.kind === 'off') return turningOn(transaction, request, versions.declared);
  if (size === 0) return turningOff(transaction, versions);
  const smaller = `${size} administrators could then change who is paid, without the others.`;
  return {
    kind: 'quorum',
    terms: { size },
    // A larger quorum must show that it can be reached.
    required: Math.max(size, required),
    describe: () =>
      sentence(
        `Change the administrator quorum from ${required} to ${size}.`,
        contentKey('quorum', size),
        [
          ...(size < required ? [{ group: 'smaller_quorum' as const, text: smaller }] : []),
          ...noSpare(transaction, size),
        ],
        ['Other waiting changes are withdrawn. A waiting edit gets a new vote.'],
      ),
    apply: () => replaceQuorum(transaction, { ...versions, declared: versions.confirmed }, size),
  };
}

function noSpare({ voters }: QuorumTransaction, size: number): Line[] {
  const text = `All ${size} administrators are needed for the quorum. None of them can be removed, and if one loses their password, only a recovery helps.`;
  return noSpareWarning(voters, size, text);
}

/** One person may have set up everything so far, so the administrators confirm the users and the whole configuration. */
async function turningOn(
  transaction: QuorumTransaction,
  { size, acceptKnownPin }: SizeRequest,
  declared: Configuration,
): Promise<Decision> {
  const { queries, organization } = transaction;
  const known = (await credentialRows(queries, organization)).filter(({ random }) => !random);
  const isFixed = known.every((credential) => credential.isFixed);
  if (known.length > 0 && !(isFixed && acceptKnownPin)) throw pinNotRandom(isFixed);
  const pin = known.length === 0 ? {} : { acceptKnownPin, pinVersion: known[0]!.version };
  const { lines: users, ...terms } = await withUsers(transaction, {
    size,
    version: transaction.declaredVersion,
    ...pin,
  });
  return {
    kind: 'quorum',
    ...terms,
    required: size,
    describe: async () =>
      sentence(
        `Turn on an administrator quorum of ${size}${known.length > 0 ? ', and accept a PIN that people know' : ''}.`,
        contentKey('quorum', size),
        [
          ...pinWarning(transaction),
          ...noSpare(transaction, size),
          ...lockedOut(transaction, declared),
          ...users,
          ...(await describeEdit(transaction, NO_CONFIGURATION, declared)).lines,
        ],
        ['This confirms the following users and configuration. Open invitations are revoked.'],
      ),
    async apply() {
      await deleteInvitations(queries, organization);
      await replaceQuorum(transaction, { confirmed: declared, declared }, size);
    },
  };
}

/** A waiting edit takes effect with this change, so it is part of the terms. */
function turningOff(transaction: QuorumTransaction, versions: Versions): Decision {
  const { declaredVersion: version, status } = transaction;
  const hasEdit = version !== status.record.version;
  const text = 'An edit that the administrators have not confirmed takes effect at once. All of it follows.';
  return {
    kind: 'quorum',
    terms: hasEdit ? { size: 0, version } : { size: 0 },
    describe: async () =>
      sentence('Turn off the administrator quorum.', contentKey('quorum', 0), [
        { group: 'no_quorum', text: NO_QUORUM },
        ...(hasEdit ? [{ group: 'unconfirmed_edit' as const, text }] : []),
        ...(hasEdit ? (await describeEdit(transaction, versions.confirmed, versions.declared)).lines : []),
      ]),
    apply: (_, changeId) => replaceQuorum(transaction, versions, 0, hasEdit ? changeId : undefined),
  };
}

export function recoveryDecision(transaction: QuorumTransaction, withPin: boolean): Decision {
  const { origin, status, signer, administrators, voters } = transaction;
  const { issuer, subject } = origin.who;
  const removed = administrators.filter((each) => withPin || !(voters.includes(each) || isSameUser(each, origin.who)));
  const edits = 'Any edit that waits at that time takes effect, also one that was rejected.';
  const replaced = withPin
    ? "The requester has the account token's PIN, and replaces all administrators."
    : status.kind === 'unaccepted' &&
      'The current database is accepted. Its administrators who have since been removed or have a new password are disabled.';
  return {
    kind: 'recovery',
    terms: { issuer, subject, withPin, signer, standing: status.kind },
    required: 0,
    describe: async () =>
      sentence(
        `Turn off the administrator quorum without its consent, at the request of ${await namedText(transaction, origin.who)}.`,
        contentKey('recovery', identityKey(origin.who)),
        [
          { group: 'no_quorum', text: 'The requester alone could then move all funds.' },
          { group: 'unconfirmed_edit', text: edits },
          ...(replaced ? [{ group: 'locked_out' as const, text: replaced }] : []),
        ],
      ),
    async apply(queries) {
      await disable(transaction, queries, removed);
      await replaceQuorum(transaction, await readVersions(transaction), 0);
    },
  };
}

/**
 * Enforces the declared configuration with a quorum of `size`. No earlier vote counts under it.
 * @param shownIn the change whose description has the edit
 */
async function replaceQuorum(
  transaction: QuorumTransaction,
  { confirmed, declared }: Versions,
  size: number,
  shownIn?: string,
): Promise<void> {
  await storeQuorum(transaction, declared, size);
  await announceConfiguration(transaction, confirmed, declared, shownIn);
  await withdrawWhere(transaction, () => true, 'The quorum or its database has changed.');
}

async function disable(
  { record, origin, accounts }: QuorumTransaction,
  queries: CheckedQueries,
  members: readonly Member[],
): Promise<void> {
  const account = accounts.all()[0]!;
  for (const { id, role, issuer, subject } of members) {
    await deleteSessions(queries, 'user_id', id);
    await setUser(queries, id, role, 'disabled');
    const entry = auditEntry(origin, account, NO_DIGEST, {
      kind: 'credential',
      action: 'disable',
      user: { issuer, subject },
    });
    await record(entry);
    await insertUserEvent(queries, entry, account.address);
  }
}
