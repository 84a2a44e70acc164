/** Lines of an export of the audit log, and whether they have the form of one. */
import { canonicalJson } from '../../base/canonical-json.ts';
import { type Checkpoint, formerHash, type Head, type SignedCheckpoint, sha256 } from './chain.ts';
import type { Gap, Purpose } from './entry.ts';

/** An entry, as its line has it. */
export interface EntryLine {
  head: Head;
  previous: string;
  /** The hash as it should be. */
  computed: string;
  /** The loss that the entry records, if it is such an entry. */
  gap?: Gap;
}

/** @returns what a line holds, or why it is no line of an export */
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
  if (typeof entry === 'string' && isPlace(rest) && Object.keys(rest).length === 3) {
    const { writer, sequence, previous } = rest;
    return { head: { writer, sequence, hash }, previous, computed: formerHash(previous, sequence, entry) };
  }
  if (isPlace(entry) && Object.keys(rest).length === 0) {
    const { writer, sequence, previous } = entry;
    const line = { head: { writer, sequence, hash }, previous, computed: sha256(canonicalJson(entry)) };
    const { purpose } = entry as { purpose?: Purpose };
    if (purpose?.kind !== 'gap') return line;
    const { kind: _, ...gap } = purpose;
    return { ...line, gap };
  }
  return 'the line is not an audit entry or checkpoint';
}

function isPlace(value: unknown): value is { writer: string; sequence: number; previous: string } {
  if (typeof value !== 'object' || value === null) return false;
  const { writer, sequence, previous } = value as Record<string, unknown>;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof previous === 'string';
}

/** True for a value with the form of a checkpoint, and nothing more; its signature is another question. */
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
