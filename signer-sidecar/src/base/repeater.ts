import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';

/** Pauses from this length on end at a multiple of their length, because waking an idle process costs more than most tasks. */
const ALIGNED_MS = 1_000;
/** Tasks that are due together take turns, and so share one database connection. None waits longer than this. */
const TURN_MS = 50;

let lastTurn: Promise<unknown> = Promise.resolve();

/** Runs a background task again and again, with a pause after each run. The pauses do not keep the process alive. */
export class Repeater {
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<unknown> | undefined;
  #stopped = false;

  get stopped(): boolean {
    return this.#stopped;
  }

  /**
   * @param task first runs at once, and must handle its own errors
   * @param pauseMs the period of a quick task. An aligned pause differs from it by at most half.
   */
  start(task: () => Promise<unknown>, pauseMs: number): void {
    this.#running = task().finally(() => this.#schedule(task, pauseMs, pauseMs / 2));
  }

  /** Like `setInterval`: the first run is within `periodMs`, and a slow run does not delay the next. Rejections are ignored. */
  startInterval(task: () => unknown, periodMs: number): void {
    const run = (): Promise<unknown> => Promise.resolve(task()).catch(() => undefined);
    this.#schedule(() => waitAtMost(run(), TURN_MS), periodMs, 0);
  }

  #schedule(task: () => Promise<unknown>, pauseMs: number, leastMs: number): void {
    if (this.#stopped) return;
    const run = (): unknown => {
      if (!this.#stopped) this.start(task, pauseMs);
      return this.#running;
    };
    const runInTurn = (): void => {
      lastTurn = waitAtMost(lastTurn, TURN_MS).then(run);
    };
    const alignedMs = leastMs + pauseMs - ((performance.now() + leastMs) % pauseMs);
    this.#timer = (pauseMs < ALIGNED_MS ? setTimeout(run, pauseMs) : setTimeout(runInTurn, alignedMs)).unref();
  }

  /** Resolves when the current run has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#running;
  }
}
