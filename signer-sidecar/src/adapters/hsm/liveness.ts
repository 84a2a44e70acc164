import type { HsmTuning } from './tuning.ts';

/** What is done about an HSM process that is watched. */
interface Watched {
  /** Whether it has anything to answer to. */
  asked(): boolean;
  ping(): void;
  /** It does not do what it should: it is to be replaced. */
  hangs(why: string): void;
  /** It has gone on for a while: what was wrong before it counts no more. */
  stable(): void;
  /** Time to see which keys there are. */
  look(): void;
  /** Nothing was signed for a while: it is to be seen whether something can be. */
  test(): void;
}

/** After a pause of the whole machine answers come right behind their deadline. Milliseconds. */
const LATE_MS = 1_000;

/** Whether the HSM process lives: its event loop turns, and it signs. */
export class Liveness {
  readonly #tuning: HsmTuning;
  readonly #watched: Watched;
  #lastSigned = 0;
  #pingSent: number | undefined;
  #timers: NodeJS.Timeout[] = [];
  /** Runs while it is seen whether answers are only late. */
  #late: NodeJS.Timeout | undefined;

  constructor(tuning: HsmTuning, watched: Watched) {
    this.#tuning = tuning;
    this.#watched = watched;
  }

  /** Whatever it said, it is alive. */
  heard(): void {
    this.#pingSent = undefined;
  }

  /** It made a signature, or said why not. */
  signed(): void {
    this.#lastSigned = performance.now();
  }

  /** From now on. */
  watch(): void {
    this.rest();
    this.#pingSent = undefined;
    this.#timers.push(
      setInterval(() => this.#ping(), this.#tuning.pingIntervalMs),
      setInterval(() => this.#look(), this.#tuning.healthIntervalMs),
      setTimeout(() => this.#watched.stable(), this.#tuning.stableAfterMs),
    );
  }

  /** Until the next `watch`. */
  rest(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers = [];
    clearTimeout(this.#late);
    this.#late = undefined;
  }

  /** A signature may hang alone, others going on; when nothing was signed since, and nothing is now, the whole process hangs. */
  timedOut(sentAt: number): void {
    if (this.#lastSigned >= sentAt || this.#late !== undefined) return;
    this.#late = setTimeout(() => {
      this.#late = undefined;
      if (this.#lastSigned < sentAt) this.#watched.hangs('stopped signing');
    }, LATE_MS);
  }

  #look(): void {
    // before a signature that may fail for them
    this.#watched.look();
    if (performance.now() - this.#lastSigned >= this.#tuning.healthIntervalMs) this.#watched.test();
  }

  #ping(): void {
    // After the next poll of the sockets, so that a pause of our own is not taken for one of the HSM process.
    setImmediate(() => {
      if (!this.#watched.asked()) return;
      const now = performance.now();
      if (this.#pingSent === undefined) {
        this.#pingSent = now;
        this.#watched.ping();
      } else if (now - this.#pingSent > this.#tuning.pingTimeoutMs) {
        this.#watched.hangs('stopped responding');
      }
    });
  }
}
