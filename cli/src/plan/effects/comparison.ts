import type { Settled } from '../model/network.ts';
import { counterpart, ofKind, type Resource } from '../revision.ts';

export interface Comparison {
  readonly before: Settled;
  readonly after: Settled;
  /** Whether `before` was read from a cluster. */
  readonly isLive: boolean;
  /** Records a sentence about something that the plan could not know. */
  unknown(sentence: string): void;
}

/** Pairs the resources of a kind that exist before and after the change. */
export function pairsOf<Kind extends Resource['kind']>(
  { before, after }: Comparison,
  kind: Kind,
): [before: Extract<Resource, { kind: Kind }>, after: Extract<Resource, { kind: Kind }>][] {
  return ofKind(after, kind).flatMap((later) => {
    const earlier = counterpart(before, later);
    return earlier ? [[earlier, later] as [typeof later, typeof later]] : [];
  });
}
