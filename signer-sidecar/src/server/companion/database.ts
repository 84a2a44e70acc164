/** Whether the database answers, told without waiting for one that does not. */
import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';

/** What a look waits for; a probe of the kubelet's has three seconds for all of it. */
const MOMENT_MS = 1_000;
/** A manager that answers, and not to this, waits for its database: of one that is away it says so only after 30 s. */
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

  /** @param publicKey one of the manager's own, base64 */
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
    // what it said itself is worth more than that it says nothing
    return performance.now() - at < SILENT_MS || this.#last.state === 'unreachable' ? this.#last : SILENT;
  }

  async #answer(publicKey: string): Promise<DatabaseState> {
    this.#last = await this.#ask(publicKey);
    this.#asked = undefined;
    return this.#last;
  }
}
