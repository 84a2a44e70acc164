import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';

const MAX_LISTED = 100;

/** Returns the count for a title, and the fields of a refusal: the first errors, and the first of each further kind. */
export function listedErrors(all: readonly FileProblem[]): [string, { errors: FileProblem[]; errorCount: number }] {
  const kinds = Map.groupBy(all, ({ reason, column }) => `${reason} ${column}`);
  const firsts = new Set([...kinds.values()].map(([first]) => first));
  const errors = all.filter((error, at) => at < MAX_LISTED || firsts.has(error));
  const part = errors.length < all.length ? `, of which ${errors.length} are listed` : '';
  return [all.length === 1 ? 'an error' : `${all.length} errors${part}`, { errors, errorCount: all.length }];
}
