import {
  CredentialError,
  type CredentialErrorCode,
  type CredentialOp,
  type CredentialResults,
} from '../sealing/types.ts';
import { HsmError, type HsmErrorCode } from './errors.ts';
import type { ControlToParent, KeyTested, Unwrapped } from './wire.ts';

/** Longer than a full queue of key derivations takes. A login has its own deadline. */
const TIMEOUT_MS = 30_000;

type Result = CredentialResults[CredentialOp] | Unwrapped | KeyTested;
type Failure = Extract<ControlToParent, { type: 'credential-failed' }>['error'];

interface Pending {
  resolve(result: Result): void;
  reject(error: Error): void;
  readonly timer: NodeJS.Timeout;
}

export class CredentialCalls {
  readonly #pending = new Map<number, Pending>();
  readonly #loggingIn: () => boolean;
  #next = 1;

  constructor(loggingIn: () => boolean) {
    this.#loggingIn = loggingIn;
  }

  add<T>(send: (id: number) => void): Promise<T> {
    const id = this.#next++;
    return new Promise<T>((resolve, reject) => {
      const late = (): void => {
        if (this.#loggingIn()) timer.refresh();
        else
          this.#take(id)?.reject(new HsmError('HSM_TIMEOUT', 'The credential operation timed out in the HSM process.'));
      };
      const timer = setTimeout(late, TIMEOUT_MS).unref();
      this.#pending.set(id, { resolve: resolve as (result: Result) => void, reject, timer });
      send(id);
    });
  }

  resolve(id: number, result: Result): void {
    this.#take(id)?.resolve(result);
  }

  reject(id: number, error: Failure): void {
    this.#take(id)?.reject(
      error.of === 'credential'
        ? new CredentialError(error.code as CredentialErrorCode, error.message, { fingerprint: error.fingerprint })
        : new HsmError(error.code as HsmErrorCode, error.message, { retryable: error.retryable }),
    );
  }

  rejectAll(error: Error): void {
    for (const id of [...this.#pending.keys()]) this.#take(id)?.reject(error);
  }

  #take(id: number): Pending | undefined {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    clearTimeout(pending?.timer);
    return pending;
  }
}
