import type { Previous } from './events.ts';

export type ScanKind = 'head' | 'fill' | 'rescan';

/** A block range being indexed, with its cursor. */
export interface Scan {
  id: number;
  kind: ScanKind;
  next: number;
  /** Undefined for the head scan, which never ends. */
  last: number | undefined;
  /** The block before `next`, if known. */
  previous: Previous | undefined;
  /** Whether the blocks are in the log and the metrics already. */
  logged: boolean;
}

/** Stored rows of the blocks that a reorganization removed. */
export interface RemovedBlocks {
  readonly blocks: readonly { proposer: string; round: number; committers: string[]; missed: string[]; gas: string }[];
  readonly transactions: readonly { from: string; kind: string; contract: boolean; failed: boolean }[];
}

/** An event that is not derived from a block, such as a lost peer. */
export interface ObservedEvent {
  /** Unique per event, so that a retry stores it only once. */
  id: string;
  /** RFC 3339. */
  time: string;
  event: string;
  node: string;
  subject: string;
  member?: string | undefined;
  detail: object;
}
