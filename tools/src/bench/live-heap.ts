/** Measures the live heap of another Node.js process: the bytes in use after a full garbage collection. */
import { readFileSync, writeFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';

/** Runs in the measured process. Every 250 ms, it appends a line with the most that a full collection has left, or 0. */
const probe = (file: string): string => `
  import { appendFileSync } from 'node:fs';
  import { GCProfiler } from 'node:v8';
  import { isMainThread } from 'node:worker_threads';
  const profiler = new GCProfiler();
  function report() {
    const full = profiler.stop().statistics.filter(({ gcType }) => gcType === 'MarkSweepCompact');
    profiler.start();
    const bytes = Math.max(0, ...full.map(({ afterGC }) => afterGC.heapStatistics.usedHeapSize));
    appendFileSync(${JSON.stringify(file)}, bytes + '\\n');
  }
  if (isMainThread) {
    profiler.start();
    setInterval(report, 250).unref();
  }`;

export class LiveHeap {
  readonly #file: string;
  /** Flags for the measured process. */
  readonly nodeFlags: readonly string[];

  /** @param file receives the measurements */
  constructor(file: string) {
    this.#file = file;
    this.nodeFlags = ['--import', `data:text/javascript,${encodeURIComponent(probe(file))}`];
    writeFileSync(file, '');
  }

  /** Returns the largest live heap during `work`, or 0 if no full collection ran. */
  async peakMib(work: () => Promise<unknown>): Promise<number> {
    const before = (await this.#afterNextReport()).length;
    await work();
    return Math.round(Math.max(...(await this.#afterNextReport()).slice(before)) / 2 ** 20);
  }

  async #afterNextReport(): Promise<number[]> {
    const read = () => readFileSync(this.#file, 'utf8').split('\n').slice(0, -1).map(Number);
    const { length } = read();
    await until(() => read().length > length, 'a report of the live heap');
    return read();
  }
}
