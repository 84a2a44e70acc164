import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { type AuditEntry, parseAuditLog, writes } from '@quorum-operator/common/test/api-server/audit.ts';

/** Tails the API server's audit log, so that watching a run puts no load on the API server. */
export class AuditTail {
  readonly #file: string;
  #position = 0;
  #rest = '';

  constructor(file: string) {
    this.#file = file;
  }

  /** Returns the writes since the last call, oldest first. Lease renewals, which never stop, are excluded. */
  async read(): Promise<AuditEntry[]> {
    const file = await open(this.#file);
    try {
      const { size } = await file.stat();
      const { buffer } = await file.read({ buffer: Buffer.alloc(size - this.#position), position: this.#position });
      this.#position = size;
      const text = this.#rest + buffer.toString('utf8');
      this.#rest = text.slice(text.lastIndexOf('\n') + 1);
      return writes(parseAuditLog(text)).filter(({ resource }) => resource !== 'leases');
    } finally {
      await file.close();
    }
  }

  /** Passes batches to `onEntries` until it returns true and nothing is written for `quietMs`. Throws on timeout. */
  async untilQuiet(quietMs: number, timeoutMs: number, onEntries: (entries: AuditEntry[]) => boolean): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (let last = performance.now(), complete = false; !complete || performance.now() - last < quietMs; ) {
      if (performance.now() > deadline) throw new Error(`not complete and quiet after ${timeoutMs / 1000} s`);
      const entries = await this.read();
      if (entries.length > 0) last = performance.now();
      complete = onEntries(entries);
      await sleep(250);
    }
  }
}
