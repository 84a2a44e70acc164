/** Keeps the ledger within its retention period, start block and size limit, and keeps its sums up to date. */

import type { BlockReader } from '../../adapters/geth/block-reader.ts';
import { StoreUnavailableError } from '../../adapters/store/store.ts';
import { findStart, type Start } from './gaps.ts';
import type { ObserverOptions, ObserverParts } from './observer-parts.ts';
import { type Pause, pauseAt } from './size-limit.ts';
import type { Scan } from './store-types.ts';

const HOUR_SECONDS = 3_600;

type UpkeepParts = Pick<ObserverParts, 'store' | 'metrics' | 'log'> & {
  reader: BlockReader;
  options: ObserverOptions;
  /** Returns the Unix time in milliseconds. */
  now(): number;
};

export class Upkeep {
  readonly #parts: UpkeepParts;
  #retainedAt: number | undefined;
  /** The start that was last applied, and the node's head at that time. */
  #applied: (Start & { top: number }) | undefined;
  #pause: Pause = 'none';
  /** Hours, in Unix seconds, that could not be summarized since the last retention run. */
  #failedHours: number[] = [];

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
  }

  get pause(): Pause {
    return this.#pause;
  }

  /** Returns the Unix time in seconds before which blocks are past the retention period. */
  oldest(): number {
    return this.#parts.now() / 1000 - this.#parts.options.retentionDays * 86_400;
  }

  /** Makes the next calls start over, because another observer may have had other settings. */
  reset(): void {
    this.#retainedAt = undefined;
  }

  /** Deletes expired months once an hour. */
  async dropExpiredMonths(): Promise<void> {
    const { store, options, log, now } = this.#parts;
    if (this.#retainedAt !== undefined && Math.abs(now() - this.#retainedAt) < HOUR_SECONDS * 1000) return;
    this.#retainedAt = now();
    this.#applied = undefined;
    this.#failedHours = [];
    const dropped = await store.retain(options.retentionDays, now());
    if (dropped.length > 0) log.info({ dropped }, 'deleted ledger months that are past the retention period');
  }

  /**
   * Restricts the scans to the wanted blocks: once an hour, and for each new head until the node has such a block.
   * @returns whether the scans must be read again
   */
  async applyStart(top: number): Promise<boolean> {
    const { store, reader, options, log } = this.#parts;
    const before = this.#applied;
    if (before !== undefined && (before.final || before.top === top)) return false;
    const { startBlock, retentionDays } = options;
    const start = await findStart({ startBlock, oldest: this.oldest(), top }, (block) => reader.timeOf(block));
    await store.applyStart(start);
    this.#applied = { ...start, top };
    if (start.block > 0 && start.final !== before?.final) {
      const fields = { startBlock, retentionDays, head: top };
      if (start.final) log.info({ ...fields, from: start.block }, 'the ledger leaves out older blocks');
      else log.warn(fields, 'the ledger is waiting for a block within spec.ledger.startBlock and retentionDays');
    }
    return true;
  }

  async checkSize(): Promise<void> {
    const { store, options, metrics, log } = this.#parts;
    const { maxBytes } = options;
    const bytes = await store.bytes();
    metrics.setUsage(bytes, maxBytes, await store.sums.staleHours());
    const pause = pauseAt(bytes, maxBytes);
    if (pause === this.#pause) return;
    this.#pause = pause;
    if (pause === 'none') log.info({ bytes, maxBytes }, 'the ledger is below its size limit again');
    else
      log.warn(
        { bytes, maxBytes, pause },
        'the ledger is paused at its size limit; raise spec.ledger.maxSize or lower spec.ledger.retentionDays of the HsmSigner',
      );
  }

  /** Summarizes the newest stale hour that no scan is writing to. Returns whether there was one. */
  async summarize(scans: readonly Scan[]): Promise<boolean> {
    const { store, log } = this.#parts;
    if (this.#pause === 'all') return false;
    const written = scans.flatMap(({ previous, next, last = next }) =>
      previous === undefined || next > last ? [] : previous.timestamp - (previous.timestamp % HOUR_SECONDS),
    );
    const hour = await store.sums.newestStaleHour([...written, ...this.#failedHours]);
    if (hour === undefined) return false;
    try {
      await store.sums.summarize(hour);
    } catch (error) {
      if (error instanceof StoreUnavailableError) throw error;
      // Reports stay correct without the sums, so this must not stop the observer.
      this.#failedHours.push(hour);
      log.warn({ err: error, hour: new Date(hour * 1000) }, 'an hour of the ledger could not be summarized');
    }
    return true;
  }
}
