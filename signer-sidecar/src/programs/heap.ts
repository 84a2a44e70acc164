import { setFlagsFromString } from 'node:v8';
import { enableEarlyCollection } from '../base/garbage.ts';

/**
 * A request lives as long as the HSM takes to sign, which outlasts two V8 scavenges. V8 then allocates such objects
 * directly in the old generation, several megabytes per second, and runs a full collection every few seconds, which
 * delays signatures. These flags disable that pretenuring and let the heap double between full collections; by default
 * it grows by a third.
 */
const FLAGS = ['--no-allocation-site-pretenuring', '--heap-growing-percent=100'];

/** Call it at startup, before significant allocation. */
export function tuneHeap(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
  enableEarlyCollection();
}
