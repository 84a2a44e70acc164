import type { Figure } from './figures.ts';

export interface Bench {
  /** Names of the figures, each starting with `<part>.`. */
  readonly figures: readonly string[];
  /** Returns the reason why the benchmark cannot run on this host, or undefined. */
  missing(): Promise<string | undefined>;
  /** Stops everything that it started, even on failure. */
  run(log: (line: string) => void): Promise<Figure[]>;
}

export function selectBenches(benches: readonly Bench[], names: readonly string[]): Bench[] {
  if (names.length === 0) return [...benches];
  return benches.filter(({ figures }) => figures.some((figure) => names.some((name) => figure.startsWith(name))));
}
