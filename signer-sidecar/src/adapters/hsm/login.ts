import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { type Session, TokenFlag } from 'graphene-pk11';
import { CredentialError, type Hold } from '../sealing/types.ts';
import { drained } from './drained.ts';
import { fromPkcs11, HsmError } from './errors.ts';
import { type KeyAccess, type KeyName, keyAccess } from './key-access.ts';
import { type ConfiguredKey, listKeyIds, readKey } from './keys.ts';
import { changeFailed, locked, notTried } from './login-failures.ts';
import type { LoginCredential, LoginEvents } from './login-types.ts';
import { closeQuietly, describeToken, login, openSession } from './module.ts';
import { pinFingerprint } from './pin.ts';
import { type PoolEvents, SigningPool } from './pool.ts';
import { unwrap } from './sealing-key.ts';
import { packDirectory } from './tar.ts';
import { TokenSlot } from './token-slot.ts';
import type { HsmOptions } from './types.ts';
import type { LoginStep } from './wire.ts';

const HOLD_CHECK_MS = 2_000;
/** Delay before retrying a token that reports a locked PIN, in case it has been unlocked. */
const LOCKED_MS = 60_000;
/** Reading a key blocks signing, so the periodic check pauses after each key for this many times as long as the key took. */
const KEY_CHECK_PAUSE = 4;
const WRONG_PIN_SEEN: number = TokenFlag.USER_PIN_COUNT_LOW | TokenFlag.USER_PIN_FINAL_TRY;

/**
 * This process's single login to its token, which lasts while any hold is active. While logged in, a PIN is compared
 * with the one that logged in. The token cannot verify it, because it reports "already logged in" for any PIN.
 */
export class TokenLogin {
  readonly #options: HsmOptions;
  readonly #events: LoginEvents;
  readonly #macKey = randomBytes(32);
  readonly #holds = new Map<string, number>();
  readonly #configured: readonly ConfiguredKey[] | undefined;
  readonly #token: TokenSlot;
  #session: Session | undefined;
  #pool: SigningPool | undefined;
  /** MAC of the PIN that logged in. The PIN itself is not kept. */
  #mac: Buffer | undefined;
  /** MAC of the last login's PIN, kept after a logout. */
  #lastMac: Buffer | undefined;
  #version = 0;
  /** Credential version of the unpacked SoftHSM archive, or 0 for the mounted archive. */
  #unpacked: number | undefined = 0;
  /** SoftHSM only: the PIN was changed in the unpacked token, and the new archive is not yet known to be stored. */
  #unstored = false;
  #lockedUntil = 0;
  #stepping = false;
  #warnedOfLimit = false;
  readonly #unwrapping = new Set<Promise<Buffer>>();
  #lock: Promise<unknown> = Promise.resolve();

  /** @param configured the keys to use, or undefined for all secp256k1 keys on the token */
  constructor(options: HsmOptions, configured: readonly ConfiguredKey[] | undefined, events: LoginEvents) {
    this.#options = options;
    this.#configured = configured;
    this.#token = new TokenSlot(options);
    this.#events = events;
    setInterval(() => this.#checkHolds(), HOLD_CHECK_MS).unref();
  }

  /** Undefined while logged out. */
  get pool(): SigningPool | undefined {
    return this.#pool;
  }

  get token(): { label: string; serial: string } {
    return this.#token.token;
  }

  /** Finds the token without logging in. */
  present(): Promise<void> {
    return this.#token.open();
  }

  /** Rereads the keys while signing continues. Returns undefined if logged out meanwhile. */
  async keys(): Promise<HsmKey[] | undefined> {
    const [pool, session] = [this.#pool, this.#session];
    if (pool === undefined || session === undefined) return undefined;
    const keys: HsmKey[] = [];
    try {
      for (const configuredKey of this.#keysToRead(session)) {
        const startedAt = performance.now();
        const key = readKey(session, configuredKey);
        if (key !== undefined) keys.push(key);
        await delay(KEY_CHECK_PAUSE * (performance.now() - startedAt));
        if (this.#pool !== pool) return undefined;
      }
    } catch (error) {
      // Devices close idle sessions, so open another for the next check. If the login is lost too, signing will fail.
      if (fromPkcs11(error, 'reading keys').code === 'SESSION_LOST') {
        this.#session = this.#openSession();
        closeQuietly(session); // only now, because closing the last session logs out
      }
      throw error;
    }
    return keys;
  }

  #keysToRead(session: Session): readonly ConfiguredKey[] {
    return this.#configured?.toSorted((a, b) => (a.id < b.id ? -1 : 1)) ?? listKeyIds(session).map((id) => ({ id }));
  }

  checkPresent(): void {
    this.#token.checkPresent();
  }

  /**
   * Logs in, or verifies that the current login used this PIN.
   * @param version credential version. If two PINs differ, the higher version wins.
   * @param archive SoftHSM only: the token archive for this PIN, or undefined for the mounted archive
   * @returns SoftHSM only: the archive to store with a PIN that a user has supplied, unless the mounted one has that PIN
   * @throws CredentialError for a wrong PIN, HsmError if the token is unusable
   */
  login(credential: LoginCredential, version: number, hold: Hold, archive?: Buffer): Promise<Buffer | undefined> {
    return this.#exclusive(async () => {
      await this.#login(credential, version, archive);
      this.#holds.set(hold.id, hold.until);
      return credential.brought ? this.#packRotated() : undefined;
    });
  }

  async #packRotated(): Promise<Buffer | undefined> {
    const { softhsm } = this.#options;
    return softhsm && this.#unpacked ? packDirectory(join(softhsm.directory, 'tokens')) : undefined;
  }

  async #login(credential: LoginCredential, version: number, archive: Buffer | undefined): Promise<void> {
    const { tokenLabel, tokenSerial, earlierSerials = [] } = this.#options;
    if (credential.tokenLabel !== tokenLabel || ![tokenSerial, ...earlierSerials].includes(credential.tokenSerial)) {
      const sealedFor = describeToken({ label: credential.tokenLabel, serial: credential.tokenSerial });
      const message = `The credential is for token ${sealedFor}, not for ${describeToken(this.token)}.`;
      throw new CredentialError('TOKEN_MISMATCH', message);
    }
    const mac = this.#macOf(credential.pin);
    if (this.#mac !== undefined) {
      const same = timingSafeEqual(mac, this.#mac);
      if (same && archive !== undefined) this.#unstored = false;
      if (same && !this.#unstored) {
        this.#version = Math.max(this.#version, version);
        return;
      }
      // Abandon a PIN change that was not stored. Otherwise the new PIN would take effect, and the only token with that
      // PIN would be lost with this process.
      if (!this.#unstored && version <= this.#version) {
        throw new CredentialError('PIN_MISMATCH', "The PIN differs from the one used for the token's current login.");
      }
      await this.#logout('the PIN was changed');
    }
    if (performance.now() < this.#lockedUntil) throw locked();
    await this.#prepare(mac, archive === undefined ? 0 : version, archive);
    this.#session = await this.#tryPin(credential);
    this.#lastMac = mac;
    await this.#startSigning(this.#session);
    this.#mac = mac;
    this.#version = version;
  }

  /**
   * Unpacks the SoftHSM token of this credential version. On a device, a different PIN may belong to another HSM user,
   * which requires a module reset.
   */
  async #prepare(mac: Buffer, version: number, archive: Buffer | undefined): Promise<void> {
    this.#step('preparing the login');
    try {
      if (this.#options.softhsm === undefined) {
        if (this.#lastMac?.equals(mac) === false) await this.#token.reset();
      } else if (version !== this.#unpacked || this.#unstored) {
        await this.#token.open(archive);
        this.#unpacked = version;
        this.#unstored = false;
      }
    } catch (error) {
      throw this.#broken(error, 'preparing the login');
    }
  }

  async #startSigning(session: Session): Promise<void> {
    const { sessions, softhsm } = this.#options;
    const keys: HsmKey[] = [];
    try {
      this.#step('reading a key');
      for (const configuredKey of this.#keysToRead(session)) {
        this.#step('reading a key');
        const key = readKey(session, configuredKey);
        if (key !== undefined) keys.push(key);
        else
          this.#events.log(
            'warn',
            `the token does not have exactly one secp256k1 key pair with id ${configuredKey.id}`,
          );
        await nextTurn();
      }
    } catch (error) {
      throw this.#broken(error, 'starting');
    }
    this.#pool = new SigningPool(this.#token.slot, keys, sessions, this.#poolEvents, softhsm !== undefined);
    this.#events.ready(keys);
  }

  readonly #poolEvents: PoolEvents = {
    broken: (error) => this.#events.broken(error),
    limited: (limit, { message }) => {
      if (this.#warnedOfLimit) return;
      this.#warnedOfLimit = true;
      this.#events.log('warn', `${message}; signing continues on ${limit} sessions. Lower spec.module.sessions.`);
    },
  };

  async #tryPin({ pin, brought = false }: LoginCredential): Promise<Session> {
    const { label, serial } = this.token;
    const { slot } = this.#token;
    // Each SoftHSM archive has its own PIN, so a refusal by one says nothing about another.
    const archive = this.#unpacked ? ` archive ${this.#unpacked}` : '';
    const fingerprint = pinFingerprint(`${serial || `labelled ${label}`}${archive}`, pin);
    const may = await this.#events.mayTry(fingerprint, brought);
    if (may === 'no' || may === 'unknown' || may === 'unanswered') throw notTried(may);
    // The PIN may have been changed on the token, and another gateway may have tried it. Not all tokens set these
    // flags.
    if (may !== 'yes' && (slot.getToken().flags & WRONG_PIN_SEEN) !== 0) throw notTried(may);
    this.#events.log('info', `logging in to token ${describeToken(this.token)}`);
    try {
      const session = login(slot, pin.toString('utf8'), undefined, () => this.#step('C_Login'));
      this.#events.tried(fingerprint, false);
      return session;
    } catch (thrown) {
      const error = fromPkcs11(thrown, 'C_Login');
      this.#events.tried(fingerprint, error.code === 'PIN_INCORRECT');
      throw this.#loginFailed(error);
    }
  }

  #loginFailed(error: HsmError): Error {
    if (error.code === 'PIN_LOCKED') {
      this.#lockedUntil = performance.now() + LOCKED_MS;
      return locked(error);
    }
    if (error.code !== 'PIN_INCORRECT') {
      // The token neither accepted nor refused the PIN. A new process will search for the token again.
      this.#events.broken(error);
      return error;
    }
    return new CredentialError('PIN_REFUSED', error.message, { cause: error });
  }

  /** Keeps the current login, if there is one. */
  hold({ id, until }: Hold): void {
    if (this.#mac !== undefined) this.#holds.set(id, until);
  }

  /** Releases a hold. Releasing the last one logs out. */
  release(id: string): void {
    if (this.#holds.delete(id)) this.#checkHolds();
  }

  forget(): void {
    this.#exclusive(async () => {
      this.#holds.clear();
      // Another database can have another archive of the same version.
      if (this.#unpacked !== 0) this.#unpacked = undefined;
      await this.#logout('the database was replaced');
    }).catch(() => undefined); // `broken` has reported the error, and the process exits
  }

  #checkHolds(): void {
    const now = Date.now();
    for (const [id, until] of this.#holds) if (until <= now) this.#holds.delete(id);
    if (this.#holds.size > 0 || this.#mac === undefined) return;
    this.#exclusive(async () => {
      if (this.#holds.size === 0) await this.#logout('the last session was closed');
    }).catch(() => undefined); // `broken` has reported the error, and the process exits
  }

  async #logout(why: string): Promise<void> {
    const pool = this.#pool;
    if (this.#mac === undefined || pool === undefined) return;
    this.#mac = undefined;
    this.#pool = undefined;
    this.#events.idle(why);
    this.#events.log('info', `logging out of token ${this.#options.tokenLabel}: ${why}`);
    try {
      await drained(pool);
      this.#step('C_Logout');
      this.#session?.logout();
      this.#token.slot.closeAll();
    } catch (error) {
      throw this.#broken(error, 'C_Logout');
    }
    this.#session = undefined;
  }

  /**
   * Changes the PIN. The current login must have used the old PIN.
   * @returns SoftHSM only: an archive of the changed token
   * @throws CredentialError PIN_CHANGE_UNSUPPORTED or PIN_CHANGE_REFUSED, in which case the old PIN remains valid
   */
  async changePin(oldPin: Buffer, newPin: Buffer, version: number): Promise<Buffer | undefined> {
    return this.#exclusive(async () => {
      if (this.#mac === undefined || !timingSafeEqual(this.#mac, this.#macOf(oldPin))) {
        throw new CredentialError(
          'PIN_MISMATCH',
          "The PIN to be changed is not the one used for the token's current login.",
        );
      }
      this.#step('C_SetPIN');
      const session = this.#openSession();
      try {
        this.#events.log('info', `changing the PIN of token ${this.#options.tokenLabel}`);
        session.setPin(oldPin.toString('utf8'), newPin.toString('utf8'));
      } catch (error) {
        throw changeFailed(error);
      } finally {
        session.close();
      }
      this.#mac = this.#macOf(newPin);
      this.#lastMac = this.#mac;
      this.#version = version;
      if (this.#options.softhsm === undefined) return undefined;
      this.#unpacked = version;
      this.#unstored = true;
      return this.#packRotated();
    });
  }

  /** Throws HsmError NOT_OPENED if the token gives no specific reason for a failure. */
  unwrap(wrapped: Buffer): Promise<Buffer> {
    const opening = this.#unwrap(wrapped);
    this.#unwrapping.add(opening);
    return opening.finally(() => this.#unwrapping.delete(opening));
  }

  async #unwrap(wrapped: Buffer): Promise<Buffer> {
    const session = this.#openSession();
    try {
      return await unwrap(session, wrapped);
    } catch (error) {
      if (error instanceof HsmError && error.code !== 'HSM_FAILURE') throw error;
      // Modules return the same generic errors for a foreign ciphertext as for their own failures.
      throw new HsmError('NOT_OPENED', (error as Error).message, { cause: error, retryable: true });
    } finally {
      session.close();
    }
  }

  /** Uses its own session, because a refusal may leave an operation active. */
  keyAccess(key: KeyName, digest: Buffer | undefined): KeyAccess {
    const session = this.#openSession();
    try {
      return keyAccess(session, key, digest);
    } finally {
      session.close();
    }
  }

  /** In bytes. */
  pinLengths(): { min: number; max: number } {
    const { minPinLen, maxPinLen } = this.#token.slot.getToken();
    return { min: minPinLen, max: maxPinLen };
  }

  async stop(): Promise<void> {
    const pool = this.#pool;
    this.#pool = undefined;
    await pool?.drain();
    // Finalizing during a decryption crashes the process, as it does during a signature.
    await Promise.allSettled(this.#unwrapping);
    this.#token.close();
  }

  /** Opens a session outside the pool. If the device has none left, closes an idle pool session first. */
  #openSession(): Session {
    if (this.#pool === undefined) throw new HsmError('HSM_UNAVAILABLE', 'The HSM process is starting or logged out.');
    try {
      return openSession(this.#token.slot);
    } catch (error) {
      if (!this.#pool.closeIdleSession()) throw error;
      return openSession(this.#token.slot);
    }
  }

  #broken(thrown: unknown, step: string): HsmError {
    const error = fromPkcs11(thrown, step);
    this.#events.broken(error);
    return error;
  }

  #step(step: LoginStep | undefined): void {
    if (step !== undefined || this.#stepping) this.#events.step(step);
    this.#stepping = step !== undefined;
  }

  #macOf(pin: Buffer): Buffer {
    return createHmac('sha256', this.#macKey).update(pin).digest();
  }

  /** Serializes logins, logouts and PIN changes. */
  #exclusive<T>(work: () => Promise<T>): Promise<T> {
    const run = this.#lock.then(work).finally(() => this.#step(undefined));
    this.#lock = run.catch(() => undefined);
    return run;
  }
}
