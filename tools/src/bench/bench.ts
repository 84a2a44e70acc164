import type { Figure } from './figures.ts';

/** A benchmark: one run that yields several figures. */
export interface Bench {
  /** Names of the figures, each starting with `<part>.`. */
  readonly figures: readonly string[];
  /** Returns the reason why the benchmark cannot run on this host, or undefined. */
  missing(): Promise<string | undefined>;
  /** Measures the figures. Stops everything that it started, even on failure. */
  run(log: (line: string) => void): Promise<Figure[]>;
}

/** Selects the benchmarks with a figure whose name starts with one of `names`, or all if `names` is empty. */
export function selectBenches(benches: readonly Bench[], names: readonly string[]): Bench[] {
  if (names.length === 0) return [...benches];
  return benches.filter(({ figures }) => figures.some((figure) => names.some((name) => figure.startsWith(name))));
}
