import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { oneLine, table } from '../base/table.ts';
import { type Freshness, isOutdated, renderFreshness } from '../cluster/freshness.ts';
import { noneFound } from '../cluster/namespaces.ts';
import { conditionOf } from '../status/conditions.ts';
import { type NodeProgress, progressOf, rejection } from './progress.ts';

export interface RolloutState {
  readonly consortiums: readonly Consortium[];
  readonly nodes: readonly QuorumNode[];
  readonly freshness?: Freshness;
}

/** `stale` means that the operator has yet to observe a change. */
export type Outcome = 'complete' | 'underway' | 'stale' | 'broken';

const BROKEN: readonly NodeProgress['phase'][] = ['Failed', 'RolledBack', 'Failing', 'Blocked'];

export function allProgress({ consortiums, nodes }: RolloutState): NodeProgress[] {
  return consortiums.flatMap((consortium) => progressOf(consortium, nodes));
}

export function outcomeOf(state: RolloutState): Outcome {
  const nodes = allProgress(state);
  const isBroken =
    state.freshness?.operator.state === 'stopped' ||
    nodes.some(({ phase }) => BROKEN.includes(phase)) ||
    state.consortiums.some((consortium) => !isOutdated(consortium) && obstacles(consortium).length > 0);
  if (isBroken) return 'broken';
  if (state.freshness?.stale) return 'stale';
  return nodes.every(({ upToDate }) => upToDate) ? 'complete' : 'underway';
}

/** One line per node in rollout order. */
export function renderRollout(state: RolloutState, namespaces: readonly string[] = []): string {
  if (state.consortiums.length === 0)
    return noneFound(namespaces.length === 0 ? 'Consortium' : 'QuorumNode', namespaces);
  const warning = state.freshness ? renderFreshness(state.freshness) : '';
  return warning + state.consortiums.map((consortium) => renderConsortium(consortium, state)).join('\n');
}

function renderConsortium(consortium: Consortium, state: RolloutState): string {
  const nodes = progressOf(consortium, state.nodes);
  const paused = consortium.spec.rollout?.paused === true ? ', paused' : '';
  const rows = nodes.map(({ node, role, phase, image, message }) => [
    node,
    role,
    phase,
    image ?? '-',
    oneLine(message) || '-',
  ]);
  return [
    `Consortium ${consortium.metadata.name}${paused}: ${count(nodes, state)}.`,
    ...obstacles(consortium),
    '',
    table([['NODE', 'ROLE', 'PHASE', 'IMAGE', 'MESSAGE'], ...rows]),
  ].join('\n');
}

function count(nodes: readonly NodeProgress[], { freshness }: RolloutState): string {
  const done = `${nodes.filter(({ upToDate }) => upToDate).length} of ${nodes.length} nodes`;
  const unknown = nodes.filter(({ phase }) => phase === 'Unknown' || phase === 'Suspended').length;
  if (unknown > 0 && unknown === nodes.length) return 'progress is unknown';
  if (freshness?.operator.state === 'stopped')
    return `progress is unknown; ${done} were up to date when the operator stopped`;
  return `${done} are up to date${unknown > 0 ? `, ${unknown} unknown` : ''}`;
}

/** A halted chain, and whatever keeps the Consortium's spec from reaching its nodes. */
function obstacles(consortium: Consortium): string[] {
  const [progress, stalled] = [conditionOf(consortium, 'ChainProgressing'), conditionOf(consortium, 'Stalled')];
  const found = [
    ...(progress?.status === 'False' ? [`${progress.reason}: ${progress.message}`] : []),
    ...(stalled?.status === 'True' ? [`${stalled.reason}: ${stalled.message}`] : []),
    rejection(consortium) ?? [],
  ];
  return [...new Set(found.flat())];
}
