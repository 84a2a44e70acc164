/**
 * Collects garbage early while large messages pass. V8 paces itself by its heap limit and ignores the container's, so
 * the leftover copies of a few responses would exceed the container's memory (ADR 0042).
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const MIB = 1024 * 1024;

/** Bytes of large messages between two checks. */
const CHECK_BYTES = 4 * MIB;

/** Size of heap plus buffers above which a check collects. An idle gateway uses about half of this. */
const COLLECT_BYTES = 96 * MIB;

/** Resident memory above which a collection also compacts the heap and returns its free pages, which takes longer. */
const COMPACT_BYTES = 256 * MIB;

type Collect = (options?: { type: 'major'; execution: 'sync'; flavor: 'last-resort' }) => void;

let collect: Collect | undefined;
let sinceCheck = 0;

/** Call only in the gateway process. */
export function enableEarlyCollection(): void {
  setFlagsFromString('--expose-gc');
  // V8 would take these repeated collections for thrashing, and abort once four fifths of the heap are in use.
  setFlagsFromString('--no-detect-ineffective-gcs-near-heap-limit');
  collect = runInNewContext('gc') as Collect;
}

/**
 * Reports that a large message has grown by `bytes`, or is about to be copied. May pause for a full collection. Without
 * the report before a copy, responses that end together would keep all of their copies at once.
 */
export function noteLargeMessage(bytes: number): void {
  sinceCheck += bytes;
  if (collect === undefined || sinceCheck < CHECK_BYTES) return;
  sinceCheck = 0;
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
  if (heap + buffers < COLLECT_BYTES) return;
  if (process.memoryUsage.rss() < COMPACT_BYTES) collect();
  else collect({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  // Memory that is still in use must not cause a collection at every check.
  sinceCheck = -2 * CHECK_BYTES;
}
