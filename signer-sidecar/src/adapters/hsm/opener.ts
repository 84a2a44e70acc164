/** Decrypts credentials with a session secret or password, and logs in with them. Runs only in the HSM process. */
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

export interface VaultToken {
  readonly token: { label: string; serial: string };
  login(credential: LoginCredential, version: number, hold: Hold, archive?: Buffer): Promise<Buffer | undefined>;
  changePin(oldPin: Buffer, newPin: Buffer, version: number): Promise<Buffer | undefined>;
  pinLengths(): { min: number; max: number };
}

/** Secrets decrypted with a proof. They are wiped when the request completes. */
export interface OpenedCredentials {
  readonly user: UserRef;
  /** Empty when the proof is a user's session. */
  readonly organizationKey: Buffer;
  /** In the order in which to try them. */
  readonly credentials: { version: number; credential: Credential; archive?: string | undefined }[];
  /** The organization key rewrapped with the current iteration count, if the stored row had fewer. */
  readonly upgraded?: WrapRow | undefined;
}

export class CredentialOpener {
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

  /** Decrypts the credentials with `proof`, runs `work`, and wipes the secrets. */
  async with<T>(
    proof: OpenProof,
    rows: readonly CredentialRow[],
    work: (opened: OpenedCredentials) => Promise<T> | T,
  ): Promise<T> {
    const opened = proof.kind === 'session' ? this.#fromSession(proof, rows) : await this.#fromPassword(proof, rows);
    try {
      return await work(opened);
    } finally {
      wipe(opened.organizationKey);
      for (const { credential } of opened.credentials) wipeCredential(credential);
    }
  }

  #fromSession(
    { session, secret }: Extract<OpenProof, { kind: 'session' }>,
    rows: readonly CredentialRow[],
  ): OpenedCredentials {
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
  ): Promise<OpenedCredentials> {
    // Derive a key for unknown and disabled users too, so that timing does not reveal them.
    const salt = wrap === undefined ? standInSalt(user) : Buffer.from(wrap.salt, 'base64');
    const iterations = wrap?.iterations ?? this.#iterations;
    const derived = await this.#kdf.derive(password, salt, iterations);
    let organizationKey: Buffer;
    try {
      organizationKey = unwrapped(derived, user, wrap);
    } catch (error) {
      await this.#padIterations(password, salt, this.#iterations - iterations);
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

  /** Runs the iterations that an older row lacks, so that timing does not reveal a user who enrolled long ago. */
  async #padIterations(password: string, salt: Buffer, iterations: number): Promise<void> {
    if (iterations <= 0) return;
    // A full derivation queue must not hide the wrong password, which still counts.
    wipe(await this.#kdf.derive(password, salt, iterations).catch(() => undefined));
  }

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
   * Logs in with the first credential that the token accepts. A second credential exists only while the outcome of a
   * PIN change is unknown.
   */
  async login({ user, credentials }: OpenedCredentials, hold: Hold): Promise<number> {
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

/** Salt for a user without a wrapped key. Constant, so that repeated passwords behave as for an enrolled user. */
function standInSalt({ organization, issuer, subject }: UserRef): Buffer {
  return hash('sha256', JSON.stringify([organization, issuer, subject]), 'buffer').subarray(0, 16);
}

/** @throws CredentialError WRONG_PASSWORD for any failure */
function unwrapped(derived: Buffer, user: UserRef, wrap: WrapRow | undefined): Buffer {
  const fingerprint = wrongKeyFingerprint(derived);
  try {
    // A demoted administrator keeps their password. The reverse would let a write to the database promote a user.
    for (const role of new Set([user.role, 'administrator'] as const)) {
      try {
        if (wrap !== undefined) return open(derived, context.wrap({ ...user, role }, wrap), wrap.sealed);
      } catch {
        // Fall through to the same error as for an unknown user.
      }
    }
  } finally {
    wipe(derived);
  }
  throw new CredentialError('WRONG_PASSWORD', 'The password is wrong, or the user is not allowed to use this signer.', {
    fingerprint,
  });
}
