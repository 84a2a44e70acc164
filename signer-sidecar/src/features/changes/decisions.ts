/** The changes that write the quorum's own state: a configuration, a database, the setting, and a recovery. */
import { hash } from 'node:crypto';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { changeRefused, databaseNotAccepted, pinNotRandom, tooFewAdministrators } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { type Configuration, NO_CONFIGURATION, versionOf } from '../configuration/configuration.ts';
import { describeDifference, quoted } from '../configuration/describe.ts';
import { readDeclared } from '../configuration/rows.ts';
import { insertUserEvent } from '../events/users.ts';
import { requireUpgraded } from '../upgrades/older-gateways.ts';
import { credentialRows, setUser } from '../users/rows.ts';
import { deleteSessions } from '../users/session-rows.ts';
import { type Proposal, withdrawChanges } from './changes.ts';
import { deleteInvitations, type Member, readConfirmed, readMembers } from './rows.ts';
import { announceConfiguration, type QuorumTransaction, storeQuorum } from './state.ts';

export interface Decision extends Proposal {
  apply(): Promise<void>;
}

interface Versions {
  readonly confirmed: Configuration;
  readonly declared: Configuration;
}

export const userText = ({ issuer, subject, name }: AuditActor & { name?: string | undefined }): string =>
  `${personText({ subject: quoted(subject), name: name && JSON.stringify(name) })} of ${quoted(issuer)}`;

const memberText = (member: Member): string =>
  `${member.role === 'user' ? 'User' : 'Administrator'}: ${userText(member)}.`;
const membersHash = (members: readonly Member[]): string =>
  hash('sha256', members.map((each) => each.credential).join());

export async function readVersions(transaction: QuorumTransaction): Promise<Versions> {
  const { configuration: declared } = await readDeclared(transaction.queries, transaction);
  return { declared, confirmed: await readConfirmed(transaction.queries, transaction.organization) };
}

/** Returns what the signer's resources propose: another database, another configuration, or nothing. */
export async function declaredDecision(transaction: QuorumTransaction): Promise<Decision | undefined> {
  const { status, declaredVersion: version, signer } = transaction;
  if (status.kind === 'off' || (status.kind === 'on' && status.record.version === version)) return undefined;
  const versions = await readVersions(transaction);
  if (status.kind === 'unaccepted') return databaseDecision(transaction, versions);
  const { confirmed, declared } = versions;
  const issuers = new Set(Object.values(declared.issuers).map(({ issuer }) => issuer));
  const lockedOut = transaction.voters.filter(({ issuer }) => !issuers.has(issuer));
  return {
    kind: 'configuration',
    terms: { signer, version, replaces: status.record.version },
    describe: async () => [
      ...lockedOut.map((voter) => `Warning: administrator ${userText(voter)} will have no issuer to sign in with.`),
      ...(await describeDifference(transaction.units, confirmed, declared)),
    ],
    async apply() {
      await storeQuorum(transaction, declared);
      await announceConfiguration(transaction, confirmed, declared);
    },
  };
}

async function databaseDecision(transaction: QuorumTransaction, versions: Versions): Promise<Decision> {
  const { queries, organization, signer, database, status } = transaction;
  const members = await readMembers(queries, organization);
  const outdated = transaction.administrators.filter((each) => !transaction.voters.includes(each));
  // A comparison with an older database's own version would hide an edit that returns to that version.
  const base = Object.values(versions).find((each) => versionOf(each) === status.record.version);
  return {
    kind: 'database',
    terms: { signer, version: transaction.declaredVersion, members: membersHash(members) },
    describe: async () => [
      `Let HsmSigner ${signer} sign with database ${database}, which is not the one that was last accepted.`,
      'An older database lacks later freezes, removals of users and daily totals. Its open invitations are revoked.',
      ...members.filter(({ id }) => !outdated.some((each) => each.id === id)).map(memberText),
      ...outdated.map(
        (each) => `Disable administrator ${userText(each)}, who has since been removed or has a new password.`,
      ),
      ...(base ? [] : ['Warning: the configuration is not the one that was last confirmed. All of it follows.']),
      ...(await describeDifference(transaction.units, base ?? NO_CONFIGURATION, versions.declared)),
    ],
    async apply() {
      await disable(transaction, outdated);
      await deleteInvitations(queries, organization);
      await replaceQuorum(transaction, { ...versions, confirmed: base ?? NO_CONFIGURATION }, status.record.required);
    },
  };
}

/** @throws RpcError if the quorum cannot have this size now */
export async function sizeDecision(transaction: QuorumTransaction, size: number): Promise<Decision> {
  const { status, voters } = transaction;
  const { required } = status.record;
  if (status.kind === 'unaccepted') throw databaseNotAccepted();
  if (size === required)
    throw changeRefused(`the administrator quorum is already ${size || 'off'}`, 'Nothing needs to be done.');
  if (voters.length < size) throw tooFewAdministrators(size, voters.length);
  const versions = await readVersions(transaction);
  if (status.kind === 'off') return turningOn(transaction, size, versions.declared);
  const off =
    'Turn off the administrator quorum. Edits of the resources then take effect at once, including any that wait.';
  return {
    kind: 'quorum',
    terms: { size },
    // A larger quorum must show that it can be reached.
    required: Math.max(size, required),
    describe: () => [size === 0 ? off : `Change the administrator quorum from ${required} to ${size}.`],
    apply: () =>
      replaceQuorum(transaction, size === 0 ? versions : { ...versions, declared: versions.confirmed }, size),
  };
}

/** One person may have set up everything so far, so the administrators confirm the users and the whole configuration. */
async function turningOn(transaction: QuorumTransaction, size: number, declared: Configuration): Promise<Decision> {
  const { queries, organization } = transaction;
  await requireUpgraded({ kind: transaction.store.kind, query: queries.query.bind(queries) }, 'quorum');
  if (!(await credentialRows(queries, organization)).every(({ random }) => random)) throw pinNotRandom();
  const members = await readMembers(queries, organization);
  return {
    kind: 'quorum',
    terms: { size, version: transaction.declaredVersion, members: membersHash(members) },
    required: size,
    describe: async () => [
      `Turn on an administrator quorum of ${size}, with the following users and configuration. Open invitations are revoked.`,
      ...members.map(memberText),
      ...(await describeDifference(transaction.units, NO_CONFIGURATION, declared)),
    ],
    async apply() {
      await deleteInvitations(queries, organization);
      await replaceQuorum(transaction, { confirmed: declared, declared }, size);
    },
  };
}

export function recoveryDecision(transaction: QuorumTransaction, withPin: boolean): Decision {
  const { origin, status, signer, administrators, voters } = transaction;
  const { issuer, subject } = origin.who;
  const removed = administrators.filter((each) => withPin || !(voters.includes(each) || isSameUser(each, origin.who)));
  return {
    kind: 'recovery',
    terms: { issuer, subject, withPin, signer, standing: status.kind },
    required: 0,
    describe: () => [
      `Turn off the administrator quorum without its consent, at the request of ${userText({ issuer, subject })}.`,
      ...(withPin ? ["The requester has the account token's PIN, and replaces all administrators."] : []),
      'That person alone could then move all funds.',
    ],
    async apply() {
      await disable(transaction, removed);
      await replaceQuorum(transaction, await readVersions(transaction), 0);
    },
  };
}

/** Enforces the declared configuration with a quorum of `size`. No earlier vote counts under it. */
async function replaceQuorum(
  transaction: QuorumTransaction,
  { confirmed, declared }: Versions,
  size: number,
): Promise<void> {
  await storeQuorum(transaction, declared, size);
  await announceConfiguration(transaction, confirmed, declared);
  await withdrawChanges(transaction, () => true);
}

async function disable(
  { queries, record, origin, accounts }: QuorumTransaction,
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
