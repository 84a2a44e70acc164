import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { DeriveRequest, DeriveResponse } from './kdf-thread.ts';
import { CredentialError } from './types.ts';

/** OWASP Password Storage Cheat Sheet, for PBKDF2-HMAC-SHA256. Rows keep their own count, so that this can rise. */
export const ITERATIONS = 600_000;
/** Keeps a tampered row from blocking the thread indefinitely. */
const MAX_ITERATIONS = 20_000_000;
const SALT_BYTES = 16;
/** Queue length. At about 0.15 s per derivation, the last entry waits less than five seconds. */
export const QUEUE = 32;

/** An idle thread holds a heap of its own. Starting it again takes a small part of one derivation. */
const IDLE_MS = 90_000;

export interface Kdf {
  /** @throws CredentialError KDF_BUSY if the queue is full, TAMPERED for an invalid iteration count */
  derive(password: string, salt: Buffer, iterations: number): Promise<Buffer>;
}

/** Returns base64. */
export function newSalt(): string {
  return randomBytes(SALT_BYTES).toString('base64');
}

export interface KdfOptions {
  onDerive?: () => void;
  queue?: number;
  idleMs?: number;
}

export class KdfThread implements Kdf {
  readonly #options: KdfOptions;
  readonly #onFailure: (error: Error) => void;
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  /** Oldest first. The thread responds in request order. */
  readonly #pending: PromiseWithResolvers<Buffer>[] = [];

  /** @param onFailure called when the thread has crashed, after which no key can be derived */
  constructor(onFailure: (error: Error) => void, options: KdfOptions = {}) {
    this.#options = options;
    this.#onFailure = onFailure;
  }

  #start(): Worker {
    const { file, argv } = entry();
    const worker = new Worker(file, { argv, env: {}, stdin: false });
    worker.on('message', ({ key }: DeriveResponse) => {
      this.#pending.shift()?.resolve(Buffer.from(key.buffer));
      if (this.#pending.length === 0)
        this.#idle = setTimeout(() => void this.stop(), this.#options.idleMs ?? IDLE_MS).unref();
    });
    worker.on('error', (error) => {
      for (const { reject } of this.#pending.splice(0)) reject(error);
      this.#onFailure(error);
    });
    worker.unref();
    return worker;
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
    // Normalize, because keyboards compose the same characters differently.
    const bytes = new TextEncoder().encode(password.normalize('NFKC'));
    onDerive?.();
    const request: DeriveRequest = { password: bytes, salt: new Uint8Array(salt), iterations };
    clearTimeout(this.#idle);
    this.#worker ??= this.#start();
    // Transferred, not copied: the thread overwrites the only copy of these bytes.
    this.#worker.postMessage(request, [bytes.buffer]);
    const derived = Promise.withResolvers<Buffer>();
    this.#pending.push(derived);
    return derived.promise;
  }

  async stop(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }
}

/** From source, the thread's entry point is a file. In the image, it is a subcommand of the bundle. */
function entry(): { file: URL; argv: string[] } {
  const here = import.meta.url;
  if (fileURLToPath(here).endsWith('.ts')) return { file: new URL('./kdf-main.ts', here), argv: [] };
  return { file: new URL('./main.mjs', here), argv: ['hsm-kdf'] };
}
