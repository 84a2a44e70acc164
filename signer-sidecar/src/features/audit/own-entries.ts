import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import type { Head } from '@quorum-operator/common/formats/audit/chain.ts';

/** Covers the 25 seconds between two verifications at 200 commits per second. */
const MAX_COMMITS = 5_000;

const keyOf = ({ writer, sequence, hash }: Head): string => `${hash} ${sequence} ${writer}`;

/** The ranges of the audit chains that this process committed recently. */
export class OwnEntries {
  /** By the head after a commit: the sequence after which this process wrote every entry up to that one. */
  readonly #ownAfter: BoundedMap<string, number>;

  constructor(maxCommits: number = MAX_COMMITS) {
    this.#ownAfter = new BoundedMap(maxCommits);
  }

  /** Records a commit that moved a chain's head from `from` to `to`. */
  add(from: Head, to: Head): void {
    this.#ownAfter.set(keyOf(to), this.#ownAfter.get(keyOf(from)) ?? from.sequence);
  }

  /** Whether this process wrote all entries in (`from`, `to`]. False if it no longer remembers. */
  has(from: Head, to: Head): boolean {
    return (this.#ownAfter.get(keyOf(to)) ?? Number.POSITIVE_INFINITY) <= from.sequence;
  }
}
