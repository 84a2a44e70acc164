import type { Reason } from '../../domain/reasons/tessera-node.ts';
import type { TesseraObservation } from './observation.ts';

export interface Finding {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: Reason;
  readonly message: string;
  /** Scope that the finding blocks: all children, the pod template, or only the first pod. */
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
