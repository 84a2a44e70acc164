import type { Reason } from '../../domain/reasons/quorum-node.ts';
import type { NodeObservation } from './observation.ts';

/** A problem that blocks a node. `waiting` resolves by itself, and `stalled` needs user action. */
export interface Finding {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: Reason;
  readonly message: string;
  /** The objects held back: all children, the pod template, or only the first pod. */
  readonly blocks: 'children' | 'template' | 'start';
}

export type Policy = (observation: NodeObservation) => Finding | undefined;

export const waiting = (reason: Reason, message: string, blocks: Finding['blocks'] = 'template'): Finding => ({
  kind: 'waiting',
  reason,
  message,
  blocks,
});
export const stalled = (reason: Reason, message: string, blocks: Finding['blocks'] = 'children'): Finding => ({
  kind: 'stalled',
  reason,
  message,
  blocks,
});
