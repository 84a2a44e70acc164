/** What the observer's tables give and take. */
import type { Previous } from './events.ts';

export type ScanKind = 'head' | 'fill' | 'rescan';

/** A range that is worked through, and how far it is. */
export interface Scan {
  id: number;
  kind: ScanKind;
  next: number;
  /** Undefined: goes on for ever. */
  last: number | undefined;
  /** The block before `next`, where it is known. */
  previous: Previous | undefined;
}

/** What was stored of blocks that the chain no longer has. */
export interface TakenBack {
  readonly blocks: readonly { proposer: string; round: number; committers: string[]; missed: string[]; gas: string }[];
  readonly transactions: readonly { from: string; kind: string; contract: boolean; failed: boolean }[];
}

/** Something seen beside the chain. */
export interface ObservedEvent {
  /** The same for the same thing, so that it is stored once. */
  id: string;
  /** RFC 3339. */
  time: string;
  event: string;
  node: string;
  subject: string;
  member?: string | undefined;
  detail: object;
}
