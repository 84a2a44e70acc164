/** The local clock is used while it is this close to the API server's. */
const TOLERANCE_MS = 30_000;
/** Once it was further off, it must come this close again, so that the source does not alternate. */
const RETURN_MS = 5_000;
/** Timestamps written by different clocks may be this far ahead without being wrong. */
const FUTURE_MS = 60_000;

interface Clocks {
  /** Milliseconds since 1970. */
  wall(): number;
  /** Milliseconds; unaffected when the wall clock is set. */
  monotonic(): number;
}

/**
 * The time by which the operator dates certificates and status: its own, unless the `Date` header of the API server shows that to be wrong.
 */
export class ServerClock {
  readonly #clocks: Clocks;
  /** The API server's time minus the monotonic clock. */
  #offset: number | undefined;
  #corrected = false;
  /** Called when the source changes, with the seconds by which the local clock is ahead; undefined when it is right again. */
  onChange: ((aheadSeconds: number | undefined) => void) | undefined;

  constructor(clocks: Clocks = { wall: () => Date.now(), monotonic: () => performance.now() }) {
    this.#clocks = clocks;
  }

  /** Takes the `Date` header of a response that has just arrived. @param elapsedMs since its request was sent */
  observe(header: string | string[] | undefined, elapsedMs: number): void {
    const date = typeof header === 'string' ? Date.parse(header) : Number.NaN;
    if (Number.isNaN(date)) return;
    const monotonic = this.#clocks.monotonic();
    const expected = this.#offset === undefined ? this.#clocks.wall() : this.#offset + monotonic;
    // The header has whole seconds and was written at some point during the request. An estimate that fits it stays, so time does not jitter.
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
