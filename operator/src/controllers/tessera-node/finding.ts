import type { Reason } from '../../domain/reasons/tessera-node.ts';
import type { TesseraObservation } from './observation.ts';

/** Something that stands in the way of a transaction manager; see the QuorumNode's of the same name. */
export interface Finding {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: Reason;
  readonly message: string;
  /** What must not be made while it holds: all children, the pod's template, or only the first pod. */
  readonly blocks: 'children' | 'template' | 'start';
}

export type Policy = (observation: TesseraObservation) => Finding | undefined;

export const waiting = (reason: Reason, message: string, blocks: Finding['blocks'] = 'template'): Finding => ({
  kind: 'waiting',
  reason,
  message,
  blocks,
});

export const stalled = (reason: Reason, message: string): Finding => ({
  kind: 'stalled',
  reason,
  message,
  blocks: 'template',
});
