/** Maximum skew from the API server at which the local clock is used. */
const TOLERANCE_MS = 30_000;
/** Skew at which a corrected clock returns to local time. Lower than the tolerance to prevent flapping. */
const RETURN_MS = 5_000;
/** Allowed skew for timestamps that another clock wrote. */
const FUTURE_MS = 60_000;

interface Clocks {
  /** Milliseconds since the Unix epoch. */
  wall(): number;
  /** Milliseconds; unaffected when the wall clock is set. */
  monotonic(): number;
}

/** Clock for certificates and status. Uses local time unless the API server's `Date` header shows that it is skewed. */
export class ServerClock {
  readonly #clocks: Clocks;
  /** The API server's time minus the monotonic clock. */
  #offset: number | undefined;
  #corrected = false;
  /** Receives the seconds by which the local clock is ahead when correction starts, and undefined when it stops. */
  onChange: ((aheadSeconds: number | undefined) => void) | undefined;

  constructor(clocks: Clocks = { wall: () => Date.now(), monotonic: () => performance.now() }) {
    this.#clocks = clocks;
  }

  /** Records the `Date` header of a response that has just arrived, `elapsedMs` after its request was sent. */
  observe(header: string | string[] | undefined, elapsedMs: number): void {
    const date = typeof header === 'string' ? Date.parse(header) : Number.NaN;
    if (Number.isNaN(date)) return;
    const monotonic = this.#clocks.monotonic();
    const expected = this.#offset === undefined ? this.#clocks.wall() : this.#offset + monotonic;
    // The header has whole seconds and was written at some point during the request. Keep an estimate that is
    // consistent with it, so that the time does not jitter.
    this.#offset = Math.min(Math.max(expected, date), date + 1_000 + elapsedMs) - monotonic;
  }

  now(): Date {
    const local = this.#clocks.wall();
    const server = this.#offset === undefined ? local : this.#offset + this.#clocks.monotonic();
    const corrected = Math.abs(local - server) > (this.#corrected ? RETURN_MS : TOLERANCE_MS);
    if (corrected !== this.#corrected) {
      this.#corrected = corrected;
      this.onChange?.(corrected ? Math.round((local - server) / 1000) : undefined);
    }
    return new Date(corrected ? server : local);
  }
}

/** Whether the recorded time of a past event lies in the future, which means that a fast clock wrote it. */
export function isInFuture(time: Date | string, now: Date): boolean {
  return new Date(time).getTime() > now.getTime() + FUTURE_MS;
}
