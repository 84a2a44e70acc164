import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { printable } from '../base/printable.ts';
import { type OperatorState, operatorState } from './operator-lease.ts';

export interface Reported {
  readonly kind: string;
  readonly metadata: { readonly namespace?: string; readonly name: string; readonly generation?: number };
  readonly status?: { readonly conditions?: Condition[] | undefined; readonly operatorNamespace?: string | undefined };
}

/** Whether stored status is current. Part of the JSON output. */
export interface Freshness {
  /** An operator in state `unknown` does not make the status stale. */
  readonly stale: boolean;
  readonly operator: OperatorState;
  /** One sentence per resource whose status the operator has not updated. */
  readonly outdated: readonly string[];
}

export function freshnessOf(
  operator: OperatorState,
  objects: readonly Reported[],
  more: readonly string[] = [],
): Freshness {
  const outdated = [...more, ...objects.filter(isOutdated).map(whyOutdated)];
  return { stale: operator.state === 'stopped' || outdated.length > 0, operator, outdated };
}

/** Never throws. `more` holds additional entries for `outdated`. */
export async function readFreshness(
  client: KubeClient,
  objects: readonly Reported[],
  more: readonly string[] = [],
): Promise<Freshness> {
  const namespaces = new Set(objects.flatMap(({ status }) => status?.operatorNamespace ?? []));
  return freshnessOf(await operatorState(client, [...namespaces]), objects, more);
}

/**
 * Whether the operator has yet to observe the latest spec. `status.observedGeneration` cannot show that, because it
 * also lags while a change is in progress.
 */
export function isOutdated(object: Reported): boolean {
  return (reconciledGeneration(object) ?? 0) < (object.metadata.generation ?? 0);
}

function reconciledGeneration({ status }: Reported): number | undefined {
  return status?.conditions?.find(({ type }) => type === 'Ready')?.observedGeneration;
}

function whyOutdated(object: Reported): string {
  const { namespace, name, generation } = object.metadata;
  const subject = `${object.kind} ${namespace === undefined ? name : `${namespace}/${name}`}`;
  const reconciled = reconciledGeneration(object);
  return reconciled === undefined
    ? `${subject} has no status yet.`
    : `${subject} is at generation ${generation}, and its status describes generation ${reconciled}.`;
}

/** Renders the warnings that precede stored status, and a blank line. Empty if the status is known to be current. */
export function renderFreshness({ operator, outdated }: Freshness): string {
  const lines = [
    ...(operator.state === 'stopped' ? [`Status is stale: ${operator.message}`] : []),
    ...(operator.state === 'unknown' ? [`Status may be stale: ${operator.message}`] : []),
    ...outdated.map((sentence) => `Status is stale: ${sentence}`),
  ];
  return lines.length === 0 ? '' : `${lines.map(printable).join('\n')}\n\n`;
}

/** Writes the freshness warnings to standard error, for output formats that cannot contain them. */
export async function warnIfStale(client: KubeClient, objects: readonly Reported[]): Promise<Freshness> {
  const freshness = await readFreshness(client, objects);
  process.stderr.write(renderFreshness(freshness));
  return freshness;
}
