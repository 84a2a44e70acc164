import {
  type ChecklistCause,
  type ChecklistReportContent,
  type ChecklistStatus,
  type ControlReport,
  MAX_CAUSES,
  type ScopeVerdict,
} from '@quorum-operator/common/api/checklist-report.ts';
import {
  causeKey,
  RESULTS,
  type Result,
  resultOf,
  worstResult,
} from '@quorum-operator/common/api/checklist-results.ts';
import { groupByCause } from './causes.ts';
import type { Row } from './evaluate.ts';
import { isSameNetwork, storableNetwork } from './report-network/store.ts';
import { sizeOf, truncate } from './report-size.ts';

/** The report is written at least this often, so that a reader can see that the checklist is still running. */
export const HEARTBEAT_SECONDS = 600;

/** Size limit of a report's controls. etcd accepts 1.5 MB, and `network` has its own limit. */
const MAX_BYTES = 900_000;
const MAX_NAMES = 20;
/** Name suffix of a merged row. It is not valid in an object's name. */
const MERGED_SUFFIX = ' of them';

/** @param before the previous report, which supplies `since` for unchanged rows */
export function reportOf(rows: readonly Row[], now: Date, before?: ChecklistReportContent): ChecklistReportContent {
  const old = byKey(before);
  const since = (id: string, scope: ScopeVerdict) => {
    const was = old.get(rowKey(id, scope));
    const same = was !== undefined && verdictAndReason(was) === verdictAndReason(scope);
    return { ...scope, since: (same ? was.since : undefined) ?? now.toISOString() };
  };
  const causes = causesOf(rows, before, old);
  return {
    generatedAt: now.toISOString(),
    heartbeatSeconds: HEARTBEAT_SECONDS,
    summary: summaryOf(rows),
    causes: causes.length === 0 ? undefined : causes,
    controls: controlsOf(rows).map((control) => ({
      ...control,
      since: unchangedSince(control, before) ?? now.toISOString(),
      scopes: control.scopes.map((scope) => since(control.id, scope)),
    })),
  };
}

/** The rows' own times would overstate a Pass after a failing object is deleted. */
function unchangedSince({ id, scopes }: ControlReport, before: ChecklistReportContent | undefined): string | undefined {
  const was = before?.controls?.find((control) => control.id === id);
  return was && worstResult(was.scopes) === worstResult(scopes) ? was.since : undefined;
}

/** A cause is initial until it hides a verdict that was known, or outlasts the start of its pod. */
function causesOf(
  rows: readonly Row[],
  before: ChecklistReportContent | undefined,
  old: ReadonlyMap<string, ScopeVerdict>,
): ChecklistCause[] {
  const established = new Set(before?.causes?.filter(({ initial }) => !initial).map(causeKey));
  const isFirstCheck = (row: Row) => {
    const last = old.get(rowKey(row.control.id, row));
    return row.verdict.pending && (last === undefined || last.unknown);
  };
  return groupByCause(rows).map(({ cause, rows: hidden }) =>
    !established.has(causeKey(cause)) && hidden.every(isFirstCheck) ? { ...cause, initial: true } : cause,
  );
}

/** Shrinks a report to fit the API server. Rows may be merged, so detect verdict changes only between full reports. */
export function storable(report: ChecklistReportContent): ChecklistReportContent {
  return {
    ...report,
    causes: report.causes?.slice(0, MAX_CAUSES),
    network: report.network && storableNetwork(report.network),
    controls: bounded(report.controls),
  };
}

/**
 * Expands the merged rows of a stored report, which is all that a new operator has. Omits objects that were created
 * later or whose verdict is ambiguous.
 */
export function expandMergedRows(stored: ChecklistReportContent, rows: readonly Row[]): ChecklistReportContent {
  const byControl = Map.groupBy(rows, ({ control }) => control.id);
  const groupKey = ({ kind, namespace }: Pick<ScopeVerdict, 'kind' | 'namespace'>) => `${kind}/${namespace}`;
  const controls = (stored.controls ?? []).map((control) => {
    const merged = Map.groupBy(control.scopes.filter(isMerged), groupKey);
    const known = new Set(control.scopes.map(scopeName));
    const missingRows = (merged.size === 0 ? [] : (byControl.get(control.id) ?? [])).filter(
      (row) => !known.has(scopeName(row)) && Date.parse(row.createdAt ?? '') < Date.parse(stored.generatedAt),
    );
    const found = missingRows.flatMap((row) => {
      const candidates = merged.get(groupKey(row)) ?? [];
      const alike = new Set(candidates.map(({ verdict }) => verdict)).size === 1;
      return alike ? [{ ...oldest(candidates), name: row.name }] : [];
    });
    return { ...control, scopes: [...control.scopes, ...found] };
  });
  return { ...stored, controls };
}

function controlsOf(rows: readonly Row[]): ControlReport[] {
  return [...Map.groupBy(rows, ({ control }) => control)].map(([{ id, sentence, enforcedBy, notObserved }, of]) => ({
    id,
    sentence,
    enforcedBy,
    notObserved,
    scopes: of.map(scopeOf),
  }));
}

function scopeOf({ control, kind, namespace, name, verdict }: Row): ScopeVerdict {
  const { observedAt, remedy } = verdict;
  return {
    kind,
    namespace,
    name,
    verdict: verdict.verdict,
    ...(verdict.relaxed ? { relaxed: true } : {}),
    ...(verdict.unknown ? { unknown: true } : {}),
    reason: truncate(verdict.reason, 1024),
    evidence: truncate(verdict.evidence, 1000),
    ...(observedAt === undefined ? {} : { observedAt: observedAt.toISOString() }),
    maxAgeSeconds: control.maxAgeSeconds,
    ...(remedy === undefined || verdict.verdict !== 'Fail' ? {} : { remedy: truncate(remedy, 1024) }),
  };
}

/** Merges identical rows per namespace if the report is too large, and lists the names in the evidence. */
function bounded(controls: readonly ControlReport[]): ControlReport[] {
  if (sizeOf(controls) <= MAX_BYTES) return [...controls];
  const merged = controls.map((control) => ({ ...control, scopes: mergedScopes(control.scopes) }));
  if (sizeOf(merged) <= MAX_BYTES) return merged;
  for (let limit = 256; ; limit = Math.floor(limit * 0.7)) {
    const cut = merged.map((control) => ({ ...control, scopes: worstScopes(control.scopes, limit) }));
    if (limit === 0 || sizeOf(cut) <= MAX_BYTES) return cut;
  }
}

/** Keeps the worst rows, and merges the others across namespaces, so that the control's result stays the same. */
function worstScopes(scopes: readonly ScopeVerdict[], limit: number): ScopeVerdict[] {
  const sorted = scopes.toSorted((a, b) => RESULTS.indexOf(resultOf(a)) - RESULTS.indexOf(resultOf(b)));
  const others = Map.groupBy(sorted.slice(limit), (scope) => `${scope.kind} ${resultOf(scope)}`);
  const reason = "the reasons are omitted to limit the report's size";
  const merged = [...others.values()].map((rows) =>
    rows.length === 1 ? rows[0]! : { ...mergedRow(rows), namespace: '', reason, remedy: undefined },
  );
  return [...sorted.slice(0, limit), ...merged].map((scope) => ({ ...scope, evidence: truncate(scope.evidence, 120) }));
}

function mergedScopes(scopes: readonly ScopeVerdict[]): ScopeVerdict[] {
  const alike = Map.groupBy(scopes, (scope) => [scope.kind, scope.namespace, verdictAndReason(scope)].join('\n'));
  return [...alike.values()].map((rows) => (rows.length === 1 ? rows[0]! : mergedRow(rows)));
}

function mergedRow(rows: readonly ScopeVerdict[]): ScopeVerdict {
  const total = rows.reduce((sum, row) => sum + (isMerged(row) ? Number.parseInt(row.name, 10) : 1), 0);
  const names = rows.slice(0, MAX_NAMES).map((row) => (isMerged(row) ? row.evidence : row.name));
  const more = rows.length > MAX_NAMES ? ` and ${rows.length - MAX_NAMES} more` : '';
  return {
    ...oldest(rows),
    name: `${total}${MERGED_SUFFIX}`,
    since: rows
      .map(({ since }) => since)
      .sort()
      .at(-1),
    evidence: truncate(`${names.join(', ')}${more}`, 1000),
  };
}

function isMerged({ name }: ScopeVerdict): boolean {
  return name.endsWith(MERGED_SUFFIX);
}

function oldest(scopes: readonly ScopeVerdict[]): ScopeVerdict {
  return scopes.reduce((a, b) => ((a.observedAt ?? '') < (b.observedAt ?? '') ? a : b));
}

function summaryOf(rows: readonly Row[]): ChecklistReportContent['summary'] {
  const { passing, failing, relaxed = 0, unknown = 0, attested, notApplicable } = statusOf(rows);
  const faults = failing - unknown - relaxed;
  return { pass: passing, fail: failing, faults, unknown, relaxed, attested, notApplicable };
}

export function statusOf(rows: readonly Row[]): ChecklistStatus {
  const byId = Map.groupBy(rows, ({ control }) => control.id);
  const byResult = Map.groupBy(byId.keys(), (id) => worstResult(byId.get(id)!.map(({ verdict }) => verdict)));
  const of = (result: Result) => byResult.get(result) ?? [];
  const failingIds = [...of('Fail'), ...of('Unknown'), ...of('NotRequired')];
  const causes = groupByCause(rows).slice(0, MAX_CAUSES);
  return {
    passing: of('Pass').length,
    failing: failingIds.length,
    relaxed: of('NotRequired').length,
    unknown: of('Unknown').length,
    attested: of('Attested').length,
    notApplicable: of('NotApplicable').length,
    failingIds,
    ...(causes.length === 0 ? {} : { causes: causes.map(({ cause }) => cause) }),
  };
}

/**
 * Replaces pending verdicts with those of the previous report until their observations expire, so that a new operator
 * or pod changes nothing.
 * @param breachAt time of the latest forbidden connection; older verdicts that depend on NetworkPolicies are not kept
 */
export function withPending(
  rows: readonly Row[],
  before: ChecklistReportContent | undefined,
  now: Date,
  breachAt?: Date,
): Row[] {
  const old = byKey(before);
  return rows.map((row) => {
    const { verdict, control } = row;
    const last = old.get(rowKey(control.id, row));
    if (last === undefined) return row;
    const outdated = control.dependsOnPolicies && breachAt !== undefined && new Date(last.observedAt ?? 0) < breachAt;
    if (!verdict.pending || outdated || !stillCounts(last, control.maxAgeSeconds, now))
      return { ...row, verdict: { ...verdict, reason: withLast(verdict.reason, last) } };
    const { reason, evidence, remedy, observedAt } = last;
    const kept = { verdict: last.verdict, reason, evidence, ...(remedy === undefined ? {} : { remedy }) };
    return { ...row, verdict: { ...kept, observedAt: new Date(observedAt!), ...(last.relaxed && { relaxed: true }) } };
  });
}

/** An Attested verdict can expire too, if it partly depends on an observation. */
function stillCounts({ verdict, relaxed, observedAt }: ScopeVerdict, maxAgeSeconds: number, now: Date): boolean {
  if (observedAt === undefined || (verdict === 'Fail' && !relaxed)) return false;
  // An operator with a fast clock may have dated the observation in the future.
  return Math.abs(now.getTime() - Date.parse(observedAt)) / 1000 <= maxAgeSeconds;
}

/** Suffix of the reason of a row that has never been observed. */
const NOT_YET = ' yet';
const BEFORE = '; before that it was ';

/**
 * Appends the previous outcome to the reason of a row that is pending again, so that its next verdict counts as a
 * change and not as a first observation.
 */
function withLast(reason: string, last: ScopeVerdict): string {
  if (!reason.endsWith(NOT_YET) || last.reason.endsWith(NOT_YET)) return reason;
  return `${reason}${BEFORE}${last.reason.split(BEFORE)[1] ?? (last.unknown ? 'unknown' : outcome(last))}`;
}

function byKey(report: ChecklistReportContent | undefined): ReadonlyMap<string, ScopeVerdict> {
  return new Map(
    (report?.controls ?? []).flatMap(({ id, scopes }) => scopes.map((scope) => [rowKey(id, scope), scope] as const)),
  );
}

function verdictAndReason({ verdict, relaxed, unknown, reason }: ScopeVerdict): string {
  return `${verdict} ${relaxed === true} ${unknown === true} ${reason}`;
}

/** Identifies a row. Metrics and events use the same `kind/namespace/name` scope. */
export function rowKey(id: string, scope: Pick<ScopeVerdict, 'kind' | 'namespace' | 'name'>): string {
  return `${id} ${scopeName(scope)}`;
}

export function scopeName({ kind, namespace, name }: Pick<ScopeVerdict, 'kind' | 'namespace' | 'name'>): string {
  return namespace === '' ? `${kind}/${name}` : `${kind}/${namespace}/${name}`;
}

/** Whether two reports are equal apart from times and evidence. */
export function hasSameVerdicts(a: ChecklistReportContent | undefined, b: ChecklistReportContent): boolean {
  return a !== undefined && verdictsKey(a) === verdictsKey(b) && isSameNetwork(a.network, b.network);
}

function verdictsKey({ controls, summary, causes }: ChecklistReportContent): string {
  return JSON.stringify([
    summary.faults,
    causes?.map(({ message, initial, controls: hidden }) => [message, initial, hidden]),
    [...(controls ?? [])]
      .sort((x, y) => (x.id < y.id ? -1 : 1))
      .map(({ id, sentence, notObserved, scopes }) => [
        id,
        sentence,
        notObserved,
        scopes.map((scope) => [scopeName(scope), verdictAndReason(scope)]),
      ]),
  ]);
}

export interface VerdictChange {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly scope: ScopeVerdict;
  /** The row became unknown or recovered from that, which the event of its cause reports. */
  readonly followsCause?: true;
}

function outcome({ verdict, relaxed }: ScopeVerdict): string {
  return relaxed ? `relaxed ${verdict}` : verdict;
}

/** A Fail that becomes a relaxed Fail does not count as a change. An unknown row that turns out to be violated does. */
export function verdictChanges(
  before: ChecklistReportContent | undefined,
  after: ChecklistReportContent,
): VerdictChange[] {
  if (before === undefined) return [];
  const old = byKey(before);
  return after.controls.flatMap(({ id, scopes }) =>
    scopes.flatMap((scope): VerdictChange[] => {
      const was = old.get(rowKey(id, scope));
      if (was === undefined) return [];
      const isRevealed = was.unknown && resultOf(scope) === 'Fail';
      const [from, to] = [isRevealed ? 'unknown' : outcome(was), outcome(scope)];
      if (from === to || (scope.relaxed && was.verdict === 'Fail')) return [];
      // A first observation is not a change.
      if (was.reason.endsWith(NOT_YET)) return [];
      const recovers = was.unknown && !isRevealed && !was.reason.endsWith(`${BEFORE}Fail`);
      return [{ id, from, to, scope, ...((scope.unknown || recovers) && { followsCause: true }) }];
    }),
  );
}
