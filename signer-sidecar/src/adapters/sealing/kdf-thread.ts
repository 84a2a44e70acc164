/** The thread that derives keys from passwords, one at a time, so that signing never waits for a derivation. */
import { pbkdf2Sync } from 'node:crypto';
import { constants, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

export interface DeriveRequest {
  password: Uint8Array<ArrayBuffer>;
  salt: Uint8Array<ArrayBuffer>;
  iterations: number;
}

export interface DeriveResponse {
  key: Uint8Array<ArrayBuffer>;
}

export function runKdfThread(): void {
  lowerPriority();
  parentPort!.on('message', ({ password, salt, iterations }: DeriveRequest) => {
    const derived = pbkdf2Sync(password, salt, iterations, 32, 'sha256');
    password.fill(0);
    const key = new Uint8Array(derived);
    derived.fill(0);
    // Transfer the buffer, so that no copy of the key stays in this thread.
    parentPort!.postMessage({ key } satisfies DeriveResponse, [key.buffer]);
  });
}

/** Signatures come first when cores are few. Only on Linux does a priority apply to one thread and not to the whole process. */
function lowerPriority(): void {
  if (process.platform !== 'linux') return;
  try {
    setPriority(0, constants.priority.PRIORITY_BELOW_NORMAL);
  } catch {
    // A sandbox may forbid the call. The thread then keeps the normal priority.
  }
}
