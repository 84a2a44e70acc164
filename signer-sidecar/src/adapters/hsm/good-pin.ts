import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { ABSENT } from './file-version.ts';

/**
 * Records that the PIN file has logged in from this pod. That PIN may be retried while the database of refused PINs is
 * unavailable. An unproven PIN may not: every gateway would spend an attempt on it, and tokens lock after three.
 */
export class GoodPin {
  readonly #file: string;
  #taken: string | undefined;

  /** @param file the marker file, on a volume that outlives the container but not the pod. It holds no PIN data. */
  constructor(file: string) {
    this.#file = file;
  }

  /** `version` is the PIN file's `fileVersion`, taken before the file was read. */
  keep(version: string): void {
    this.#taken = undefined;
    if (version === ABSENT) return;
    try {
      writeFileSync(this.#file, version, { mode: 0o600 });
    } catch {
      // Without the marker, the PIN is not tried while the database is down.
    }
  }

  has(version: string): boolean {
    try {
      return readFileSync(this.#file, 'utf8') === version;
    } catch {
      return false;
    }
  }

  /**
   * Claims the single attempt, and returns whether the PIN may be tried. The marker is removed before the attempt, so
   * that a crash-looping container spends only one attempt in total.
   */
  take(version: string): boolean {
    if (!this.has(version)) return false;
    try {
      rmSync(this.#file);
    } catch {
      return false;
    }
    this.#taken = version;
    return true;
  }

  /** Drops the marker after the token refused the PIN, at this gateway or another. */
  forget(): void {
    this.#taken = undefined;
    rmSync(this.#file, { force: true });
  }

  /** Restores the marker after an attempt that was not refused, as when the token was unreachable. */
  giveBack(): void {
    if (this.#taken !== undefined) this.keep(this.#taken);
  }
}
