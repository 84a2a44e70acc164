/**
 * Renders the chain's state from stored status. While blocks arrive, the operator rewrites `status.lastBlock` only once
 * a minute. Its time gives the age of the node's newest block only while the node reports `BlocksStale`.
 */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { age } from '../base/table.ts';
import { validatorCount } from '../cluster/read.ts';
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

/**
 * Whether a validator is sealing, or undefined if it is unreachable. The `Sealing` condition alone is True on any node
 * that receives blocks.
 */
export function isSealing(node: QuorumNode): boolean | undefined {
  const status = conditionOf(node, 'Sealing')?.status;
  if (status === undefined || status === 'Unknown') return undefined;
  return status === 'True' && node.status?.validator !== false;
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
  if (current) return `new blocks are arriving; height ${current.number} or more (recorded once a minute)`;
  if (stale) return `no new blocks; the newest is block ${stale.number}, ${age(new Date(stale.time), now)} old`;
  return unknown ? `unknown; the last recorded height is ${unknown.number}` : 'no block has been recorded';
}

export function renderSealing(consortium: Consortium, nodes: readonly QuorumNode[], isUpdated: boolean): string {
  const { spec } = consortium;
  const total = validatorCount(consortium);
  if (total === 0) return 'run by others; no node has reported the set yet';
  const shown = nodes.filter((node) =>
    spec.validators.some((one) => one.organization === node.spec.organization && one.node === node.metadata.name),
  );
  const sealing = `${shown.filter(isSealing).length} of ${shown.length}`;
  const needed = Math.ceil((2 * total) / 3);
  const when = isUpdated ? '' : ' when last checked';
  if (shown.length === total && total === spec.validators.length) return `${sealing} sealing${when}, ${needed} needed`;
  const network = `the network has ${total} and needs ${needed}`;
  if (spec.validators.length === 0) return `run by others; ${network}`;
  return shown.length === 0 ? `none selected; ${network}` : `${sealing} listed here are sealing${when}; ${network}`;
}
