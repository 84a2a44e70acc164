import type { Logger } from 'pino';
import type { GoodPin } from './good-pin.ts';
import type { PinMemory } from './pin-memory.ts';
import type { HsmTuning } from './tuning.ts';
import type { LoginStep, MayLogIn } from './wire.ts';

export interface LoginAttemptParts {
  readonly pins: PinMemory;
  readonly goodPin: GoodPin | undefined;
  /**
   * Whether the PIN comes from a file. Other PINs were accepted by the token before they were sealed, or are typed in
   * for one attempt.
   */
  readonly fromFile: boolean;
  readonly tuning: Pick<HsmTuning, 'loginTimeoutMs' | 'loginRenewMs'>;
  readonly log: Logger;
  hangs(step: LoginStep): void;
}

/** One login attempt. PINs are identified by `pinFingerprint` throughout. */
interface Attempt {
  readonly pin: string;
  /** Whether the supervisor retries this PIN automatically although this pod has no record of a successful login. */
  readonly unproven: boolean;
  /** C_Login was called. */
  submitted: boolean;
}

/**
 * The gateway's side of a login: enforces its deadline and decides whether a PIN may be tried.
 *
 * If the HSM process exits inside C_Login, the token may have counted an unreported wrong attempt. A PIN that has
 * logged in before is then retried, unless the token reports a wrong attempt. An unproven PIN is not retried. This pod
 * keeps its claim on it, which also blocks the other pods, until one of them logs in with it, the file changes, or this
 * pod restarts.
 */
export class LoginAttempts {
  readonly #parts: LoginAttemptParts;
  #deadline: NodeJS.Timeout | undefined;
  #renewal: NodeJS.Timeout | undefined;
  /** Number of HSM processes that have exited. */
  #process = 0;
  #attempt: Attempt | undefined;
  #unanswered: Attempt | undefined;
  #proven: string | undefined;
  #lastTried: string | undefined;

  constructor(parts: LoginAttemptParts) {
    this.#parts = parts;
  }

  /** The HSM process may be blocked in a slow call while this is true. */
  get inProgress(): boolean {
    return this.#deadline !== undefined;
  }

  /** Starts a step, or ends the last one if undefined. Each gets the full deadline, however many keys exist. */
  step(step: LoginStep | undefined): void {
    clearTimeout(this.#deadline);
    this.#deadline = step && setTimeout(() => this.#parts.hangs(step), this.#parts.tuning.loginTimeoutMs);
    if (step === 'C_Login' && this.#attempt !== undefined) this.#attempt.submitted = true;
    if (step === undefined && this.#attempt !== undefined) this.#finish();
  }

  /**
   * @param pinVersion `fileVersion` of the PIN file
   * @returns undefined if the requesting HSM process has exited
   */
  async mayLogIn(pin: string, brought: boolean, pinVersion: string): Promise<MayLogIn | undefined> {
    const { pins, goodPin, fromFile, log } = this.#parts;
    const process = this.#process;
    const unanswered = this.#unanswered?.pin === pin && !brought ? this.#unanswered : undefined;
    if (unanswered?.unproven) return 'unanswered';
    const unproven = fromFile && this.#proven !== pin && goodPin?.has(pinVersion) !== true;
    let may: MayLogIn = 'unknown';
    try {
      may = (await pins.mayTry(pin, brought)) ? 'yes' : 'no';
      if (may === 'no') goodPin?.forget();
      // The requesting process has exited, so release the claim on the PIN.
      if (may === 'yes' && this.#process !== process) await pins.tried(pin, false);
    } catch (error) {
      log.warn({ err: error }, 'cannot check whether the token has already rejected this PIN');
      if (this.#process === process && goodPin?.take(pinVersion)) may = 'good-before';
    }
    if (this.#process !== process) return undefined;
    if (may !== 'yes' && may !== 'good-before') return may;
    this.#finish();
    this.#attempt = { pin, unproven, submitted: false };
    if (may === 'good-before') return may;
    this.#renewal = setInterval(() => void this.#renew(pin), this.#parts.tuning.loginRenewMs).unref();
    return unanswered === undefined ? may : 'good-unanswered';
  }

  tried(pin: string, refused: boolean): void {
    const { pins, goodPin, log } = this.#parts;
    this.#finish();
    this.#unanswered = undefined;
    this.#lastTried = pin;
    if (refused) {
      this.#proven = undefined;
      goodPin?.forget();
    } else goodPin?.giveBack();
    pins.tried(pin, refused).catch((error: unknown) => {
      log.error({ err: error }, 'failed to record the result of a login');
    });
  }

  loggedIn(): void {
    this.#proven = this.#lastTried;
  }

  processEnded(): void {
    const attempt = this.#attempt;
    this.#process++;
    if (attempt?.submitted) this.#unanswered = attempt;
    if (attempt?.submitted && attempt.unproven) this.#attempt = undefined; // keeps the renewal running
    this.step(undefined);
  }

  stop(): void {
    clearInterval(this.#renewal);
  }

  #finish(): void {
    clearInterval(this.#renewal);
    this.#attempt = undefined;
  }

  async #renew(pin: string): Promise<void> {
    // Without the database the claim lapses, but then no other pod can take it either.
    const held = await this.#parts.pins.renew?.(pin).catch(() => true);
    if (held !== false || this.#attempt !== undefined || this.#unanswered?.pin !== pin) return;
    // Another pod got a result for this PIN.
    this.#unanswered = undefined;
    this.#finish();
  }
}
