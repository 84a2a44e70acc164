import type { ChecklistReport, ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getIfExists } from '@quorum-operator/tools/cluster/kubectl.ts';

export interface ExpectedRow {
  readonly id: string;
  /** Name of the object. If absent, all rows of the control must match. */
  readonly name?: string;
  readonly verdict: 'Pass' | 'Attested' | 'Fail';
  readonly reason?: RegExp;
}

export interface FailingRow {
  readonly id: string;
  readonly name: string;
  readonly reason: string;
}

export async function liveReport(cluster: Cluster, consortium: string): Promise<ChecklistReport | undefined> {
  return getIfExists<ChecklistReport>(cluster, ['checklistreport', consortium]);
}

export function failingRows(rows: readonly FailingRow[]): Record<string, string[]> {
  const by = Map.groupBy(rows, ({ id, reason }) => `${id}: ${reason}`);
  return Object.fromEntries(
    [...by].map(([key, of]) => [key, of.map(({ name }) => name).sort()] as const).sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}

export function failingOf(report: ChecklistReport | undefined, expected?: { readonly relaxed: boolean }): FailingRow[] {
  return (report?.controls ?? []).flatMap(({ id, scopes }) =>
    scopes
      .filter(({ verdict }) => verdict === 'Fail')
      .filter(({ relaxed = false }) => expected === undefined || relaxed === expected.relaxed)
      .map(({ name, reason }) => ({ id, name, reason })),
  );
}

/** Promised maximum time from a fault to its verdict. */
const PROMISED_SECONDS = 60;

/** Uses the operator's timestamps, so reading the report does not count. `since` is the fault's Unix time in ms. */
export function lateRows(
  report: ChecklistReport | undefined,
  expected: readonly ExpectedRow[],
  since: number,
): string[] {
  return expected.flatMap(({ id, name, verdict, reason }) =>
    (report?.controls.find((control) => control.id === id)?.scopes ?? [])
      .filter((scope) => name === undefined || scope.name === name)
      .filter((scope) => scope.verdict === verdict && (reason?.test(scope.reason) ?? true))
      .map((scope) => ({ scope, seconds: (Date.parse(scope.since ?? '') - since) / 1000 }))
      .filter(({ seconds }) => !(seconds <= PROMISED_SECONDS))
      .map(({ scope, seconds }) => `${id} ${scope.name} is ${verdict} after ${seconds} s: ${scope.reason}`),
  );
}

export function unmetRows(report: ChecklistReport | undefined, expected: readonly ExpectedRow[]): string[] {
  if (report === undefined) return ['there is no report'];
  return expected.flatMap(({ id, name, verdict, reason }) => {
    const scopes = report.controls.find((control) => control.id === id)?.scopes ?? [];
    const rows = scopes.filter((scope) => name === undefined || scope.name === name);
    const fits = (scope: ScopeVerdict) => scope.verdict === verdict && (reason?.test(scope.reason) ?? true);
    if (rows.length > 0 && rows.every(fits)) return [];
    const is = rows.filter((row) => !fits(row)).map((row) => `${row.name} ${row.verdict}: ${row.reason}`);
    return [`${id} ${name ?? ''} is to be ${verdict} ${reason ?? ''}, and is ${is.join('; ') || 'not there'}`];
  });
}
