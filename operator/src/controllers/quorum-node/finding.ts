import type { Reason } from '../../domain/reasons/quorum-node.ts';
import type { NodeObservation } from './observation.ts';

/**
 * Something that stands in the way of a node.
 * `waiting`: ends by itself, when what is missing appears. `stalled`: a person must change this resource or another.
 */
export interface Finding {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: Reason;
  readonly message: string;
  /** What must not be made while it holds: all children, the pod's template, or only the first pod. */
  readonly blocks: 'children' | 'template' | 'start';
}

/** Looks at one thing; undefined when it is as it should be. */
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
