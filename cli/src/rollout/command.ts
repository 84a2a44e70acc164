import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { oneLine, table } from '../base/table.ts';
import { type Freshness, isOutdated, readFreshness, renderFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf, noneFound, organizationsIn } from '../cluster/namespaces.ts';
import { listReadable } from '../cluster/read.ts';

export interface RolloutState {
  readonly consortiums: readonly Consortium[];
  readonly nodes: readonly QuorumNode[];
  readonly freshness?: Freshness;
}

/** One line per node in rollout order, members first. */
export function renderRollout(state: RolloutState, namespaces: readonly string[] = []): string {
  if (state.consortiums.length === 0)
    return noneFound(namespaces.length === 0 ? 'Consortium' : 'QuorumNode', namespaces);
  const warning = state.freshness ? renderFreshness(state.freshness) : '';
  const isStopped = state.freshness?.operator.state === 'stopped';
  return (
    warning +
    state.consortiums
      .map((consortium) => {
        const nodes = nodesOf(state, consortium);
        const paused = consortium.spec.rollout?.paused === true ? ', paused' : '';
        const rows = nodes.map((node) => [
          `${node.metadata.namespace}/${node.metadata.name}`,
          node.spec.role,
          phaseOf(node),
          node.status?.image?.split('@')[0] ?? '-',
          oneLine(obstacle(node) ?? (node.status?.rollout?.message || '-')),
        ]);
        const done = nodes.filter((node) => phaseOf(node) === 'Complete').length;
        const count = isStopped
          ? `progress is unknown; ${done} of ${nodes.length} nodes were up to date when the operator stopped`
          : `${done} of ${nodes.length} nodes are up to date`;
        return [
          `Consortium ${consortium.metadata.name}${paused}: ${count}.`,
          ...[chain(consortium), rejection(consortium)].flatMap((line) => line ?? []),
          '',
          table([['NODE', 'ROLE', 'PHASE', 'IMAGE', 'MESSAGE'], ...rows]),
        ].join('\n');
      })
      .join('\n')
  );
}

export function isBroken(state: RolloutState): boolean {
  const nodes = state.consortiums.flatMap((consortium) => nodesOf(state, consortium));
  return (
    nodes.some(({ status }) => ['Failed', 'RolledBack'].includes(status?.rollout?.phase ?? '')) ||
    nodes.some((node) => obstacle(node) !== undefined) ||
    state.consortiums.some((consortium) => (chain(consortium) ?? rejection(consortium)) !== undefined) ||
    state.freshness?.stale === true
  );
}

/**
 * Derives the phase to display. The stored phase is `Complete` whenever the pod matches its StatefulSet, even if the
 * StatefulSet lacks the latest spec.
 */
function phaseOf(node: QuorumNode): string {
  const phase = node.status?.rollout?.phase;
  if (phase === 'Failed' || phase === 'RolledBack') return phase;
  if (obstacle(node) !== undefined) return 'Blocked';
  if (phase !== 'Complete') return phase ?? 'Starting';
  if (isOutdated(node)) return 'Unknown';
  return conditionOf(node, 'Reconciling')?.status === 'True' ? 'Waiting' : phase;
}

/** The problem that blocks the latest spec until a user acts. A failed rollout has its own phase and message. */
function obstacle(node: QuorumNode): string | undefined {
  const stalled = conditionOf(node, 'Stalled');
  const hasFailed = ['Failed', 'RolledBack'].includes(node.status?.rollout?.phase ?? '');
  return (
    rejection(node) ?? (stalled?.status === 'True' && !hasFailed ? `${stalled.reason}: ${stalled.message}` : undefined)
  );
}

function rejection(object: Consortium | QuorumNode): string | undefined {
  const applied = conditionOf(object, 'Applied');
  const blocks = applied?.status === 'False' && conditionOf(object, 'Ready')?.status !== 'True';
  return blocks ? `${applied.reason}: ${applied.message}` : undefined;
}

function conditionOf({ status }: Consortium | QuorumNode, conditionType: string): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === conditionType);
}

function chain(consortium: Consortium): string | undefined {
  const progress = conditionOf(consortium, 'ChainProgressing');
  return progress?.status === 'False' ? `${progress.reason}: ${progress.message}` : undefined;
}

function nodesOf({ nodes }: RolloutState, consortium: Consortium): QuorumNode[] {
  const rank = ({ spec }: QuorumNode) => (spec.role === 'Member' ? 0 : 1);
  const name = ({ metadata }: QuorumNode) => `${metadata.namespace}/${metadata.name}`;
  return acceptedBy(consortium, nodes).sort((a, b) => rank(a) - rank(b) || name(a).localeCompare(name(b)));
}

async function read(
  client: KubeClient,
  name: string | undefined,
  namespaces: readonly string[],
): Promise<RolloutState> {
  const [consortiums, nodes] = await Promise.all([
    listReadable(client, CONSORTIUMS),
    listReadable(client, QUORUMNODES, namespaces),
  ]);
  // A partial result would look like a completed rollout.
  const missing = [...consortiums.missing, ...nodes.missing];
  if (missing.length > 0) throw new Error(missing.map(explainMissingPermission).join('\n'));
  const found = consortiums.items.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (name !== undefined && found.length === 0) throw new Error(`Consortium ${name} does not exist`);
  const chosen = found.filter(
    (one) => namespaces.length === 0 || organizationsIn(one, namespaces, nodes.items).length > 0,
  );
  const names = new Set(chosen.map(({ metadata }) => metadata.name));
  const own = nodes.items.filter(({ spec }) => names.has(spec.consortiumRef.name));
  return { consortiums: chosen, nodes: own, freshness: await readFreshness(client, [...chosen, ...own]) };
}

/** `NODE -n NAMESPACE` is the same as `NAMESPACE/NODE`. */
function inNamespace(target: string, [namespace, ...more]: readonly string[]): string {
  if (more.length > 0) throw new Error('pause and resume accept only one namespace');
  if (namespace === undefined || target.startsWith(`${namespace}/`)) return target;
  if (target.includes('/'))
    throw new Error(`${target} is not in namespace ${namespace}. Specify the namespace only once`);
  return `${namespace}/${target}`;
}

async function setPaused(client: KubeClient, target: string, paused: boolean): Promise<string> {
  const [namespace, name] = target.split('/') as [string, string | undefined];
  const [type, key]: [ResourceType, { namespace?: string; name: string }] =
    name === undefined ? [CONSORTIUMS, { name: namespace }] : [QUORUMNODES, { namespace, name }];
  await client.patch(type, key, { spec: { rollout: { paused } } }, { fieldManager: 'kubectl-quorum' });
  return `${type.kind} ${target} ${paused ? 'paused' : 'resumed'}\n`;
}

export const rolloutCommand: Runnable = command({
  name: 'rollout',
  description: `Show, pause or resume the node restarts that follow a configuration change.

pause and resume set spec.rollout.paused. With GitOps, set that field in the repository, because the next sync reverts a change made with this command.

Permissions: status needs list on consortiums and quorumnodes. pause and resume need patch on their target.`,
  examples: {
    'Show the progress of a rollout': 'status demo',
    'Pause restarts in the whole network': 'pause demo',
  },
  arguments: '<action> [target]',
  actions: {
    'status [CONSORTIUM]':
      'Show the progress of each node in rollout order. Exits with 1 if a rollout failed or is blocked (by a rejected write or a stalled node), the chain has halted, or the status is stale.',
    'pause TARGET': 'Pause restarts. TARGET is CONSORTIUM, NAMESPACE/NODE, or NODE with -n.',
    'resume TARGET': 'Resume restarts.',
  },
  options: { ...namespaceOptions, ...outputOption, ...clusterOptions },
  async run(values, [action = '', target]) {
    if (!['status', 'pause', 'resume'].includes(action))
      throw new Error('usage: kubectl quorum rollout (status | pause | resume)');
    if (action !== 'status' && target === undefined)
      throw new Error(`rollout ${action} needs a target: CONSORTIUM or NAMESPACE/NODE`);
    const namespaces = namespacesOf(values);
    return withCluster(values, async (client) => {
      if (target !== undefined && action !== 'status') {
        process.stdout.write(await setPaused(client, inNamespace(target, namespaces), action === 'pause'));
        return 0;
      }
      const state = await read(client, target, namespaces);
      process.stdout.write(
        values.output === 'json' ? printableJson(state) : printableLines(renderRollout(state, namespaces)),
      );
      return isBroken(state) ? 1 : 0;
    });
  },
});
