import type { FileResult } from './journal.ts';
import type { Tally } from './tally.ts';

export function counts({ passed, failed, skipped }: Tally): string {
  return `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`;
}

/** One count per cause, the largest first. With `names`, each is followed by its tests. */
export function skipLines({ skipped }: Tally, names: boolean): string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)]
    .sort(([, a], [, b]) => b.length - a.length)
    .flatMap(([reason, tests]) => [
      `${String(tests.length).padStart(4)}  ${reason}`,
      ...(names ? tests.map(({ name }) => `        ${name}`) : []),
    ]);
}

export function slowestLines(results: readonly FileResult[]): string[] {
  return results
    .toSorted((a, b) => b.seconds - a.seconds)
    .slice(0, 10)
    .map(({ file, seconds }) => `${seconds.toFixed(0).padStart(4)} s  ${file}`);
}
