import { createKeccak } from 'hash-wasm';

// One shared instance, used synchronously from init to digest. That is ten times faster than a fresh instance or the
// other available libraries.
const hasher = await createKeccak(256);

export function keccak256(bytes: Uint8Array): Uint8Array {
  return hasher.init().update(bytes).digest('binary');
}
