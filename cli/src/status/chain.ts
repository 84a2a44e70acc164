/**
 * Renders the chain's state from stored status. While blocks arrive, the operator rewrites `status.lastBlock` only once
 * a minute. Its time gives the age of the node's newest block only while the node reports `BlocksStale`.
 */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hibernationMessage } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { isDeclared, isInValidatorSet, validatorCount } from '@quorum-operator/common/api/validator-set.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { age } from '../base/table.ts';
import { conditionOf } from './conditions.ts';

/** `unknown` means that the node is unreachable or is not being checked. */
type Head = 'current' | 'stale' | 'unknown';

/** `isUpdated`: whether an operator keeps the status up to date. */
function headOf(node: QuorumNode, isUpdated: boolean): Head {
  const sealing = conditionOf(node, 'Sealing');
  if (!isUpdated || node.spec.suspend === true || sealing === undefined || sealing.status === 'Unknown')
    return 'unknown';
  return sealing.reason === 'BlocksStale' ? 'stale' : 'current';
}

/** Whether the chain counts the node as a validator. The spec stands in until a node has reported the set. */
export function isValidator(consortium: Consortium, node: QuorumNode): boolean {
  return isInValidatorSet(consortium, node) ?? isDeclared(consortium, node);
}

/**
 * Whether a validator is sealing, or undefined if it is unreachable or suspended. The `Sealing` condition alone is True
 * on any node that receives blocks.
 */
export function isSealing(node: QuorumNode): boolean | undefined {
  if (headOf(node, true) === 'unknown') return undefined;
  return conditionOf(node, 'Sealing')?.status === 'True' && node.status?.validator !== false;
}

/** Counts the sealing validators. One whose state is unknown is neither counted as sealing nor as down. */
export function countSealing(states: readonly (boolean | undefined)[], qualifier = ''): string {
  const unknown = states.filter((state) => state === undefined).length;
  if (unknown === states.length) return `sealing is unknown for ${states.length} of ${states.length}${qualifier}`;
  const sealing = states.filter(Boolean).length;
  if (unknown === 0) return `${sealing} of ${states.length}${qualifier} sealing`;
  const down = states.length - sealing - unknown;
  const known = [...(sealing > 0 ? [`${sealing} sealing`] : []), ...(down > 0 ? [`${down} not sealing`] : [])];
  return `${known.join(', ')} and ${unknown} unknown of ${states.length}${qualifier}`;
}

/**
 * Returns the BLOCK column. A node that receives blocks shows no number: each node's height is recorded at a different
 * time, so the numbers of nodes that are in step would read as lag.
 */
export function blockCell(node: QuorumNode, now: Date, isUpdated: boolean): string {
  const block = node.status?.lastBlock;
  if (block === undefined) return '-';
  const head = headOf(node, isUpdated);
  if (head === 'stale') return `${block.number} (${age(new Date(block.time), now)} old)`;
  return head === 'current' ? 'current' : `unknown (${block.number} when last recorded)`;
}

export function renderChain(nodes: readonly QuorumNode[], now: Date, isUpdated: boolean): string {
  const newest = (head: Head) =>
    nodes
      .filter((node) => headOf(node, isUpdated) === head)
      .flatMap(({ status }) => status?.lastBlock ?? [])
      .sort((a, b) => b.number - a.number)[0];
  const [current, stale, unknown] = [newest('current'), newest('stale'), newest('unknown')];
  if (nodes.some(hibernationMessage))
    return `Hibernated; ${unknown ? `the last recorded height is ${unknown.number}` : 'no block has been recorded'}`;
  if (current) return `new blocks are arriving; height ${current.number} or more (recorded once a minute)`;
  if (stale) return `no new blocks; the newest is block ${stale.number}, ${age(new Date(stale.time), now)} old`;
  return unknown ? `unknown; the last recorded height is ${unknown.number}` : 'no block has been recorded';
}

export function renderSealing(consortium: Consortium, nodes: readonly QuorumNode[], isUpdated: boolean): string {
  const { spec, status } = consortium;
  const shown = nodes.filter((node) => isValidator(consortium, node));
  const total = Math.max(validatorCount(consortium), shown.length);
  if (total === 0) return 'run by others; no node has reported the set yet';
  const needed = quorumSize(total);
  if (status?.hibernation?.phase === 'Stopped')
    return `none runs in this cluster; the network has ${total} and needs ${needed}`;
  const when = isUpdated ? '' : ' when last checked';
  const source = status?.validatorSet ? '' : ' (from the spec; no node has reported the set yet)';
  const states = shown.map(isSealing);
  if (shown.length === total) return `${countSealing(states)}${when}, ${needed} needed${source}`;
  const network = `the network has ${total} and needs ${needed}${source}`;
  if (shown.length > 0) return `${countSealing(states, ' listed here')}${when}; ${network}`;
  return `${spec.validators.some(({ node }) => node !== undefined) ? 'none selected' : 'run by others'}; ${network}`;
}

/** Counts an organization's validators in the chain's set, or its declared ones until a node has reported the set. */
export function validatorsOfOrganization(consortium: Consortium, nodes: readonly QuorumNode[], name: string): number {
  const { spec, status } = consortium;
  const own = <T extends { organization: string }>(all: readonly T[] = []) =>
    all.filter(({ organization }) => organization === name);
  if (!status?.validatorSet) return own(spec.validators).length;
  const addresses = new Set([
    ...own(status.validators).map(({ address }) => address.toLowerCase()),
    ...nodes.filter((node) => node.spec.organization === name).map((node) => node.status?.address?.toLowerCase()),
  ]);
  return status.validatorSet.filter((address) => addresses.has(address)).length;
}
