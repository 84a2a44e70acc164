import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { type OperatorState, operatorState } from './operator-lease.ts';

/** A custom resource with the status that the operator stored. */
export interface Reported {
  readonly kind: string;
  readonly metadata: { readonly namespace?: string; readonly name: string; readonly generation?: number };
  readonly status?: { readonly conditions?: Condition[] | undefined; readonly operatorNamespace?: string | undefined };
}

/** Whether stored status describes the present. Part of the JSON output. */
export interface Freshness {
  /** False also when the state of the operator is `unknown`. */
  readonly stale: boolean;
  readonly operator: OperatorState;
  /** One sentence per resource whose status the operator has not updated. */
  readonly outdated: readonly string[];
}

/** @param more further outdated resources */
export function freshnessOf(
  operator: OperatorState,
  objects: readonly Reported[],
  more: readonly string[] = [],
): Freshness {
  const outdated = [...more, ...objects.filter(isOutdated).map(whyOutdated)];
  return { stale: operator.state === 'stopped' || outdated.length > 0, operator, outdated };
}

/** Never throws. @param more as in freshnessOf */
export async function readFreshness(
  client: KubeClient,
  objects: readonly Reported[],
  more: readonly string[] = [],
): Promise<Freshness> {
  const namespaces = new Set(objects.flatMap(({ status }) => status?.operatorNamespace ?? []));
  return freshnessOf(await operatorState(client, [...namespaces]), objects, more);
}

/**
 * The operator has not seen the latest spec. `status.observedGeneration` cannot show that: it also lags while a change is in progress.
 */
export function isOutdated(object: Reported): boolean {
  return (seenGeneration(object) ?? 0) < (object.metadata.generation ?? 0);
}

function seenGeneration({ status }: Reported): number | undefined {
  return status?.conditions?.find(({ type }) => type === 'Ready')?.observedGeneration;
}

function whyOutdated(object: Reported): string {
  const { namespace, name, generation } = object.metadata;
  const subject = `${object.kind} ${namespace === undefined ? name : `${namespace}/${name}`}`;
  const seen = seenGeneration(object);
  return seen === undefined
    ? `${subject} has no status yet.`
    : `${subject} is at generation ${generation}, and its status describes generation ${seen}.`;
}

/** Lines to print above stored status, followed by an empty one. Empty when the status is known to be current. */
export function renderFreshness({ operator, outdated }: Freshness): string {
  const lines = [
    ...(operator.state === 'stopped' ? [`Status is stale: ${operator.message}`] : []),
    ...(operator.state === 'unknown' ? [`Status may be stale: ${operator.message}`] : []),
    ...outdated.map((sentence) => `Status is stale: ${sentence}`),
  ];
  return lines.length === 0 ? '' : `${lines.join('\n')}\n\n`;
}

/** For output that has no place for it: writes the lines of renderFreshness to standard error. */
export async function warnIfStale(client: KubeClient, objects: readonly Reported[]): Promise<Freshness> {
  const freshness = await readFreshness(client, objects);
  process.stderr.write(renderFreshness(freshness));
  return freshness;
}
