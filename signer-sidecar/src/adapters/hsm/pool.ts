import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { MechanismEnum, type Session, type Slot } from 'graphene-pk11';
import type { Handle, Mechanism, PKCS11 } from 'pkcs11js';
import { fromPkcs11, HsmError } from './errors.ts';
import { findPrivateKey } from './keys.ts';
import { closeQuietly, openSession } from './module.ts';
import { SLOW_MS, SLOW_TIMES, spareSessions } from './sessions.ts';
import { finishSignature } from './signature.ts';

export interface SignJob {
  readonly keyIndex: number;
  /** 32 bytes; the caller must not change them before `done`. */
  readonly digest: Uint8Array;
  /** `performance.now()` after which nobody waits for the answer any more. */
  readonly deadline: number;
  /** Set by the pool when a lost session made it start again. */
  retried?: boolean;
  /** The signature buffer is the session's own: copy it before returning. */
  done(error: HsmError | undefined, signature: Buffer | undefined, parity: 0 | 1): void;
}

/**
 * One session and the memory it signs with. The native binding keeps raw pointers to both buffers without a reference,
 * so they live as long as the session does, outside Buffer's shared slabs.
 */
interface SigningSession {
  readonly session: Session;
  readonly keys: readonly Handle[];
  readonly input: Buffer;
  readonly output: Buffer;
  /** `performance.now()` of the signature under way. */
  startedAt: number;
  /** Another session has taken its place, since its signature takes too long. */
  replaced: boolean;
}

const MECHANISM: Mechanism = { mechanism: MechanismEnum.ECDSA };
/**
 * Failures in a row, over all sessions, after which the process is better replaced than repaired. Those that began before a signature that
 * went well do not count: calls that hung come back with an error all at once, long after the HSM signs again.
 */
const MAX_CONSECUTIVE_FAILURES = 4;

/** After the HSM refused another session, none beyond the fixed number is asked for so long. */
const NO_SPARE_MS = 10_000;

/**
 * Signs on a fixed number of sessions at once; the rest waits in order. A signature that hangs takes its session with it,
 * so another one is opened in its place, up to a bound: those who wait must not wait for the one that hangs. C_SignInit and C_Sign are called on the binding
 * itself: the asynchronous signature of the layer above hands it a copy of the digest that nobody holds, which garbage
 * collection frees under the HSM.
 */
export class SigningPool {
  readonly #lib: PKCS11;
  readonly #slot: Slot;
  readonly #keys: readonly HsmKey[];
  readonly #publicKeys: readonly Buffer[];
  readonly #onBroken: (error: HsmError) => void;
  readonly #size: number;
  readonly #idle: SigningSession[] = [];
  /** In the order in which their signatures began. */
  readonly #running = new Set<SigningSession>();
  readonly #waiting: SignJob[] = [];
  #head = 0;
  /** Sessions whose place another one has taken. */
  #replaced = 0;
  #averageMs = 0;
  #noSpareUntil = 0;
  #relief: NodeJS.Timeout | undefined;
  /** Signs on this thread; only where the module computes in this process. */
  #own: SigningSession | undefined;
  #ownTurn = false;
  #failures = 0;
  /** When the last signature began that went well, `performance.now()`. */
  #goodAt = 0;
  #closed = false;
  #drained: (() => void) | undefined;

  /**
   * @param onBroken called once signatures fail again and again, or no session can be opened: the process should end
   * @param computes whether the module computes in this process and waits for no device: this thread then signs as well, on a session more
   * @throws HsmError when the sessions cannot be opened
   */
  constructor(
    slot: Slot,
    keys: readonly HsmKey[],
    sessions: number,
    onBroken: (e: HsmError) => void,
    computes = false,
  ) {
    this.#lib = slot.module.lib;
    this.#slot = slot;
    this.#keys = keys;
    this.#publicKeys = keys.map((key) => Buffer.from(key.publicKey.slice(2), 'hex'));
    this.#onBroken = onBroken;
    this.#size = sessions;
    for (let i = 0; i < sessions; i++) this.#idle.push(this.#open());
    if (computes) this.#own = this.#open();
  }

  /** Whether signatures are being made, or wait for it. */
  get busy(): boolean {
    return this.#running.size > 0 || this.#head < this.#waiting.length;
  }

  submit(job: SignJob): void {
    const refusal = this.#refusal(job);
    if (refusal !== undefined) {
      job.done(refusal, undefined, 0);
      return;
    }
    const session = this.#idle.pop();
    if (session !== undefined) {
      this.#start(session, job);
      return;
    }
    this.#waiting.push(job);
    if (this.#own === undefined) this.#relieve();
    else this.#signHere(this.#own);
  }

  /** Takes no more jobs and resolves when none is in flight: closing a session under a signature crashes the process. */
  drain(): Promise<void> {
    this.#closed = true;
    for (const job of this.#waiting.splice(0).slice(this.#head)) {
      job.done(new HsmError('HSM_UNAVAILABLE', 'The HSM process is stopping.'), undefined, 0);
    }
    this.#head = 0;
    clearTimeout(this.#relief);
    if (this.#running.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#drained = resolve;
    });
  }

  #refusal(job: SignJob): HsmError | undefined {
    if (this.#closed) return new HsmError('HSM_UNAVAILABLE', 'The HSM process is stopping.');
    // SoftHSM cuts longer input to 32 bytes without a word, and pads shorter.
    if (job.digest.length !== 32) {
      return new HsmError('BAD_REQUEST', `A digest has 32 bytes, this one has ${job.digest.length}.`);
    }
    if (this.#keys[job.keyIndex] === undefined) {
      return new HsmError('KEY_NOT_FOUND', `The token has no key number ${job.keyIndex}.`);
    }
    return undefined;
  }

  #open(): SigningSession {
    const session = openSession(this.#slot);
    try {
      // Handles are looked up in each session: some modules give each session its own.
      const keys = this.#keys.map((key) => findPrivateKey(session, key.id).handle);
      const [input, output] = [Buffer.allocUnsafeSlow(32), Buffer.allocUnsafeSlow(128)];
      return { session, keys, input, output, startedAt: 0, replaced: false };
    } catch (error) {
      closeQuietly(session);
      throw error;
    }
  }

  /** Opens sessions in place of those whose signatures hang while others wait. */
  #relieve(): void {
    if (this.#relief !== undefined || this.#closed) return;
    const limit = Math.max(SLOW_MS, this.#averageMs * SLOW_TIMES);
    const now = performance.now();
    for (const signing of this.#running) {
      if (this.#head >= this.#waiting.length || this.#replaced >= spareSessions(this.#size)) return;
      if (signing.replaced) continue;
      const left = Math.max(signing.startedAt + limit, this.#noSpareUntil) - now;
      if (left > 0) {
        this.#relief = setTimeout(() => {
          this.#relief = undefined;
          this.#relieve();
        }, Math.ceil(left)).unref();
        return;
      }
      this.#replace(signing);
    }
  }

  #replace(signing: SigningSession): void {
    let spare: SigningSession;
    try {
      spare = this.#open();
    } catch {
      // The HSM has a bound of its own: what there is goes on.
      this.#noSpareUntil = performance.now() + NO_SPARE_MS;
      return;
    }
    signing.replaced = true;
    this.#replaced++;
    this.#next(spare);
  }

  /**
   * Signs what waits while all others are busy, one signature a turn of the event loop, so that what the others have made goes out in
   * between. Handing a signature to another thread and back costs a twentieth of it, which is saved here.
   */
  #signHere(own: SigningSession): void {
    if (this.#ownTurn) return;
    this.#ownTurn = true;
    setImmediate(() => {
      this.#ownTurn = false;
      const job = this.#take();
      if (job !== undefined) this.#start(own, job);
    });
  }

  #start(signing: SigningSession, job: SignJob): void {
    this.#running.add(signing);
    signing.startedAt = performance.now();
    signing.input.set(job.digest);
    const { handle } = signing.session;
    let signature: Buffer | undefined;
    try {
      this.#lib.C_SignInit(handle, MECHANISM, signing.keys[job.keyIndex]!);
      if (signing === this.#own) {
        signature = this.#lib.C_Sign(handle, signing.input, signing.output);
      } else {
        this.#lib.C_Sign(handle, signing.input, signing.output, (error, made) => {
          // This closure is what keeps the session's buffers alive while the native side writes to them.
          if (error) this.#failed(signing, job, fromPkcs11(error, 'C_Sign'));
          else this.#signed(signing, job, made);
        });
      }
    } catch (error) {
      this.#failed(signing, job, fromPkcs11(error, 'C_SignInit'));
      return;
    }
    if (signature !== undefined) this.#signed(signing, job, signature);
  }

  #signed(signing: SigningSession, job: SignJob, signature: Buffer): void {
    let parity: 0 | 1;
    try {
      parity = finishSignature(signature, job.digest, this.#publicKeys[job.keyIndex]!);
    } catch (error) {
      this.#failed(signing, job, fromPkcs11(error, 'checking the signature'));
      return;
    }
    this.#failures = 0;
    this.#goodAt = Math.max(this.#goodAt, signing.startedAt);
    const took = performance.now() - signing.startedAt;
    const late = this.#ended(signing);
    if (!late) this.#averageMs += (took - this.#averageMs) / 64;
    job.done(undefined, signature, parity);
    if (!late) this.#next(signing);
    else this.#close(signing);
  }

  /** @returns whether another session has taken its place, so that this one is one too many */
  #ended(signing: SigningSession): boolean {
    this.#running.delete(signing);
    if (signing.replaced) this.#replaced--;
    return signing.replaced;
  }

  #close(signing: SigningSession): void {
    closeQuietly(signing.session);
    this.#settle();
  }

  /** Any error may leave an operation active on the session for ever, so the session goes and another one comes. */
  #failed(signing: SigningSession, job: SignJob, error: HsmError): void {
    if (signing.startedAt > this.#goodAt) this.#failures++;
    const late = this.#ended(signing);
    this.#close(signing);
    let replacement: SigningSession | undefined;
    let broken: HsmError | undefined = this.#failures >= MAX_CONSECUTIVE_FAILURES ? error : undefined;
    try {
      if (!late) replacement = this.#open();
      if (signing === this.#own) this.#own = replacement;
    } catch (reason) {
      broken = fromPkcs11(reason, 'opening a session again');
    }
    const again = error.retryable && !job.retried && !this.#closed && job.deadline > performance.now();
    if (replacement !== undefined && again) {
      job.retried = true;
      this.#start(replacement, job);
    } else {
      job.done(error, undefined, 0);
      if (replacement !== undefined) this.#next(replacement);
    }
    if (broken !== undefined) this.#onBroken(broken);
    this.#settle();
  }

  #next(signing: SigningSession): void {
    if (signing === this.#own) {
      if (this.#head < this.#waiting.length) this.#signHere(signing);
      this.#settle();
      return;
    }
    const job = this.#take();
    if (job === undefined) {
      this.#idle.push(signing);
      this.#settle();
    } else {
      this.#start(signing, job);
    }
  }

  /** The next job somebody still waits for. */
  #take(): SignJob | undefined {
    const now = performance.now();
    while (this.#head < this.#waiting.length) {
      const job = this.#waiting[this.#head]!;
      this.#head++;
      if (this.#head > 1024) {
        this.#waiting.splice(0, this.#head);
        this.#head = 0;
      }
      if (job.deadline > now) return job;
      job.done(new HsmError('HSM_TIMEOUT', 'The signature waited longer than its deadline.'), undefined, 0);
    }
    this.#waiting.length = 0;
    this.#head = 0;
    return undefined;
  }

  #settle(): void {
    if (this.#closed && this.#running.size === 0) this.#drained?.();
  }
}
