import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { Session, Slot } from 'graphene-pk11';
import type { Handle } from 'pkcs11js';
import { fromPkcs11, type HsmError } from './errors.ts';
import { findPrivateKey } from './keys.ts';
import { closeQuietly, openSession } from './module.ts';

/**
 * A session and its signing buffers. The native binding keeps only raw pointers to the buffers, so they live as long as
 * the session and are allocated outside Buffer's shared pool.
 */
export interface SigningSession {
  readonly session: Session;
  /** Key handles by key index, found on first use. Some modules, such as CloudHSM's, have per-session handles. */
  readonly handles: (Handle | undefined)[];
  readonly input: Buffer;
  readonly output: Buffer;
  /** Start time of the running signature, from `performance.now()`. */
  startedAt: number;
  /** Whether the session hangs and no longer counts against the limit. */
  replaced: boolean;
}

/** After the HSM refused a session, the lowered limit applies for this long. */
const REFUSED_MS = 10_000;
/** Sessions left to others on a device that has run out: a process needs one to log in and one to sign. */
const RESERVE = 2;
/** Time budget within which preparations may run back to back. The skipped pauses count against it. */
const BURST_MS = 10;

/**
 * The sessions of a signing pool, opened on demand up to a limit.
 *
 * Preparing a session (opening it and finding a key) blocks the thread. Each preparation is therefore followed by an
 * equally long pause, in which prepared sessions sign and the process responds to pings.
 */
export class SigningSessions {
  readonly #slot: Slot;
  readonly #keys: readonly HsmKey[];
  readonly #size: number;
  readonly #onLimit: (limit: number, error: HsmError) => void;
  /** Least recently used first. */
  readonly #idle: SigningSession[] = [];
  /** Idle and running sessions, without replaced ones. */
  #count = 0;
  #replaced = 0;
  #lowered: { limit: number; until: number } | undefined;
  #pauseUntil = 0;
  #preparationMs = 0;

  /** @param onLimit the HSM refused a session, and the pool continues with fewer */
  constructor(slot: Slot, keys: readonly HsmKey[], size: number, onLimit: (limit: number, error: HsmError) => void) {
    this.#slot = slot;
    this.#keys = keys;
    this.#size = size;
    this.#onLimit = onLimit;
  }

  get replaced(): number {
    return this.#replaced;
  }

  get preparationMs(): number {
    return this.#preparationMs;
  }

  get hasRoom(): boolean {
    return this.#idle.length > 0 || this.#count < this.#limit;
  }

  get pauseMs(): number {
    return Math.max(0, this.#pauseUntil - BURST_MS - performance.now());
  }

  get #limit(): number {
    if (this.#lowered !== undefined && this.#lowered.until <= performance.now()) this.#lowered = undefined;
    return this.#lowered?.limit ?? this.#size;
  }

  /** Takes an idle session that already has the key's handle, without calling the module. */
  takePrepared(keyIndex: number): SigningSession | undefined {
    if (this.#idle.at(-1)?.handles[keyIndex] !== undefined) return this.#idle.pop();
    const index = this.#idle.findLastIndex(({ handles }) => handles[keyIndex] !== undefined);
    return index < 0 ? undefined : this.#idle.splice(index, 1)[0];
  }

  /**
   * Finds the key in an idle session, or in a new one. Requires `hasRoom`.
   * @param fresh use a new session: the idle ones may be lost
   * @returns undefined when the HSM refused a new session and the existing ones have to do
   * @throws HsmError when there is no session at all, or the key is not found
   */
  prepare(keyIndex: number, fresh: boolean): SigningSession | undefined {
    const startedAt = performance.now();
    try {
      if (fresh && this.#count >= this.#limit) this.closeIdle();
      const signing = (fresh ? undefined : this.#idle.pop()) ?? this.#openCounted();
      if (signing === undefined) return undefined;
      try {
        this.findKey(signing, keyIndex);
      } catch (error) {
        this.discard(signing);
        throw error;
      }
      return signing;
    } finally {
      this.#preparationMs = performance.now() - startedAt;
      this.#pauseUntil = Math.max(this.#pauseUntil, startedAt) + 2 * this.#preparationMs;
    }
  }

  /** Opens a session that does not count against the limit. */
  open(): SigningSession {
    const [input, output] = [Buffer.allocUnsafeSlow(32), Buffer.allocUnsafeSlow(128)];
    return { session: openSession(this.#slot), handles: [], input, output, startedAt: 0, replaced: false };
  }

  findKey(signing: SigningSession, keyIndex: number): void {
    const { id, label } = this.#keys[keyIndex]!;
    signing.handles[keyIndex] ??= findPrivateKey(signing.session, id, label).handle;
  }

  #openCounted(): SigningSession | undefined {
    try {
      const signing = this.open();
      this.#count++;
      return signing;
    } catch (thrown) {
      const error = fromPkcs11(thrown, 'C_OpenSession');
      if (this.#count + this.#replaced === 0) throw error;
      // Modules report an exhausted device with various results, so any refusal counts. Hung sessions will soon be free
      // again.
      const limit = this.#replaced > 0 ? this.#count : Math.max(1, this.#count - RESERVE);
      this.#lowered = { limit, until: performance.now() + REFUSED_MS };
      while (this.#count > limit && this.closeIdle());
      this.#onLimit(limit, error);
      return undefined;
    }
  }

  /** Stops counting a hung session against the limit. */
  replace(signing: SigningSession): void {
    signing.replaced = true;
    this.#count--;
    this.#replaced++;
  }

  release(signing: SigningSession): void {
    if (signing.replaced) {
      signing.replaced = false;
      this.#replaced--;
      this.#count++;
    }
    if (this.#count > Math.max(1, this.#limit)) this.discard(signing);
    else this.#idle.push(signing);
  }

  /** Closes a session that is not idle. */
  discard(signing: SigningSession): void {
    closeQuietly(signing.session);
    if (signing.replaced) this.#replaced--;
    else this.#count--;
    if (this.#count === 0) this.#lowered = undefined;
  }

  closeIdle(): boolean {
    const signing = this.#idle.shift();
    if (signing !== undefined) this.discard(signing);
    return signing !== undefined;
  }
}
