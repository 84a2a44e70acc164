/** Opens credentials: what a session or a password unlocks, and the token with it. In the HSM process only. */
import { hash } from 'node:crypto';
import { type Kdf, newSalt } from '../sealing/kdf.ts';
import {
  type Credential,
  context,
  open,
  openCredential,
  openSession,
  type SessionContent,
  seal,
  secretKey,
  wipe,
  wipeCredential,
  wrongKeyFingerprint,
} from '../sealing/sealing.ts';
import {
  CredentialError,
  type CredentialRow,
  type Hold,
  type OpenProof,
  type UserRef,
  type WrapRow,
} from '../sealing/types.ts';
import type { LoginCredential } from './login-types.ts';

/** The token as the vault uses it; see hsm/login.ts. */
export interface VaultToken {
  readonly token: { label: string; serial: string };
  login(credential: LoginCredential, version: number, hold: Hold, archive?: Buffer): Promise<void>;
  changePin(oldPin: Buffer, newPin: Buffer, version: number): Promise<Buffer | undefined>;
  pinLengths(): { min: number; max: number };
}

/** What a proof opened. Everything in it is wiped when the request is answered. */
export interface Opened {
  readonly user: UserRef;
  /** Empty when the proof is a user's session. */
  readonly organizationKey: Buffer;
  /** In the order in which they are to be tried. */
  readonly credentials: { version: number; credential: Credential; archive?: string | undefined }[];
  /** The password's key under today's count of iterations, when the row had fewer. */
  readonly upgraded?: WrapRow | undefined;
}

export class Opener {
  readonly #token: VaultToken;
  readonly #kdf: Kdf;
  readonly #now: () => number;
  readonly #iterations: number;

  constructor(token: VaultToken, kdf: Kdf, now: () => number, iterations: number) {
    this.#token = token;
    this.#kdf = kdf;
    this.#now = now;
    this.#iterations = iterations;
  }

  /** Opens what the proof opens, does the work, and wipes. */
  async with<T>(
    proof: OpenProof,
    rows: readonly CredentialRow[],
    work: (opened: Opened) => Promise<T> | T,
  ): Promise<T> {
    const opened = proof.kind === 'session' ? this.#fromSession(proof, rows) : await this.#fromPassword(proof, rows);
    try {
      return await work(opened);
    } finally {
      wipe(opened.organizationKey);
      for (const { credential } of opened.credentials) wipeCredential(credential);
    }
  }

  #fromSession({ session, secret }: Extract<OpenProof, { kind: 'session' }>, rows: readonly CredentialRow[]): Opened {
    if (session.expiresAt <= this.#now())
      throw new CredentialError('SESSION_INVALID', 'The session has expired or was closed.');
    const key = secretKey('session', secret);
    let content: SessionContent;
    try {
      content = openSession(key, context.session(session.user, session), session.sealed);
    } catch (error) {
      throw new CredentialError('SESSION_INVALID', 'The session secret is invalid.', { cause: error });
    } finally {
      wipe(key);
    }
    const { credentialVersion: version, user } = session;
    const archive = rows.find((row) => row.version === version)?.archive;
    const { credential, organizationKey } = content;
    return { user, organizationKey, credentials: [{ version, credential, archive }] };
  }

  async #fromPassword(
    { user, wrap, password }: Extract<OpenProof, { kind: 'password' }>,
    rows: readonly CredentialRow[],
  ): Promise<Opened> {
    // the same work for everybody: who is unknown or disabled does not show by time either
    const salt = wrap === undefined ? standInSalt(user) : Buffer.from(wrap.salt, 'base64');
    const iterations = wrap?.iterations ?? this.#iterations;
    const derived = await this.#kdf.derive(password, salt, iterations);
    let organizationKey: Buffer;
    try {
      organizationKey = unwrapped(derived, user, wrap);
    } catch (error) {
      await this.#spend(password, salt, this.#iterations - iterations);
      throw error;
    }
    const upgraded =
      wrap!.iterations >= this.#iterations
        ? undefined
        : await this.wrap(user, organizationKey, password, wrap!.keyVersion, wrap!.version + 1);
    const credentials = rows.map(({ version, keyVersion, sealed, archive }) => {
      const bound = context.credential(user.organization, keyVersion, version);
      return { version, credential: openCredential(organizationKey, bound, sealed), archive };
    });
    return { user, organizationKey, credentials, upgraded };
  }

  /** What a row of fewer iterations has cost less than today's, so that nobody shows by time to be enrolled since long. */
  async #spend(password: string, salt: Buffer, iterations: number): Promise<void> {
    if (iterations <= 0) return;
    // without room for it the password is as wrong, and counts as such
    wipe(await this.#kdf.derive(password, salt, iterations).catch(() => undefined));
  }

  /** The organization key under a key of the password, with a new salt. */
  async wrap(user: UserRef, key: Buffer, password: string, keyVersion: number, version: number): Promise<WrapRow> {
    const row = { keyVersion, version, iterations: this.#iterations, salt: newSalt() };
    const derived = await this.#kdf.derive(password, Buffer.from(row.salt, 'base64'), row.iterations);
    try {
      return { ...row, sealed: seal(derived, context.wrap(user, row), key) };
    } finally {
      wipe(derived);
    }
  }

  /**
   * Logs in with the first credential that the token takes: the second is there only while a change of the PIN was begun of
   * which nobody knows whether it reached the token.
   */
  async login({ user, credentials }: Opened, hold: Hold): Promise<number> {
    let refused: unknown;
    for (const { version, credential, archive } of credentials) {
      const { organization } = user;
      const packed =
        archive === undefined
          ? undefined
          : open(credential.archiveKey, context.archive(organization, version), archive);
      try {
        await this.#token.login(credential, version, hold, packed);
        return version;
      } catch (error) {
        const other = error instanceof CredentialError && ['PIN_REFUSED', 'PIN_MISMATCH'].includes(error.code);
        if (!other) throw error;
        refused ??= error;
      }
    }
    throw refused ?? new CredentialError('TAMPERED', 'There is no credential to log in with.');
  }
}

/** For a user without a wrapped key. It is constant, so that their repeated passwords are treated like an enrolled user's. */
function standInSalt({ organization, issuer, subject }: UserRef): Buffer {
  return hash('sha256', JSON.stringify([organization, issuer, subject]), 'buffer').subarray(0, 16);
}

/** @throws CredentialError WRONG_PASSWORD, whatever the reason */
function unwrapped(derived: Buffer, user: UserRef, wrap: WrapRow | undefined): Buffer {
  const fingerprint = wrongKeyFingerprint(derived);
  try {
    if (wrap !== undefined) return open(derived, context.wrap(user, wrap), wrap.sealed);
  } catch {
    // the same answer as for a user who is not there
  } finally {
    wipe(derived);
  }
  throw new CredentialError('WRONG_PASSWORD', 'The password is wrong, or the user is not allowed to use this signer.', {
    fingerprint,
  });
}
