/** Runs a background task again and again, with a pause after each run. The pauses do not keep the process alive. */
export class Repeater {
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<unknown> | undefined;
  #stopped = false;

  get stopped(): boolean {
    return this.#stopped;
  }

  /** @param task first runs at once, and must handle its own errors */
  start(task: () => Promise<unknown>, pauseMs: number): void {
    this.#running = task().finally(() => {
      if (!this.#stopped) this.#timer = setTimeout(() => this.start(task, pauseMs), pauseMs).unref();
    });
  }

  /** Resolves when the current run has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#running;
  }
}
