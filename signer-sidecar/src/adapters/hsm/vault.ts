/** Handles passwords, sessions and sealed rows in the HSM process. Sealed PINs are decrypted only here. */
import { randomBytes } from 'node:crypto';
import { ITERATIONS, type Kdf } from '../sealing/kdf.ts';
import {
  type Credential,
  context,
  KEY_BYTES,
  openCredential,
  openFields,
  randomSecret,
  seal,
  sealCredential,
  sealFields,
  sealSession,
  secretKey,
  wipe,
  wipeCredential,
} from '../sealing/sealing.ts';
import {
  CredentialError,
  type CredentialOp,
  type CredentialRequest,
  type CredentialResults,
  type Hold,
  type InvitationRow,
  type OpenProof,
  type SessionRow,
  type UserRef,
} from '../sealing/types.ts';
import { CredentialOpener, type OpenedCredentials, type VaultToken } from './opener.ts';

/** Duration of the login for an operation without a user session, such as a bootstrap or PIN change. */
const WORK_HOLD_MS = 5_000;

type Request<Op extends CredentialOp> = CredentialRequest<Op>;

export class Vault {
  readonly #token: VaultToken;
  readonly #opener: CredentialOpener;
  readonly #now: () => number;

  /** @param options.iterations PBKDF2 iterations for newly wrapped keys. Tests lower it for speed. */
  constructor(token: VaultToken, kdf: Kdf, options: { now?: () => number; iterations?: number } = {}) {
    this.#token = token;
    this.#now = options.now ?? Date.now;
    this.#opener = new CredentialOpener(token, kdf, this.#now, options.iterations ?? ITERATIONS);
  }

  /** @throws CredentialError, HsmError */
  async handle<Op extends CredentialOp>(request: Request<Op>): Promise<CredentialResults[Op]> {
    const handlers: { [O in CredentialOp]: (request: Request<O>) => Promise<CredentialResults[O]> } = {
      open: (input) => this.#open(input),
      'create-session': (input) => this.#createSession(input),
      bootstrap: (input) => this.#bootstrap(input),
      'verify-administrator': ({ proof }) =>
        this.#opener.with(proof, [], (opened) => ({ keyVersion: requireAdministrator(opened, proof) })),
      'verify-user': ({ proof }) => this.#opener.with(proof, [], () => ({})),
      'verify-pin': (input) => this.#verifyPin(input),
      invite: (input) => this.#invite(input),
      redeem: (input) => this.#redeem(input),
      'change-password': (input) => this.#changePassword(input),
      'prepare-pin': (input) => this.#preparePin(input),
      'apply-pin': (input) => this.#applyPin(input),
    };
    return handlers[request.op as Op](request);
  }

  #open({ proof, credentials, hold }: Request<'open'>): Promise<CredentialResults['open']> {
    return this.#opener.with(proof, credentials, async (opened) => {
      const version = await this.#opener.login(opened, hold);
      return { version, upgraded: opened.upgraded };
    });
  }

  #createSession({
    proof,
    credentials,
    session,
  }: Request<'create-session'>): Promise<CredentialResults['create-session']> {
    return this.#opener.with(proof, credentials, async (opened) => {
      const version = await this.#opener.login(opened, { id: session.id, until: session.expiresAt });
      const { credential } = opened.credentials.find((each) => each.version === version)!;
      const secret = randomSecret();
      const key = secretKey('session', secret);
      const { keyVersion } = credentials.find((row) => row.version === version)!;
      const row = { ...session, user: opened.user, keyVersion, credentialVersion: version };
      const resealing = sealFields(opened.organizationKey, context.resealing(row.user, row), [key]);
      const sealed = sealedSession(key, row, credential, opened.organizationKey);
      wipe(key);
      return { version, secret, session: { ...row, sealed, resealing }, upgraded: opened.upgraded };
    });
  }

  async #bootstrap({
    user,
    pin,
    password,
    keyVersion,
    version,
    brought,
  }: Request<'bootstrap'>): Promise<CredentialResults['bootstrap']> {
    const { label, serial } = this.#token.token;
    const credential: Credential = {
      pin: Buffer.from(pin),
      tokenLabel: label,
      tokenSerial: serial,
      archiveKey: randomBytes(KEY_BYTES),
    };
    const organizationKey = randomBytes(KEY_BYTES);
    try {
      // Verify the PIN before sealing it.
      const packed = await this.#token.login({ ...credential, brought }, version, this.#workHold('bootstrap'));
      const archive = packed && seal(credential.archiveKey, context.archive(user.organization, version), packed);
      const bound = context.credential(user.organization, keyVersion, version);
      const sealed = sealCredential(organizationKey, bound, credential);
      const wrap = await this.#opener.wrap(user, organizationKey, password, keyVersion, 1);
      return { credential: { version, keyVersion, sealed, archive }, wrap };
    } finally {
      wipe(organizationKey);
      wipeCredential(credential);
    }
  }

  async #verifyPin(request: Request<'verify-pin'>): Promise<CredentialResults['verify-pin']> {
    const { label: tokenLabel, serial: tokenSerial } = this.#token.token;
    const pin = Buffer.from(request.pin);
    const credential = { pin, tokenLabel, tokenSerial, brought: true };
    await this.#token.login(credential, 0, this.#workHold('verify-pin')).finally(() => wipe(pin));
    return {};
  }

  #invite({ proof, invitee, expiresAt }: Request<'invite'>): Promise<CredentialResults['invite']> {
    return this.#opener.with(proof, [], (opened) => {
      const keyVersion = requireAdministrator(opened, proof);
      const code = randomSecret();
      const key = secretKey('invitation', code);
      const sealed = sealFields(key, context.invitation(invitee, keyVersion, expiresAt), [opened.organizationKey]);
      wipe(key);
      return { code, invitation: { keyVersion, expiresAt, sealed } };
    });
  }

  async #redeem({ user, invitation, code, password }: Request<'redeem'>): Promise<CredentialResults['redeem']> {
    const organizationKey = this.#invited(user, invitation, code);
    try {
      return { wrap: await this.#opener.wrap(user, organizationKey, password, invitation.keyVersion, 1) };
    } finally {
      wipe(organizationKey);
    }
  }

  #invited(user: UserRef, { keyVersion, expiresAt, sealed }: InvitationRow, code: string): Buffer {
    if (expiresAt <= this.#now()) throw new CredentialError('INVITATION_INVALID', 'The invitation has expired.');
    const key = secretKey('invitation', code);
    try {
      return openFields(key, context.invitation(user, keyVersion, expiresAt), sealed, 1)[0]!;
    } catch (error) {
      throw new CredentialError('INVITATION_INVALID', 'The invitation was issued to another user.', { cause: error });
    } finally {
      wipe(key);
    }
  }

  async #changePassword({
    proof,
    newPassword,
  }: Request<'change-password'>): Promise<CredentialResults['change-password']> {
    if (proof.kind !== 'password') throw new CredentialError('WRONG_PASSWORD', 'The current password is required.');
    return this.#opener.with(proof, [], async ({ user, organizationKey }) => {
      const { keyVersion, version } = proof.wrap!;
      return { wrap: await this.#opener.wrap(user, organizationKey, newPassword, keyVersion, version + 1) };
    });
  }

  #preparePin({ proof, credentials, version, pin }: Request<'prepare-pin'>): Promise<CredentialResults['prepare-pin']> {
    return this.#opener.with(proof, credentials, (opened) => {
      const keyVersion = requireAdministrator(opened, proof);
      const [row] = credentials;
      const { organization } = opened.user;
      const current = openCredential(
        opened.organizationKey,
        context.credential(organization, row!.keyVersion, row!.version),
        row!.sealed,
      );
      const next: Credential = {
        ...current,
        pin: pin === undefined ? newPin(current.pin, this.#token.pinLengths()) : Buffer.from(pin),
        archiveKey: randomBytes(KEY_BYTES),
      };
      try {
        const bound = context.credential(organization, keyVersion, version);
        const sealed = sealCredential(opened.organizationKey, bound, next);
        return { credential: { version, keyVersion, sealed, random: pin === undefined || undefined } };
      } finally {
        wipeCredential(current);
        wipeCredential(next);
      }
    });
  }

  #applyPin(request: Request<'apply-pin'>): Promise<CredentialResults['apply-pin']> {
    const { proof, credentials, sessions } = request;
    return this.#opener.with(proof, [], async (opened) => {
      requireAdministrator(opened, proof);
      const { organizationKey: key, user } = opened;
      const [current, next] = credentials.map(({ version, keyVersion, sealed, archive }) => {
        const bound = context.credential(user.organization, keyVersion, version);
        return { version, archive, credential: openCredential(key, bound, sealed) };
      });
      if (current === undefined || next === undefined)
        throw new CredentialError('TAMPERED', 'A credential is missing.');
      try {
        // Do everything that can fail before changing the token's PIN.
        const after = sessions.flatMap((session) => resealed(session, key, next.version, next.credential));
        const packed = await this.#change({ ...opened, credentials: [current] }, next, request);
        const archive =
          packed && seal(next.credential.archiveKey, context.archive(user.organization, next.version), packed);
        return {
          version: next.version,
          archive,
          sessions: after,
        };
      } finally {
        wipeCredential(current.credential);
        wipeCredential(next.credential);
      }
    });
  }

  async #change(
    opened: OpenedCredentials,
    { version, credential }: { version: number; credential: Credential },
    { changedAtToken, brought }: Pick<Request<'apply-pin'>, 'changedAtToken' | 'brought'>,
  ): Promise<Buffer | undefined> {
    const hold = this.#workHold('pin');
    if (!changedAtToken) {
      await this.#opener.login(opened, hold);
      return this.#token.changePin(opened.credentials[0]!.credential.pin, credential.pin, version);
    }
    // The user may supply the current PIN, which only the stored SoftHSM archive accepts.
    if (brought && opened.credentials[0]!.archive) await this.#opener.login(opened, hold).catch(() => undefined);
    try {
      return await this.#token.login({ ...credential, brought }, version, hold);
    } catch (error) {
      // Log in again with the current PIN, so that other sessions continue.
      await this.#opener.login(opened, hold).catch(() => undefined);
      throw error;
    }
  }

  #workHold(id: string): Hold {
    return { id: `work/${id}`, until: this.#now() + WORK_HOLD_MS };
  }
}

/** Returns the organization key's version. Throws CredentialError if the proof is not an administrator's. */
function requireAdministrator({ user, organizationKey }: OpenedCredentials, proof: OpenProof): number {
  if (user.role !== 'administrator' || organizationKey.length !== KEY_BYTES) {
    throw new CredentialError('NOT_ADMINISTRATOR', "This operation requires an administrator's session.");
  }
  return proof.kind === 'session' ? proof.session.keyVersion : proof.wrap!.keyVersion;
}

type OpenSession = Omit<SessionRow, 'sealed' | 'resealing'>;

function sealedSession(key: Buffer, row: OpenSession, credential: Credential, organizationKey: Buffer): string {
  const kept = row.user.role === 'administrator' ? organizationKey : Buffer.alloc(0);
  return sealSession(key, context.session(row.user, row), { credential, organizationKey: kept });
}

/**
 * Reseals a session with another credential. The session's secret is unchanged and not needed. A tampered row is
 * skipped, since it could not be opened anyway.
 */
function resealed(session: SessionRow, organizationKey: Buffer, version: number, credential: Credential): SessionRow[] {
  let key: Buffer | undefined;
  try {
    [key] = openFields(organizationKey, context.resealing(session.user, session), session.resealing, 1);
    const row = { ...session, credentialVersion: version };
    return [{ ...row, sealed: sealedSession(key!, row, credential, organizationKey) }];
  } catch {
    return [];
  } finally {
    wipe(key);
  }
}

/** Generates a random PIN of the token's maximum length, up to 32 characters. Keeps the user of `user:password`. */
function newPin(old: Buffer, { max }: { min: number; max: number }): Buffer {
  const colon = old.indexOf(':');
  const user = colon === -1 ? Buffer.alloc(0) : old.subarray(0, colon + 1);
  const room = Math.min(32, max > 0 ? max - user.length : 32);
  return Buffer.concat([user, Buffer.from(randomSecret().replaceAll(/[-_]/g, '').slice(0, room))]);
}
