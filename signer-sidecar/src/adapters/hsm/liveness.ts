import { Repeater } from '../../base/repeater.ts';
import type { HsmTuning } from './tuning.ts';

interface LivenessCallbacks {
  expectsPong(): boolean;
  ping(): void;
  hangs(why: string): void;
  /** The process has run long enough for earlier failures to be forgotten. */
  stable(): void;
  rereadKeys(): void;
  /** Makes a test signature after an idle period. */
  test(): void;
}

/** Grace period after a timeout. After a pause of the whole host, responses arrive just after their deadline. */
const LATE_MS = 1_000;

export class Liveness {
  readonly #tuning: HsmTuning;
  readonly #callbacks: LivenessCallbacks;
  #lastSigned = 0;
  #pingSent: number | undefined;
  #pings: Repeater | undefined;
  #timers: NodeJS.Timeout[] = [];
  #late: NodeJS.Timeout | undefined;

  constructor(tuning: HsmTuning, callbacks: LivenessCallbacks) {
    this.#tuning = tuning;
    this.#callbacks = callbacks;
  }

  /** Records any message from the process, which counts as a ping response. */
  messageReceived(): void {
    this.#pingSent = undefined;
  }

  /** Records a response to a signing request, successful or not. */
  signed(): void {
    this.#lastSigned = performance.now();
  }

  watch(): void {
    this.pause();
    this.#pingSent = undefined;
    this.#pings = new Repeater();
    this.#pings.startInterval(() => this.#ping(), this.#tuning.pingIntervalMs);
    this.#timers.push(
      setInterval(() => this.#checkHealth(), this.#tuning.healthIntervalMs),
      setTimeout(() => this.#callbacks.stable(), this.#tuning.stableAfterMs),
    );
  }

  pause(): void {
    void this.#pings?.stop();
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers = [];
    clearTimeout(this.#late);
    this.#late = undefined;
  }

  /**
   * Handles a signing timeout. A single signature can hang while others continue, so the process counts as hung only if
   * it signs nothing between the request and the end of the grace period.
   */
  timedOut(sentAt: number): void {
    if (this.#lastSigned >= sentAt || this.#late !== undefined) return;
    this.#late = setTimeout(() => {
      this.#late = undefined;
      if (this.#lastSigned < sentAt) this.#callbacks.hangs('stopped signing');
    }, LATE_MS);
  }

  #checkHealth(): void {
    // Reread the keys first, because a changed key can fail the test signature.
    this.#callbacks.rereadKeys();
    if (performance.now() - this.#lastSigned >= this.#tuning.healthIntervalMs) this.#callbacks.test();
  }

  #ping(): void {
    // Run after the next socket poll, so that a pause of this process is not blamed on the HSM process.
    setImmediate(() => {
      if (!this.#callbacks.expectsPong()) return;
      const now = performance.now();
      if (this.#pingSent === undefined) {
        this.#pingSent = now;
        this.#callbacks.ping();
      } else if (now - this.#pingSent > this.#tuning.pingTimeoutMs) {
        this.#callbacks.hangs('stopped responding');
      }
    });
  }
}
