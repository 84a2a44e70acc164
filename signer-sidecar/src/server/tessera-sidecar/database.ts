/** Checks Tessera's database without blocking on a database that hangs. */

import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';

/** Maximum wait per check. A kubelet probe has three seconds in total. */
const WAIT_MS = 1_000;
/** A check pending for this long means that Tessera waits for its database. Tessera itself reports that after 30 s. */
const SILENT_MS = 10_000;
const SILENT = {
  state: 'unreachable',
  message: `Tessera has been waiting for its database for more than ${SILENT_MS / 1_000} seconds`,
} as const;

export class DatabaseProbe {
  readonly #send: (publicKey: string) => Promise<DatabaseState>;
  #pending: { readonly at: number; readonly result: Promise<DatabaseState> } | undefined;
  #last: DatabaseState = { state: 'unknown', message: 'Tessera has not responded yet' };

  constructor(send: (publicKey: string) => Promise<DatabaseState>) {
    this.#send = send;
  }

  /** @param publicKey one of Tessera's own public keys, in base64 */
  async state(publicKey: string): Promise<DatabaseState> {
    this.#pending ??= { at: performance.now(), result: this.#check(publicKey) };
    const { at, result } = this.#pending;
    const state = await waitAtMost(result, WAIT_MS);
    if (state) return state;
    // Prefer Tessera's own error message to the generic timeout.
    return performance.now() - at < SILENT_MS || this.#last.state === 'unreachable' ? this.#last : SILENT;
  }

  async #check(publicKey: string): Promise<DatabaseState> {
    this.#last = await this.#send(publicKey);
    this.#pending = undefined;
    return this.#last;
  }
}
