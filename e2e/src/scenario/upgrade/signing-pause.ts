import type { Attempt } from '../../../fixtures/client/pay.ts';

export interface SigningPause {
  /** Includes the client's own wait between two payments. */
  readonly seconds: number;
  /** Time of the last signature before the pause, in milliseconds since the epoch. */
  readonly from: number;
  /** The distinct causes of the failures during the pause. */
  readonly causes: readonly string[];
}

/** Finds the longest time between two signed payments. Throws unless the first and the last attempt are signed. */
export function longestPause(attempts: readonly Attempt[]): SigningPause {
  const signed = attempts.filter(({ outcome }) => outcome === 'signed');
  if (signed.length < 2 || signed[0] !== attempts[0] || signed.at(-1) !== attempts.at(-1))
    throw new Error('a pause can be measured only between two signed payments');
  const gaps = signed.slice(1).map(({ at }, index) => ({ from: signed[index]!.at, to: at }));
  const { from, to } = gaps.reduce((longest, gap) => (gap.to - gap.from > longest.to - longest.from ? gap : longest));
  const causes = attempts.flatMap((each) => ('cause' in each && each.at > from && each.at < to ? each.cause : []));
  return { seconds: (to - from) / 1000, from, causes: [...new Set(causes)] };
}
