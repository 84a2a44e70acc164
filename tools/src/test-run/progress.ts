import type { Reporter, TestCase, TestModule } from 'vitest/node';

const EVERY_MS = 30_000;

/**
 * A vitest reporter that prints the count of finished files at intervals, with or without a terminal. It also names
 * each file that has run for a whole interval, so that the log of a killed run shows which test hung.
 */
export default class ProgressReporter implements Reporter {
  readonly #running = new Map<string, { readonly since: number; test?: string }>();
  #finished = 0;
  #timer: NodeJS.Timeout | undefined;

  onTestRunStart(files: readonly unknown[]): void {
    this.#timer = setInterval(() => this.#print(files.length), EVERY_MS).unref();
  }

  onTestModuleQueued({ relativeModuleId }: TestModule): void {
    this.#running.set(relativeModuleId, { since: performance.now() });
  }

  onTestCaseReady({ module, name }: TestCase): void {
    const file = this.#running.get(module.relativeModuleId);
    if (file !== undefined) file.test = name;
  }

  /** vitest reports a failure when the file ends, by which time a scenario has removed its network. */
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state === 'failed') console.log(`   failed: ${test.name}: ${errors[0]?.message}`);
  }

  onTestModuleEnd({ relativeModuleId }: TestModule): void {
    this.#running.delete(relativeModuleId);
    this.#finished += 1;
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
  }

  #print(total: number): void {
    const slow = [...this.#running].flatMap(([file, { since, test = 'its set-up' }]) => {
      const ms = performance.now() - since;
      return ms < EVERY_MS ? [] : [`\n   ${file} has run for ${Math.round(ms / 1000)} s, last started: ${test}`];
    });
    console.log(` ${this.#finished} of ${total} files finished${slow.join('')}`);
  }
}
