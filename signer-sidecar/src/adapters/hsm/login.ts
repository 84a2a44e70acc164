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

const HOLD_CHECK_MS = 500;
/** A token that says its PIN is locked is not asked again so long: perhaps somebody unlocks it. */
const LOCKED_MS = 60_000;
/** Reading a key blocks signing, so the periodic check pauses after each key for this many times as long as the key took. */
const KEY_CHECK_PAUSE = 4;
const WRONG_PIN_SEEN: number = TokenFlag.USER_PIN_COUNT_LOW | TokenFlag.USER_PIN_FINAL_TRY;

/**
 * The one login of this process at its token. It lasts as long as somebody holds it. "Already logged in" is never taken for
 * "the PIN is right": a PIN is compared with the one that logged in, and the token is not asked.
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
  /** Of the PIN that logged in; the PIN itself is not kept. */
  #mac: Buffer | undefined;
  /** The same for the last login; it outlasts a logout. */
  #lastMac: Buffer | undefined;
  #version = 0;
  /** Which packed token is unpacked: that of this credential version, 0 for the one that was mounted. */
  #unpacked = 0;
  /** SoftHSM: the PIN was changed in the token that is unpacked here, and nobody has shown yet that this token was stored. */
  #unstored = false;
  #lockedUntil = 0;
  #stepping = false;
  #warnedOfLimit = false;
  /** Keys that are being opened, on sessions of their own. */
  readonly #unwrapping = new Set<Promise<Buffer>>();
  #lock: Promise<unknown> = Promise.resolve();

  /** @param configured undefined: all secp256k1 keys of the token */
  constructor(options: HsmOptions, configured: readonly ConfiguredKey[] | undefined, events: LoginEvents) {
    this.#options = options;
    this.#configured = configured;
    this.#token = new TokenSlot(options);
    this.#events = events;
    setInterval(() => this.#checkHolds(), HOLD_CHECK_MS).unref();
  }

  /** Undefined while nobody is logged in. */
  get pool(): SigningPool | undefined {
    return this.#pool;
  }

  get token(): { label: string; serial: string } {
    return this.#token.token;
  }

  /** Finds the token, without any PIN. @throws HsmError */
  present(): Promise<void> {
    return this.#token.open();
  }

  /** The keys as the token has them now; undefined when nobody is logged in, or not to the end. Signatures go on meanwhile. @throws HsmError */
  async keys(): Promise<HsmKey[] | undefined> {
    const [pool, session] = [this.#pool, this.#session];
    if (pool === undefined || session === undefined) return undefined;
    const keys: HsmKey[] = [];
    try {
      for (const wanted of this.#wanted(session)) {
        const began = performance.now();
        const key = readKey(session, wanted);
        if (key !== undefined) keys.push(key);
        await delay(KEY_CHECK_PAUSE * (performance.now() - began));
        if (this.#pool !== pool) return undefined;
      }
    } catch (error) {
      // devices end sessions that are quiet for long. Another one for the next look: until then signatures show whether the login is lost, too
      if (fromPkcs11(error, 'reading keys').code === 'SESSION_LOST') {
        this.#session = this.#openSession();
        closeQuietly(session); // afterwards: closing the last session logs out
      }
      throw error;
    }
    return keys;
  }

  /** Sorted by id. */
  #wanted(session: Session): readonly ConfiguredKey[] {
    return this.#configured?.toSorted((a, b) => (a.id < b.id ? -1 : 1)) ?? listKeyIds(session).map((id) => ({ id }));
  }

  /** Whether the token is still there. @throws HsmError */
  look(): void {
    this.#token.look();
  }

  /**
   * Logs in, or, when that has been done, makes sure that it was with this PIN.
   * @param version of two different PINs the one with the higher version counts
   * @param archive SoftHSM: the packed token that belongs to this PIN; undefined: the mounted one
   * @throws CredentialError when the PIN is not the one; HsmError when the token cannot be used
   */
  async login(credential: LoginCredential, version: number, hold: Hold, archive?: Buffer): Promise<void> {
    await this.#exclusive(async () => {
      await this.#login(credential, version, archive);
      this.#holds.set(hold.id, hold.until);
    });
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
      // one that was not stored is given up: its PIN would come into force, and the only token with it would end with this process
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

  /** Unpacks the SoftHSM token of this credential version. On a device, another PIN may be another user's. */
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
      for (const wanted of this.#wanted(session)) {
        this.#step('reading a key');
        const key = readKey(session, wanted);
        if (key !== undefined) keys.push(key);
        else this.#events.log('warn', `the token does not have exactly one secp256k1 key pair with id ${wanted.id}`);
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
    const fingerprint = pinFingerprint(serial || `labelled ${label}`, pin);
    const may = await this.#events.mayTry(fingerprint, brought);
    if (may === 'no' || may === 'unknown' || may === 'unanswered') throw notTried(may);
    // perhaps the PIN was changed at the token, and another sidecar has found out; some tokens never tell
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
      // a token that neither takes nor refuses a PIN: a fresh process looks for it again
      this.#events.broken(error);
      return error;
    }
    return new CredentialError('PIN_REFUSED', error.message, { cause: error });
  }

  /** Ends a hold; the last one logs out. */
  release(id: string): void {
    if (this.#holds.delete(id)) this.#checkHolds();
  }

  #checkHolds(): void {
    const now = Date.now();
    for (const [id, until] of this.#holds) if (until <= now) this.#holds.delete(id);
    if (this.#holds.size > 0 || this.#mac === undefined) return;
    this.#exclusive(async () => {
      if (this.#holds.size === 0) await this.#logout('the last session was closed');
    }).catch(() => undefined); // the process ends: `broken` has said why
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
   * Changes the PIN of the token that is logged in with the old one.
   * @returns SoftHSM: the token as it is now, packed
   * @throws CredentialError PIN_CHANGE_UNSUPPORTED, PIN_CHANGE_REFUSED: the old PIN is still the one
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
      const { softhsm } = this.#options;
      if (softhsm === undefined) return undefined;
      this.#unpacked = version;
      this.#unstored = true;
      return packDirectory(join(softhsm.directory, 'tokens'));
    });
  }

  /**
   * Opens what was wrapped for the token.
   * @throws HsmError NOT_OPENED when the token does not say why it did not open it
   */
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
      // modules say the most general things to a ciphertext that is not theirs, and the same when they fail themselves
      throw new HsmError('NOT_OPENED', (error as Error).message, { cause: error, retryable: true });
    } finally {
      session.close();
    }
  }

  /** Uses a session of its own, because a refusal may leave an operation active. @throws HsmError */
  keyAccess(key: KeyName, digest: Buffer | undefined): KeyAccess {
    const session = this.#openSession();
    try {
      return keyAccess(session, key, digest);
    } finally {
      session.close();
    }
  }

  /** Lengths in bytes that the token takes. */
  pinLengths(): { min: number; max: number } {
    const { minPinLen, maxPinLen } = this.#token.slot.getToken();
    return { min: minPinLen, max: maxPinLen };
  }

  /** Ends everything: drains, then finalises the module. */
  async stop(): Promise<void> {
    const pool = this.#pool;
    this.#pool = undefined;
    await pool?.drain();
    // finalising under one crashes the process, as it does under a signature
    await Promise.allSettled(this.#unwrapping);
    this.#token.close();
  }

  /** A session beside the pool's; on a device that has run out, an idle one of the pool makes room. @throws HsmError */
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

  /** One after the other: a login, a logout and a change of PIN never overlap. */
  #exclusive<T>(work: () => Promise<T>): Promise<T> {
    const run = this.#lock.then(work).finally(() => this.#step(undefined));
    this.#lock = run.catch(() => undefined);
    return run;
  }
}
