import type {
  ChecklistCause,
  ChecklistReport,
  ControlReport,
  ScopeVerdict,
  VerdictName,
} from '@quorum-operator/common/api/checklist-report.ts';
import {
  countResults,
  type Result,
  type ResultCounts,
  worstResult,
} from '@quorum-operator/common/api/checklist-results.ts';

/** Time beyond the report's `heartbeatSeconds` after which it is stale. */
const GRACE_SECONDS = 60;

export const STALE = 'The report is stale:';

/** The verdict of one control for one object. */
export type Row = ScopeVerdict & {
  /** Age of the observation when the report was written. */
  readonly ageSeconds?: number | undefined;
};

export interface ControlView {
  readonly id: string;
  readonly sentence: string;
  readonly enforcedBy: string;
  readonly notObserved?: string | undefined;
  /** Time since which the control has had its result, RFC 3339. */
  readonly since?: string | undefined;
  /** The first of Fail, Attested, Pass and NotApplicable that any row has. */
  readonly verdict: VerdictName;
  /** Whether the control fails only on requirements that Development relaxes. */
  readonly relaxed: boolean;
  readonly result: Result;
  readonly rows: readonly Row[];
}

export interface ChecklistView {
  readonly consortium: string;
  /** Host of the API server that the report was read from. */
  readonly server?: string | undefined;
  /** Absent if the report does not describe the network. */
  readonly network?: ChecklistReport['network'];
  readonly generatedAt: string;
  /** Creation time of this view, RFC 3339. */
  readonly readAt: string;
  /** Warning that is set when no operator updates the report. */
  readonly stale?: string | undefined;
  /** Description of the selection. Absent if all controls are shown. */
  readonly selection?: string | undefined;
  /** Controls by verdict. Fail includes those that are unknown or not required. */
  readonly summary: Readonly<Record<VerdictName, number>>;
  /** Number of failing controls that Development does not require. */
  readonly relaxed: number;
  /** Controls of the whole report by result, regardless of the selection. */
  readonly results: ResultCounts;
  /** Causes that hide a selected control. */
  readonly causes: readonly ChecklistCause[];
  readonly controls: readonly ControlView[];
}

export interface Selection {
  /** Control IDs, or groups such as `host`. Empty selects all. */
  readonly controls?: readonly string[];
  /** Selects only the failing rows of failing controls. */
  readonly failing?: boolean;
}

/** @throws Error for an unknown control */
export function buildView(
  report: ChecklistReport,
  now: Date,
  { controls = [], failing = false }: Selection = {},
): ChecklistView {
  const all = report.controls.map((control) => controlView(control, report.generatedAt));
  for (const selector of controls) {
    if (!all.some(({ id }) => matches(id, selector))) {
      throw new Error(`there is no control ${selector}. The controls are: ${all.map(({ id }) => id).join(', ')}`);
    }
  }
  const chosen = all
    .filter(({ id }) => controls.length === 0 || controls.some((selector) => matches(id, selector)))
    .filter(({ verdict }) => !failing || verdict === 'Fail')
    .map((control) =>
      failing ? { ...control, rows: control.rows.filter(({ verdict }) => verdict === 'Fail') } : control,
    );
  const parts = [...(controls.length > 0 ? [controls.join(', ')] : []), ...(failing ? ['failing ones only'] : [])];
  return {
    consortium: report.metadata.name,
    generatedAt: report.generatedAt,
    readAt: now.toISOString(),
    stale: staleness(report, now),
    selection: parts.length === 0 ? undefined : parts.join('; '),
    summary: counts(all),
    relaxed: all.filter(({ relaxed }) => relaxed).length,
    results: countResults(all.map(({ result }) => result)),
    causes: (report.causes ?? []).filter((cause) => chosen.some(({ id }) => cause.controls.includes(id))),
    network: report.network,
    controls: chosen,
  };
}

export function passes({ stale, controls }: ChecklistView): boolean {
  return stale === undefined && controls.every(({ verdict }) => verdict !== 'Fail');
}

export function groups(controls: readonly ControlView[]): [string, ControlView[]][] {
  return [...Map.groupBy(controls, ({ id }) => id.split('.')[0]!)];
}

export function subject({ kind, namespace, name }: Pick<Row, 'kind' | 'namespace' | 'name'>): string {
  return `${kind} ${namespace === '' ? name : `${namespace}/${name}`}`;
}

/** Formats seconds as `12s`, `5m`, `3h` or `41d`. */
export function duration(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

function matches(id: string, selector: string): boolean {
  return id === selector || id.startsWith(`${selector}.`);
}

function controlView(
  { id, sentence, enforcedBy, notObserved, since, scopes }: ControlReport,
  generatedAt: string,
): ControlView {
  const rows = scopes.map((scope) => rowOf(scope, generatedAt));
  const worst = (['Fail', 'Attested', 'Pass'] as const).find((verdict) => rows.some((row) => row.verdict === verdict));
  const result = worstResult(rows);
  return {
    id,
    sentence,
    enforcedBy,
    notObserved,
    since: result === worstResult(scopes) ? since : undefined,
    verdict: worst ?? 'NotApplicable',
    relaxed: result === 'NotRequired',
    result,
    rows,
  };
}

/** Adds the observation's age, and turns a Pass that exceeds its age limit into a Fail. */
function rowOf(scope: ScopeVerdict, generatedAt: string): Row {
  if (scope.observedAt === undefined) return scope;
  const ageSeconds = Math.max(0, (Date.parse(generatedAt) - Date.parse(scope.observedAt)) / 1000);
  if (scope.verdict !== 'Pass' || scope.maxAgeSeconds === 0 || ageSeconds <= scope.maxAgeSeconds) {
    return { ...scope, ageSeconds };
  }
  return {
    ...scope,
    ageSeconds,
    verdict: 'Fail',
    unknown: true,
    since: undefined,
    reason: `the observation is ${duration(ageSeconds)} old, which exceeds the age limit of ${duration(scope.maxAgeSeconds)}`,
    remedy: 'Check that the operator is running and can reach the pods.',
  };
}

export function staleness(
  { generatedAt, heartbeatSeconds }: Pick<ChecklistReport, 'generatedAt' | 'heartbeatSeconds'>,
  now: Date,
): string | undefined {
  const seconds = (now.getTime() - Date.parse(generatedAt)) / 1000;
  if (seconds <= heartbeatSeconds + GRACE_SECONDS) return undefined;
  return `${STALE} no operator has updated it for ${duration(seconds)}. An update is due every ${duration(heartbeatSeconds)}, so its verdicts are not valid. Check the operator's pods and logs.`;
}

function counts(controls: readonly ControlView[]): Record<VerdictName, number> {
  const of = (verdict: VerdictName) => controls.filter((control) => control.verdict === verdict).length;
  return { Pass: of('Pass'), Fail: of('Fail'), Attested: of('Attested'), NotApplicable: of('NotApplicable') };
}
