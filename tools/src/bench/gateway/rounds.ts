import { median } from '../statistics.ts';

/** One round's samples of the subject and its baseline. */
export interface Pair<Sample> {
  readonly ours: Sample;
  readonly baseline: Sample;
}

/** Measures both sides once per round. The side that goes first alternates. */
export async function inTurns<Sample>(
  rounds: number,
  sides: Pair<() => Promise<Sample>>,
  report: (pair: Pair<Sample>) => void,
): Promise<Pair<Sample>[]> {
  const pairs: Pair<Sample>[] = [];
  while (pairs.length < rounds) {
    const pair =
      pairs.length % 2 === 0
        ? { baseline: await sides.baseline(), ours: await sides.ours() }
        : { ours: await sides.ours(), baseline: await sides.baseline() };
    pairs.push(pair);
    report(pair);
  }
  return pairs;
}

/** Medians over the rounds. The ratio is taken within each round, because a host's speed drifts between rounds. */
export function medians<Key extends string>(
  pairs: readonly Pair<Readonly<Record<Key, number>>>[],
  key: Key,
): Pair<number> & { ratio: number } {
  return {
    ours: median(pairs.map(({ ours }) => ours[key])),
    baseline: median(pairs.map(({ baseline }) => baseline[key])),
    ratio: median(pairs.map(({ ours, baseline }) => ours[key] / baseline[key])),
  };
}

export function pairText<Key extends string>({ ours, baseline }: Pair<Readonly<Record<Key, number>>>): string {
  const short = (value: number) => Number(value.toPrecision(3));
  return (Object.keys(ours) as Key[]).map((key) => `${key} ${short(ours[key])}/${short(baseline[key])}`).join(', ');
}
