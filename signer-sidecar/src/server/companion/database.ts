/** Checks Tessera's database without blocking on a database that hangs. */
import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';

/** Maximum wait per check. A kubelet probe has three seconds in total. */
const MOMENT_MS = 1_000;
/** A check pending for this long means that Tessera waits for its database. Tessera itself reports that after 30 s. */
const SILENT_MS = 10_000;
const SILENT = {
  state: 'unreachable',
  message: `Tessera has been waiting for its database for more than ${SILENT_MS / 1_000} seconds`,
} as const;

export class DatabaseLook {
  readonly #ask: (publicKey: string) => Promise<DatabaseState>;
  #asked: { readonly at: number; readonly answer: Promise<DatabaseState> } | undefined;
  #last: DatabaseState = { state: 'unknown', message: 'Tessera has not responded yet' };

  constructor(ask: (publicKey: string) => Promise<DatabaseState>) {
    this.#ask = ask;
  }

  /** @param publicKey one of Tessera's own public keys, in base64 */
  async state(publicKey: string): Promise<DatabaseState> {
    this.#asked ??= { at: performance.now(), answer: this.#answer(publicKey) };
    const { at, answer } = this.#asked;
    let timer: NodeJS.Timeout | undefined;
    const moment = new Promise<undefined>((resolve) => {
      timer = setTimeout(resolve, MOMENT_MS, undefined);
    });
    const answered = await Promise.race([answer, moment]);
    clearTimeout(timer);
    if (answered) return answered;
    // Prefer Tessera's own error message to the generic timeout.
    return performance.now() - at < SILENT_MS || this.#last.state === 'unreachable' ? this.#last : SILENT;
  }

  async #answer(publicKey: string): Promise<DatabaseState> {
    this.#last = await this.#ask(publicKey);
    this.#asked = undefined;
    return this.#last;
  }
}
