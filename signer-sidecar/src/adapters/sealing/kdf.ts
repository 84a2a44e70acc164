/** Keys from passwords: PBKDF2-HMAC-SHA256 in one thread of its own, behind a short queue. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { DeriveAnswer, DeriveRequest } from './kdf-thread.ts';
import { CredentialError } from './types.ts';

/** OWASP Password Storage Cheat Sheet, for PBKDF2-HMAC-SHA256. Rows keep their own count, so that this can rise. */
export const ITERATIONS = 600_000;
/** More in a row would be somebody's way to keep the thread busy for ever. */
const MAX_ITERATIONS = 20_000_000;
const SALT_BYTES = 16;
/** At about 0.15 s each the last one waits for less than five seconds. */
export const QUEUE = 32;

/** Something that derives keys; tests count with their own. */
export interface Kdf {
  /** @throws CredentialError KDF_BUSY when the queue is full; TAMPERED for a count of iterations that nobody writes */
  derive(password: string, salt: Buffer, iterations: number): Promise<Buffer>;
}

/** A salt of a user's own, base64. */
export function newSalt(): string {
  return randomBytes(SALT_BYTES).toString('base64');
}

export interface KdfOptions {
  /** Called for each derivation that is asked for. */
  onDerive?: () => void;
  queue?: number;
}

export class KdfThread implements Kdf {
  readonly #options: KdfOptions;
  readonly #worker: Worker;
  /** Oldest first: the thread answers in the order of the requests. */
  readonly #pending: PromiseWithResolvers<Buffer>[] = [];

  /** @param onFailure the thread has exited: nothing can be derived any more */
  constructor(onFailure: (error: Error) => void, options: KdfOptions = {}) {
    this.#options = options;
    const { file, argv } = entry();
    this.#worker = new Worker(file, { argv, env: {}, stdin: false });
    this.#worker.on('message', ({ key }: DeriveAnswer) => this.#pending.shift()?.resolve(Buffer.from(key.buffer)));
    this.#worker.on('error', (error) => {
      for (const { reject } of this.#pending.splice(0)) reject(error);
      onFailure(error);
    });
    this.#worker.unref();
  }

  derive(password: string, salt: Buffer, iterations: number): Promise<Buffer> {
    if (!Number.isInteger(iterations) || iterations < 1 || iterations > MAX_ITERATIONS) {
      return Promise.reject(
        new CredentialError('TAMPERED', `the iteration count ${iterations} is not valid for key derivation`),
      );
    }
    const { queue = QUEUE, onDerive } = this.#options;
    if (this.#pending.length >= queue) {
      return Promise.reject(
        new CredentialError('KDF_BUSY', `the password verification queue is full (${queue} pending)`),
      );
    }
    // the same password, however a keyboard composes it
    const bytes = new TextEncoder().encode(password.normalize('NFKC'));
    onDerive?.();
    const request: DeriveRequest = { password: bytes, salt: new Uint8Array(salt), iterations };
    // Transferred, not copied: the thread overwrites the only copy of these bytes.
    this.#worker.postMessage(request, [bytes.buffer]);
    const derived = Promise.withResolvers<Buffer>();
    this.#pending.push(derived);
    return derived.promise;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}

/** In source the thread's entry is a file; in the image all is one bundle with subcommands. */
function entry(): { file: URL; argv: string[] } {
  const here = import.meta.url;
  if (fileURLToPath(here).endsWith('.ts')) return { file: new URL('./kdf-main.ts', here), argv: [] };
  return { file: new URL(here), argv: ['hsm-kdf'] };
}
