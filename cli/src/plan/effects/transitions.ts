import { isDeepStrictEqual } from 'node:util';
import { forkKey } from '@quorum-operator/operator/domain/consensus/forks.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import { type Comparison, pairsOf } from './comparison.ts';

/** Lists the transitions that are accepted or withdrawn. A refused one is among the refusals. */
export function transitionEffects(comparison: Comparison): Effect[] {
  const { before, after, isLive, unknown } = comparison;
  return pairsOf(comparison, 'Consortium').flatMap(([stored, consortium]): Effect[] => {
    if (isDeepStrictEqual(stored.spec.transitions, consortium.spec.transitions)) return [];
    const [earlier, later] = [before, after].map(({ published }) => published.get(consortium.metadata.name)!.forks);
    const only = (one: typeof later, other: typeof later): number[] =>
      one!.accepted
        .filter((fork) => !other!.accepted.some((same) => forkKey(same) === forkKey(fork)))
        .map(({ block }) => block);
    const resource = titleOf(consortium);
    const { margin, earliest } = later!;
    if (!isLive) unknown(`The height of the chain of ${resource}: a transition that is near or past is refused.`);
    const time = `Restarting every node takes up to ${margin} blocks`;
    const message =
      isLive && earliest !== undefined
        ? `${time}, so the earliest block for a transition is ${earliest} now. Leave time for the review.`
        : `${time}, so a transition must be further ahead than that when it is applied.`;
    return [
      ...only(later, earlier).map((block): Effect => {
        const message = `The transition at block ${block} cannot be changed or removed once it is ${margin} blocks away.`;
        return {
          section: 'irreversible',
          severity: 'Danger',
          reason: 'TransitionAccepted',
          resource,
          message,
          details: { block },
        };
      }),
      ...only(earlier, later).map((block): Effect => {
        const message = `The transition at block ${block} is withdrawn.`;
        return {
          section: 'validators',
          severity: 'Danger',
          reason: 'TransitionWithdrawn',
          resource,
          message,
          details: { block },
        };
      }),
      {
        section: 'validators',
        severity: 'Info',
        reason: 'EarliestTransition',
        resource,
        message,
        details: { margin, earliest: isLive ? earliest : undefined },
      },
    ];
  });
}
