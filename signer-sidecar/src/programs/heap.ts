import { setFlagsFromString } from 'node:v8';
import { enableEarlyCollection } from '../base/garbage.ts';

/**
 * A request lives for as long as the HSM takes to sign, and V8 takes what outlives two of its small collections for long-lived: it then makes
 * such objects among the old ones to begin with, several megabytes a second, and has to look through all memory every few seconds. Signatures wait
 * meanwhile. So nothing is made old, and memory may double before all of it is looked through; by itself V8 lets it grow by a third.
 */
const FLAGS = ['--no-allocation-site-pretenuring', '--heap-growing-percent=100'];

/** Sets how this process collects its garbage; to be called before there is any. */
export function tuneHeap(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
  enableEarlyCollection();
}
