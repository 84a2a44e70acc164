/** Checks each organization's CA bundle by itself, before it enters a file that has the bundles of many. */
import { memoize } from '@quorum-operator/common/base/memoize.ts';
import { bundle } from './ca.ts';
import { certificatesOf, inspect } from './inspect.ts';

/** Room for about 15 RSA certificates. A rotation needs two. */
const MAX_BUNDLE_BYTES = 32_768;
/** A ConfigMap holds 1 MiB, and a node's also has the peer lists. */
const MAX_FILE_BYTES = 800_000;

/** Says why a PEM text is not a usable bundle, or returns undefined. */
export function bundleProblem(pem: string): string | undefined {
  return pem.length > MAX_BUNDLE_BYTES ? `the CA bundle has more than ${MAX_BUNDLE_BYTES} bytes` : contentProblem(pem);
}

const contentProblem = memoize((pem): string | undefined => {
  try {
    return certificatesOf(pem).map(inspect).length > 0 ? undefined : 'the CA bundle has no certificate';
  } catch {
    return 'the CA bundle has a damaged certificate';
  }
});

/** Returns only the certificates of a PEM text, or undefined if it is not a usable bundle. */
export function usableBundle(pem: string | undefined): string | undefined {
  return pem === undefined || bundleProblem(pem) !== undefined ? undefined : bundle([pem]);
}

/** Keeps the entries that fit into one ConfigMap, in their order. The largest are left out first. */
export function fitting<Entry>(entries: readonly Entry[]): Entry[] {
  const sizes = entries.map((entry) => JSON.stringify(entry).length);
  const bySize = [...sizes.keys()].sort((one, other) => sizes[one]! - sizes[other]!);
  let bytes = 0;
  const kept = new Set(
    bySize.filter((index) => {
      bytes += sizes[index]!;
      return bytes <= MAX_FILE_BYTES;
    }),
  );
  return entries.filter((_, index) => kept.has(index));
}
