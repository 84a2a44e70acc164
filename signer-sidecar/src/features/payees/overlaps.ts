/** Describes what a comparison of the payees in force cannot show: the entries that both lists claim. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import { contentKey, type Line } from '../../base/change-lines.ts';
import { payeeText } from './edits.ts';
import { type MergedPayees, payeeIdentity } from './merge.ts';

function onlyIn<Item>(some: readonly Item[], others: readonly Item[], keyOf: (item: Item) => string): Item[] {
  const known = new Set(others.map(keyOf));
  return some.filter((item) => !known.has(keyOf(item)));
}

export function overlapLines(before: MergedPayees, after: MergedPayees): Line[] {
  const warning = (payee: Payee, text: string): Line => ({
    group: 'payee_conflict',
    text: `${payeeText(payee)} ${text}`,
    content: [contentKey('spec.payees', payeeIdentity(payee))],
  });
  const inForce = new Set(after.payees.map(payeeIdentity));
  return [
    ...onlyIn(after.conflicts, before.conflicts, sortedJson).map(({ spec, organization }) =>
      warning(
        spec,
        `in spec.payees conflicts with the organization's payee ${payeeText(organization)}. Neither is a payee until one of them is removed.`,
      ),
    ),
    ...onlyIn(after.shared, before.shared, payeeIdentity).map((payee) =>
      warning(payee, 'is in spec.payees too, so that a proposal can no longer change or remove it.'),
    ),
    ...onlyIn(before.shared, after.shared, payeeIdentity)
      .filter((payee) => inForce.has(payeeIdentity(payee)))
      .map((payee) =>
        warning(
          payee,
          "stays a payee. It was in spec.payees and in the organization's list, and leaves only one of them.",
        ),
      ),
    ...onlyIn(before.conflicts, after.conflicts, sortedJson).map(
      ({ spec, organization }): Line => ({
        group: 'payees',
        text: `${payeeText(spec)} in spec.payees no longer conflicts with the organization's payee ${payeeText(organization)}.`,
      }),
    ),
  ];
}
