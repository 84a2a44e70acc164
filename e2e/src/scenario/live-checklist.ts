import type { ChecklistReport, ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

/** What a row of the report has to say. */
export interface Wanted {
  readonly id: string;
  /** Name of the object; all rows of the control where it is absent. */
  readonly name?: string;
  readonly verdict: 'Pass' | 'Attested' | 'Fail';
  readonly reason?: RegExp;
}

/** A row of a report that fails. */
export interface FailingRow {
  readonly id: string;
  readonly name: string;
  readonly reason: string;
}

/** The report of a consortium as the cluster has it now; undefined while there is none. */
export async function liveReport(cluster: Cluster, consortium: string): Promise<ChecklistReport | undefined> {
  const { stdout } = await cluster.kubectl(['get', 'checklistreport', consortium, '--ignore-not-found', '-o', 'json']);
  return stdout.trim() === '' ? undefined : (JSON.parse(stdout) as ChecklistReport);
}

/** Names by control and reason of all rows that fail: `id: reason` to names, in order. */
export function failingRows(rows: readonly FailingRow[]): Record<string, string[]> {
  const by = Map.groupBy(rows, ({ id, reason }) => `${id}: ${reason}`);
  return Object.fromEntries(
    [...by].map(([key, of]) => [key, of.map(({ name }) => name).sort()] as const).sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}

/** Rows of a report that fail: those that environment Development lets go, the others, or both. */
export function failingOf(report: ChecklistReport | undefined, wanted?: { readonly relaxed: boolean }): FailingRow[] {
  return (report?.controls ?? []).flatMap(({ id, scopes }) =>
    scopes
      .filter(({ verdict }) => verdict === 'Fail')
      .filter(({ relaxed = false }) => wanted === undefined || relaxed === wanted.relaxed)
      .map(({ name, reason }) => ({ id, name, reason })),
  );
}

/** Seconds from a fault to the verdict that a user is promised. */
const PROMISED_SECONDS = 60;

/**
 * Rows that say what is wanted and said it too late, by the time that the operator wrote down: how long it takes to read the report does not
 * count.
 * @param since when the fault was there, milliseconds since 1970
 */
export function late(report: ChecklistReport | undefined, wanted: readonly Wanted[], since: number): string[] {
  return wanted.flatMap(({ id, name, verdict, reason }) =>
    (report?.controls.find((control) => control.id === id)?.scopes ?? [])
      .filter((scope) => name === undefined || scope.name === name)
      .filter((scope) => scope.verdict === verdict && (reason?.test(scope.reason) ?? true))
      .map((scope) => ({ scope, seconds: (Date.parse(scope.since ?? '') - since) / 1000 }))
      .filter(({ seconds }) => !(seconds <= PROMISED_SECONDS))
      .map(({ scope, seconds }) => `${id} ${scope.name} is ${verdict} after ${seconds} s: ${scope.reason}`),
  );
}

/** What is wanted and not so, in words; empty when all is so. */
export function unmet(report: ChecklistReport | undefined, wanted: readonly Wanted[]): string[] {
  if (report === undefined) return ['there is no report'];
  return wanted.flatMap(({ id, name, verdict, reason }) => {
    const scopes = report.controls.find((control) => control.id === id)?.scopes ?? [];
    const rows = scopes.filter((scope) => name === undefined || scope.name === name);
    const fits = (scope: ScopeVerdict) => scope.verdict === verdict && (reason?.test(scope.reason) ?? true);
    if (rows.length > 0 && rows.every(fits)) return [];
    const is = rows.filter((row) => !fits(row)).map((row) => `${row.name} ${row.verdict}: ${row.reason}`);
    return [`${id} ${name ?? ''} is to be ${verdict} ${reason ?? ''}, and is ${is.join('; ') || 'not there'}`];
  });
}
