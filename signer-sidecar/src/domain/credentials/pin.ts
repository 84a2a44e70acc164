/**
 * A new PIN for the account token, without any user's password. The new credential is in the database before the token is
 * asked, and in force after: wherever it is interrupted, one of the two opens the token.
 */

import {
  CredentialError,
  type CredentialErrorCode,
  type CredentialResults,
  type CredentialRow,
  type OpenProof,
} from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import type { Asker, Organization } from './organization.ts';
import { conflict } from './refusals.ts';
import { credentialRows, dropOwnPending, dropPending, lockOrganization, putCredential, resumePending } from './rows.ts';
import { deleteOutdatedSessions, openSessions, updateSession } from './session-rows.ts';

export interface PinChange {
  /** Absent: a random one, which nobody sees. */
  pin?: string | undefined;
  /** The token has this PIN already. */
  changedAtToken: boolean;
}

/** @returns the version of the credential that is in force now. @throws RpcError; the old PIN is then in force */
export function changePin(
  organization: Organization,
  asker: Asker,
  access: Caller['access'],
  { pin, changedAtToken }: PinChange,
): Promise<{ version: number }> {
  return organization.guarded(() =>
    organization.withProof(asker, access, async (proof) => {
      const [active, interrupted] = await organization.credentials();
      if (active === undefined) throw notBegun();
      const work = { organization, asker, proof };
      if (changedAtToken) return told(work, active, interrupted, pin);
      if (interrupted === undefined) return change(work, active, await begin(work, active, pin), false);
      // its PIN may be the token's, and nobody else knows it: it comes to an end before anything else is begun
      const settled = await resume(work, active, interrupted);
      if (pin === undefined && settled !== undefined) return settled;
      const [now] = await organization.credentials();
      return change(work, now!, await begin(work, now!, pin), false);
    }),
  );
}

/** A change by somebody, with what he showed. */
interface Work {
  organization: Organization;
  asker: Asker;
  proof: OpenProof;
}

/** A change that is in the database beside the credential in force; `mark`: see resumePending. */
interface Begun {
  credential: CredentialRow;
  mark: string;
}

/**
 * The token has this PIN already, so there is nothing to interrupt: it is tried once, and what was begun before stays until it has
 * proved right.
 */
async function told(
  { organization, asker, proof }: Work,
  active: CredentialRow,
  interrupted: CredentialRow | undefined,
  pin: string | undefined,
): Promise<{ version: number }> {
  const version = Math.max(active.version, interrupted?.version ?? 0) + 1;
  const { credential } = await organization.ask({ op: 'prepare-pin', proof, credentials: [active], version, pin });
  const applied = await organization.withPin(asker, () => apply(organization, proof, [active, credential], true, true));
  return finish(organization, asker, active, credential, applied);
}

/** @returns undefined when the token takes no such PIN, and the change was given up */
async function resume(
  work: Work,
  active: CredentialRow,
  credential: CredentialRow,
): Promise<{ version: number } | undefined> {
  const { organization } = work;
  const mark = await organization.transaction((queries) => resumePending(queries, organization.name));
  try {
    return await change(work, active, { credential, mark: mark ?? '' }, true);
  } catch (error) {
    if (error instanceof CredentialError && error.code === 'PIN_CHANGE_REFUSED') return undefined;
    throw error;
  }
}

const notBegun = () =>
  conflict(
    'not_begun',
    'the signer has not been initialized for this organization',
    'Initialize it with POST /v1/bootstrap (kubectl quorum signer init).',
  );

/** Puts the new credential beside the one in force. */
async function begin(
  { organization, asker, proof }: Work,
  active: CredentialRow,
  pin: string | undefined,
): Promise<Begun> {
  const version = active.version + 1;
  const { credential } = await organization.ask({ op: 'prepare-pin', proof, credentials: [active], version, pin });
  const mark = await organization.transaction(async (queries, record) => {
    await lockOrganization(queries, organization.name);
    await assertInForce(organization, queries, active);
    await assertNothingBegun(organization, queries);
    await putCredential(queries, organization.name, 'pending', credential);
    const { identity: who, method, rules } = asker;
    await record(organization.entry({ who, method, rules }, 'pin-begin', { version }));
    return resumePending(queries, organization.name);
  });
  return { credential, mark: mark! };
}

/** One that somebody else has begun may be the token's before the next statement: it is never written over. */
async function assertNothingBegun(organization: Organization, queries: Queries): Promise<void> {
  const [, pending] = await credentialRows(queries, organization.name);
  if (pending !== undefined) throw busy();
}

const busy = () =>
  conflict('pin_changed', 'another PIN change is in progress', 'Check the result of that change before you retry.');

async function assertInForce(organization: Organization, queries: Queries, active: CredentialRow): Promise<void> {
  const [now] = await credentialRows(queries, organization.name);
  if (now?.version !== active.version) throw busy();
}

/** Answers of the HSM process by which the token's PIN is what it was. */
const unchanged: ReadonlySet<CredentialErrorCode> = new Set([
  'WRONG_PASSWORD',
  'SESSION_INVALID',
  'KDF_BUSY',
  'NOT_ADMINISTRATOR',
  'PIN_MISMATCH',
  'TOKEN_MISMATCH',
  'PIN_REFUSED',
  'PIN_LOCKED',
  'PIN_CHANGE_UNSUPPORTED',
  'PIN_CHANGE_REFUSED',
] satisfies CredentialErrorCode[]);

/** The same of a change that was begun before: only the token's own no to the new PIN says that it has not got it already. */
const unchangedResumed: ReadonlySet<CredentialErrorCode> = new Set([
  'PIN_CHANGE_UNSUPPORTED',
  'PIN_CHANGE_REFUSED',
] satisfies CredentialErrorCode[]);

type Applied = CredentialResults['apply-pin'];

/** The token first, then the database. */
async function change(
  { organization, asker, proof }: Work,
  active: CredentialRow,
  { credential, mark }: Begun,
  resumed: boolean,
): Promise<{ version: number }> {
  const rows = [active, credential];
  const applied = await apply(organization, proof, rows, false).catch(async (error: unknown) => {
    const code = error instanceof CredentialError ? error.code : undefined;
    const mayBeChanged = resumed && (code === 'PIN_REFUSED' || code === 'PIN_MISMATCH');
    if (mayBeChanged) return apply(organization, proof, rows, true);
    // without a clear no it may have reached the token: then both credentials stay, and whoever opens tries both
    const no = code !== undefined && (resumed ? unchangedResumed : unchanged).has(code);
    if (no) await organization.transaction((queries) => dropOwnPending(queries, organization.name, mark));
    throw error;
  });
  return finish(organization, asker, active, credential, applied);
}

async function apply(
  organization: Organization,
  proof: OpenProof,
  credentials: CredentialRow[],
  changedAtToken: boolean,
  brought = false,
): Promise<Applied> {
  const sessions = await openSessions(organization.store, organization.name, organization.now());
  return organization.ask({ op: 'apply-pin', proof, credentials, sessions, changedAtToken, brought });
}

/** The new credential in force, and open sessions with it in them. */
async function finish(
  organization: Organization,
  asker: Asker,
  active: CredentialRow,
  next: CredentialRow,
  { sessions, archive }: Applied,
): Promise<{ version: number }> {
  const { version } = next;
  await organization.transaction(async (queries, record) => {
    await lockOrganization(queries, organization.name);
    await assertInForce(organization, queries, active);
    await dropPending(queries, organization.name);
    await putCredential(queries, organization.name, 'active', { ...next, archive });
    for (const session of sessions) await updateSession(queries, session);
    await deleteOutdatedSessions(queries, organization.name, version);
    const { identity: who, method, rules } = asker;
    await record(organization.entry({ who, method, rules }, 'pin', { version }));
  });
  return { version };
}
