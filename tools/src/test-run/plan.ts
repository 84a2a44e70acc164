import type { FileResult } from './journal.ts';
import type { Project } from './projects.ts';
import { blockerOf, type Need } from './skips.ts';
import { type Tally, tallyOf } from './tally.ts';

/** This scenario checks the API server's audit log for requests of the others, so they must run again in its cluster. */
export const AUDIT = {
  file: 'e2e/scenarios/zz-least-privilege.e2e.test.ts',
  after: ['backup', 'checklist', 'healing', 'network', 'placement', 'tessera'].map(
    (name) => `e2e/scenarios/${name}.e2e.test.ts`,
  ),
};

/** Whether a run of these files leaves out a scenario whose requests the audit needs. */
export function isAuditIncomplete(files: readonly string[]): boolean {
  return AUDIT.after.some((file) => !files.includes(file));
}

/** `number` counts from 1. */
export interface Shard {
  readonly number: number;
  readonly count: number;
}

/** Deals the files out evenly. The audit stays with the scenarios that it needs. */
export function shardOf(files: readonly string[], { number, count }: Shard): string[] {
  const audited = files.filter((file) => file === AUDIT.file || AUDIT.after.includes(file));
  const shards = Array.from({ length: count }, (_, at) => (at === 0 ? [...audited] : []));
  for (const file of files.filter((each) => !audited.includes(each)))
    shards.reduce((smallest, shard) => (shard.length < smallest.length ? shard : smallest)).push(file);
  return shards[number - 1]!.sort();
}

/** Its long test needs both cores. Beside other files, the API server times out on a Consortium with 500 tenants. */
const RUNS_ALONE = 'operator/src/many-tenants.api.test.ts';

/** Splits files into the batches that run one after another. */
export function batchesOf(files: readonly string[], hasLongTests: boolean): string[][] {
  return [...Map.groupBy(files, (file) => hasLongTests && file === RUNS_ALONE).values()];
}

export interface Plan {
  /** The files to run. */
  readonly left: readonly string[];
  /** Results of an earlier run that still count. */
  readonly kept: readonly FileResult[];
  /** Files that cannot start because a prerequisite is missing. */
  readonly skipped: Tally['skipped'];
}

/**
 * Splits a project's files into those to run, keep and skip. An earlier result is kept if it has no failure and the
 * prerequisites of its skipped tests are still missing.
 */
export function planOf(
  project: Project,
  files: readonly string[],
  absent: readonly Need[],
  earlier: ReadonlyMap<string, FileResult>,
): Plan {
  const skipped = files.flatMap((name) => {
    const need = blockerOf(project, name, absent);
    return need ? { name, reason: `missing ${need.name}` } : [];
  });
  const runnable = files.filter((file) => !skipped.some(({ name }) => name === file));
  const hasPassed = (file: string): boolean => {
    const result = earlier.get(file);
    return result !== undefined && tallyOf(result, absent).failed.length === 0;
  };
  const repeated = runnable.includes(AUDIT.file) && !hasPassed(AUDIT.file) ? AUDIT.after : [];
  const left = runnable.filter((file) => !hasPassed(file) || repeated.includes(file));
  const kept = runnable.flatMap((file) => (left.includes(file) ? [] : (earlier.get(file) ?? [])));
  return { left, kept, skipped };
}
