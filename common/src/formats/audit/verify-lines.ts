import { canonicalJson } from '../../base/canonical-json.ts';
import { type Checkpoint, type Head, legacyEntryHash, type SignedCheckpoint, sha256 } from './chain.ts';
import type { Gap, Purpose } from './entry.ts';

export interface EntryLine {
  head: Head;
  previous: string;
  /** Hash recomputed from the entry's content. */
  computed: string;
  /** The loss that a `gap` entry records. */
  gap?: Gap;
}

/** @returns the parsed line, or a message if the line is invalid */
export function parseLine(text: string): EntryLine | SignedCheckpoint | string {
  let value: Record<string, unknown>;
  try {
    value = JSON.parse(text);
    if (canonicalJson(value) !== text) return 'changed: the line is not in its canonical form';
  } catch {
    return 'changed: the line is not JSON';
  }
  const { entry, hash, ...rest } = value ?? {};
  if (typeof hash !== 'string') return 'the line is not an audit entry or checkpoint';
  if (isSignedCheckpoint(value)) return value;
  if (typeof entry === 'string' && hasChainPosition(rest) && Object.keys(rest).length === 3) {
    const { writer, sequence, previous } = rest;
    return { head: { writer, sequence, hash }, previous, computed: legacyEntryHash(previous, sequence, entry) };
  }
  if (hasChainPosition(entry) && Object.keys(rest).length === 0) {
    const { writer, sequence, previous } = entry;
    const line = { head: { writer, sequence, hash }, previous, computed: sha256(canonicalJson(entry)) };
    const { purpose } = entry as { purpose?: Purpose };
    if (purpose?.kind !== 'gap') return line;
    const { kind: _, ...gap } = purpose;
    return { ...line, gap };
  }
  return 'the line is not an audit entry or checkpoint';
}

function hasChainPosition(value: unknown): value is { writer: string; sequence: number; previous: string } {
  if (typeof value !== 'object' || value === null) return false;
  const { writer, sequence, previous } = value as Record<string, unknown>;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof previous === 'string';
}

/** Whether a value has exactly the shape of a signed checkpoint. Does not verify the signature. */
export function isSignedCheckpoint(value: unknown): value is SignedCheckpoint {
  if (typeof value !== 'object' || value === null) return false;
  const { checkpoint, hash, signature, ...rest } = value as Record<string, unknown>;
  if (Object.keys(rest).length > 0 || typeof hash !== 'string' || typeof signature !== 'string') return false;
  if (typeof checkpoint !== 'object' || checkpoint === null) return false;
  const { number, previous, heads, time } = checkpoint as Partial<Checkpoint>;
  const complete = Number.isSafeInteger(number) && typeof previous === 'string' && typeof time === 'string';
  return complete && Array.isArray(heads) && heads.every(isHead);
}

function isHead(value: unknown): value is Head {
  if (typeof value !== 'object' || value === null) return false;
  const { writer, sequence, hash } = value as Record<string, unknown>;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof hash === 'string';
}
