import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Measures how long the gateways that start with `nodeFlags` block their event loop. */
export class BlockProbe {
  readonly #directory = mkdtempSync(join(tmpdir(), 'block-probe-'));
  readonly #file = join(this.#directory, 'blocks');
  readonly nodeFlags: readonly string[] = [
    `--import=${new URL('block-probe-main.ts', import.meta.url)}?file=${encodeURIComponent(this.#file)}`,
  ];
  #read = 0;

  constructor() {
    writeFileSync(this.#file, '');
  }

  /**
   * Returns the longest block since the last call, in milliseconds of CPU time, or 0 if it was below 10.
   * A block is recorded after it ends, so wait for the response to a further request first.
   */
  longest(): number {
    const text = readFileSync(this.#file, 'utf8').slice(this.#read);
    this.#read += text.length;
    return Math.max(...text.split('\n').map(Number));
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
