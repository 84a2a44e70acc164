/**
 * Changes the account token's PIN without needing user passwords. The new credential is stored as pending before the
 * token is changed and activated afterwards, so one of the two opens the token after any interruption.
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
import type { Organization, Requester } from './organization.ts';
import { conflict } from './refusals.ts';
import {
  type AllowedCredential,
  allowCredential,
  credentialRows,
  dropOwnPending,
  dropPending,
  lockOrganization,
  markPinFixed,
  putCredential,
  resumePending,
} from './rows.ts';
import { deleteOutdatedSessions, openSessions, updateSession } from './session-rows.ts';

export interface PinChange {
  /** Defaults to a random PIN, which is never disclosed. */
  pin?: string | undefined;
  /** Whether the token already has this PIN. */
  changedAtToken: boolean;
}

export interface PinStatus {
  readonly state: 'known' | 'fixed' | 'interrupted' | 'random';
  readonly isSoftHsm: boolean;
}

/** Returns undefined before the first bootstrap. */
export function pinStatusOf([active, pending]: readonly AllowedCredential[]): PinStatus | undefined {
  if (active === undefined) return undefined;
  const settled = active.random ? 'random' : active.isFixed ? 'fixed' : 'known';
  return { state: pending ? 'interrupted' : settled, isSoftHsm: active.archive !== undefined };
}

/** Returns the version of the now active credential. After an RpcError, the old credential stays active. */
export function changePin(
  organization: Organization,
  requester: Requester,
  access: Caller['access'],
  { pin, changedAtToken }: PinChange,
): Promise<{ version: number }> {
  return organization.guarded(() =>
    organization.withProof(requester, access, async (proof) => {
      const [active, interrupted] = await organization.credentials();
      if (active === undefined) throw notInitialized();
      const context = { organization, requester, proof };
      if (changedAtToken) return adoptTokenPin(context, active, interrupted, pin);
      if (interrupted === undefined) return change(context, active, await begin(context, active, pin), false);
      // The token may already have the pending PIN, which is stored nowhere else. Finish that change first.
      const settled = await resume(context, active, interrupted);
      if (pin === undefined && settled !== undefined) return settled;
      const [now] = await organization.credentials();
      return change(context, now!, await begin(context, now!, pin), false);
    }),
  );
}

interface ChangeContext {
  organization: Organization;
  requester: Requester;
  proof: OpenProof;
}

/** A pending credential, with its ownership mark from `resumePending`. */
interface PendingChange {
  credential: AllowedCredential;
  mark: string;
}

/**
 * Adopts a PIN that was set with the HSM's own tools. The token is not changed, so no pending row is needed. The PIN is
 * tried once, and an earlier pending change is kept until the PIN proves right.
 */
async function adoptTokenPin(
  { organization, requester, proof }: ChangeContext,
  active: AllowedCredential,
  interrupted: CredentialRow | undefined,
  pin: string | undefined,
): Promise<{ version: number }> {
  const version = Math.max(active.version, interrupted?.version ?? 0) + 1;
  const { credential } = await prepare(organization, proof, active, version, pin);
  const adopted = await organization.checkedTransaction(requester, async (queries) =>
    allowCredential(queries, credential, requester.identity),
  );
  const applied = await organization.withPin(requester, () =>
    apply(organization, proof, [active, credential], true, true),
  );
  return finish(organization, requester, active, { ...adopted, isFixed: active.isFixed }, applied);
}

/** @returns undefined if the token rejects the pending PIN and the change was dropped */
async function resume(
  context: ChangeContext,
  active: CredentialRow,
  credential: AllowedCredential,
): Promise<{ version: number } | undefined> {
  const { organization } = context;
  const mark = await organization.transaction((queries) => resumePending(queries, organization.name));
  try {
    return await change(context, active, { credential, mark: mark ?? '' }, true);
  } catch (error) {
    if (error instanceof CredentialError && error.code === 'PIN_CHANGE_REFUSED') return undefined;
    throw error;
  }
}

const auditedPin = ({ version, random }: CredentialRow): { version: number; pin: 'random' | 'chosen' } => ({
  version,
  pin: random ? 'random' : 'chosen',
});

const notInitialized = () =>
  conflict(
    'not_begun',
    'the signer has not been initialized for this organization',
    'Initialize it with POST /v1/bootstrap (kubectl quorum signer init).',
  );

async function begin(
  { organization, requester, proof }: ChangeContext,
  active: CredentialRow,
  pin: string | undefined,
): Promise<PendingChange> {
  const version = active.version + 1;
  const prepared = await prepare(organization, proof, active, version, pin);
  return organization.checkedTransaction(
    requester,
    async (queries, record) => {
      const credential = allowCredential(queries, prepared.credential, requester.identity);
      await putCredential(queries, organization.name, 'pending', credential);
      await record(organization.entry(requester, 'pin-begin', auditedPin(credential)));
      return { credential, mark: (await resumePending(queries, organization.name))! };
    },
    async (queries) => {
      await assertStillActive(organization, queries, active);
      await assertNoPendingChange(organization, queries);
    },
  );
}

/** Refuses to overwrite another request's pending credential, whose PIN may reach the token at any moment. */
async function assertNoPendingChange(organization: Organization, queries: Queries): Promise<void> {
  const [, pending] = await credentialRows(queries, organization.name);
  if (pending !== undefined) throw busy();
}

const busy = () =>
  conflict('pin_changed', 'another PIN change is in progress', 'Check the result of that change before you retry.');

async function assertStillActive(organization: Organization, queries: Queries, active: CredentialRow): Promise<void> {
  const [now] = await credentialRows(queries, organization.name);
  if (now?.version !== active.version) throw busy();
}

/** Errors of the HSM process that prove the token's PIN is unchanged. */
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

/** For a resumed change, only the token's rejection of the new PIN proves that it was not set earlier. */
const unchangedResumed: ReadonlySet<CredentialErrorCode> = new Set([
  'PIN_CHANGE_UNSUPPORTED',
  'PIN_CHANGE_REFUSED',
] satisfies CredentialErrorCode[]);

type Applied = CredentialResults['apply-pin'];

async function change(
  { organization, requester, proof }: ChangeContext,
  active: CredentialRow,
  { credential, mark }: PendingChange,
  resumed: boolean,
): Promise<{ version: number }> {
  const rows = [active, credential];
  const applied = await apply(organization, proof, rows, false).catch(async (error: unknown) => {
    const code = error instanceof CredentialError ? error.code : undefined;
    const mayBeChanged = resumed && (code === 'PIN_REFUSED' || code === 'PIN_MISMATCH');
    if (mayBeChanged) return apply(organization, proof, rows, true);
    // After any other error the token may have the new PIN. Both credentials then stay, and logins try both.
    const isUnchanged = code !== undefined && (resumed ? unchangedResumed : unchanged).has(code);
    if (isUnchanged) await organization.transaction((queries) => dropOwnPending(queries, organization.name, mark));
    if (code !== undefined && unchangedResumed.has(code) && credential.random)
      await markPinFixed(organization.store, organization.name, active.version);
    throw error;
  });
  return finish(organization, requester, active, credential, applied);
}

function prepare(organization: Organization, proof: OpenProof, active: CredentialRow, version: number, pin?: string) {
  return organization.requestHsm({ op: 'prepare-pin', proof, credentials: [active], version, pin });
}

async function apply(
  organization: Organization,
  proof: OpenProof,
  credentials: CredentialRow[],
  changedAtToken: boolean,
  userSupplied = false,
): Promise<Applied> {
  const sessions = await openSessions(organization.store, organization.name, organization.now());
  return organization.requestHsm({
    op: 'apply-pin',
    proof,
    credentials,
    sessions,
    changedAtToken,
    brought: userSupplied,
  });
}

/** Activates the new credential and stores the open sessions resealed with it. */
async function finish(
  organization: Organization,
  requester: Requester,
  active: CredentialRow,
  next: AllowedCredential,
  { sessions, archive }: Applied,
): Promise<{ version: number }> {
  const { version } = next;
  await organization.transaction(async (queries, record) => {
    await lockOrganization(queries, organization.name);
    await assertStillActive(organization, queries, active);
    await dropPending(queries, organization.name);
    await putCredential(queries, organization.name, 'active', { ...next, archive });
    for (const session of sessions) await updateSession(queries, session);
    await deleteOutdatedSessions(queries, organization.name, version);
    await record(organization.entry(requester, 'pin', auditedPin(next)));
  });
  return { version };
}
