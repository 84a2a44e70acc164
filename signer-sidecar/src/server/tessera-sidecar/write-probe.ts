/** Checks that the database stores new payloads. A full or read-only database still serves reads. */
import { statfs } from 'node:fs/promises';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';

/** Each successful probe leaves a row of some hundred bytes. */
const INTERVAL_MS = 600_000;
const RETRY_MS = 10_000;
/** How long a caller waits for a probe that it started. The kubelet allows three seconds for the whole check. */
const WAIT_MS = 500;
const HANGS_MS = 10_000;
/** Below this the probe's few bytes may still fit where a real payload does not. */
const MIN_FREE_BYTES = 1024 * 1024;

export class WriteProbe {
  readonly #store: () => Promise<string | undefined>;
  readonly #freeBytes: (() => Promise<number | undefined>) | undefined;
  #dueAt = 0;
  #runningSince: number | undefined;
  #refusal: string | undefined;

  /**
   * @param store writes a payload and resolves to the reason if that failed; never rejects
   * @param freeBytes of the embedded database's volume
   */
  constructor(store: () => Promise<string | undefined>, freeBytes?: () => Promise<number | undefined>) {
    this.#store = store;
    this.#freeBytes = freeBytes;
  }

  /**
   * Returns why payloads cannot be stored, or undefined. Runs one write at a time, because a hanging write holds a
   * database connection.
   */
  async refusal(): Promise<string | undefined> {
    const free = await this.#freeBytes?.();
    if (free !== undefined && free < MIN_FREE_BYTES) return 'the database volume has less than 1 MiB free';
    if (this.#runningSince === undefined && performance.now() >= this.#dueAt) await waitAtMost(this.#run(), WAIT_MS);
    const hangs = this.#runningSince !== undefined && performance.now() - this.#runningSince > HANGS_MS;
    return hangs ? `a test write has not finished within ${HANGS_MS / 1_000} seconds` : this.#refusal;
  }

  /** Makes the next call probe again. After an outage the server may be a standby, or out of disk. */
  expire(): void {
    this.#dueAt = 0;
  }

  async #run(): Promise<void> {
    this.#runningSince = performance.now();
    this.#refusal = await this.#store();
    this.#runningSince = undefined;
    this.#dueAt = performance.now() + (this.#refusal === undefined ? INTERVAL_MS : RETRY_MS);
  }
}

/** Bytes that an unprivileged process can still write; undefined if the file system does not report its size. */
export async function freeBytesIn(directory: string): Promise<number | undefined> {
  const stats = await statfs(directory).catch(() => undefined);
  return stats && stats.blocks > 0 ? stats.bavail * stats.bsize : undefined;
}
