/**
 * Seals a log collector's files and copies them to the backup directory. Each exported segment gets a chained, signed
 * entry in a manifest. The `log-export` CronJob runs this.
 */
import { createHash, hash } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { keccak256, SigningKey, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import { GENESIS } from './chain.ts';

export const MANIFEST = 'manifest.ndjson';
const DOMAIN = 'quorum-operator log export v1\n';
/** Maximum size of a segment, which is held in memory. */
const SEGMENT_BYTES = 16 * 1024 * 1024;

/** A run of whole lines from one collector file, as stored in the backup directory. */
export interface Segment {
  format: 1;
  /** Starts at 1. */
  number: number;
  /** Hash of the previous manifest entry. */
  previous: string;
  time: string;
  /** The collector's file. `offset` is where the segment begins in it. */
  source: string;
  offset: number;
  bytes: number;
  lines: number;
  sha256: string;
  /** Path in the backup directory. */
  file: string;
  publicKey: string;
}

export interface SealedSegment {
  segment: Segment;
  hash: string;
  signature: string;
}

export interface SealOptions {
  logs: string;
  backup: string;
  /** secp256k1 private key, 0x and hex. */
  key: string;
  retentionDays: number;
  now?: Date;
}

export function segmentHash(segment: Segment): string {
  return hash('sha256', canonicalJson(segment), 'hex');
}

export function segmentDigest(segment: Segment): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(segment)));
}

export function readManifest(backup: string): SealedSegment[] {
  const path = join(backup, MANIFEST);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line) as SealedSegment);
}

/**
 * Seals new lines. A segment is flushed before its manifest entry, so an interrupted run is repeated without loss.
 * Segments past the retention period are removed, but their entries stay to keep the chain intact.
 * @returns the number of new segments
 */
export function sealLogs({ logs, backup, key, retentionDays, now = new Date() }: SealOptions): number {
  mkdirSync(backup, { recursive: true });
  const signer = new SigningKey(key);
  dropTorn(join(backup, MANIFEST));
  const manifest = readManifest(backup);
  const sources = filesOf(logs);
  const ends = sealedOffsets(logs, sources, manifest);
  let previous = manifest.at(-1)?.hash ?? GENESIS;
  let number = manifest.at(-1)?.segment.number ?? 0;
  let fresh = 0;
  for (const source of sources) {
    let offset = ends.get(source) ?? 0;
    for (;;) {
      const piece = wholeLines(join(logs, source), offset);
      if (piece.length === 0) break;
      number += 1;
      const file = `segments/${String(number).padStart(10, '0')}.log`;
      writeFlushed(join(backup, file), piece);
      const segment: Segment = {
        format: 1,
        number,
        previous,
        time: now.toISOString(),
        source,
        offset,
        bytes: piece.length,
        lines: piece.reduce((count, byte) => count + (byte === 10 ? 1 : 0), 0),
        sha256: createHash('sha256').update(piece).digest('hex'),
        file,
        publicKey: signer.publicKey,
      };
      const sealed: SealedSegment = {
        segment,
        hash: segmentHash(segment),
        signature: signer.sign(segmentDigest(segment)).serialized,
      };
      appendFileSync(join(backup, MANIFEST), `${canonicalJson(sealed)}\n`, { flush: true });
      previous = sealed.hash;
      offset += piece.length;
      fresh += 1;
    }
  }
  retain(backup, manifest, new Date(now.getTime() - retentionDays * 86_400_000));
  return fresh;
}

/** Truncates a partial manifest entry left by a killed run or a full volume. Its segment is then sealed again. */
function dropTorn(manifest: string): void {
  if (!existsSync(manifest)) return;
  const bytes = readFileSync(manifest);
  const whole = bytes.lastIndexOf(10) + 1;
  if (whole < bytes.length) truncateSync(manifest, whole);
}

/**
 * Returns the offset up to which each file is sealed. A rotated file continues under its new name, and the old name
 * restarts at 0.
 */
function sealedOffsets(
  logs: string,
  sources: readonly string[],
  manifest: readonly SealedSegment[],
): Map<string, number> {
  const last = new Map(manifest.map(({ segment }) => [segment.source, segment]));
  const ends = new Map<string, number>();
  const take = (source: string, segment: Segment) => {
    if (!containsSegment(join(logs, source), segment)) return false;
    ends.set(source, segment.offset + segment.bytes);
    return true;
  };
  const renamed = sources
    .flatMap((source) => last.get(source) ?? [])
    .filter((segment) => !take(segment.source, segment));
  for (const source of sources) if (!ends.has(source)) renamed.some((segment) => take(source, segment));
  return ends;
}

function containsSegment(file: string, { offset, bytes, sha256 }: Segment): boolean {
  return (
    createHash('sha256')
      .update(readAt(file, offset, bytes))
      .digest('hex') === sha256
  );
}

function filesOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();
}

/** Reads the next segment, up to its last line feed. Empty if there is no complete line yet. */
function wholeLines(file: string, offset: number): Buffer {
  const bytes = readAt(file, offset, SEGMENT_BYTES);
  return bytes.subarray(0, bytes.lastIndexOf(10) + 1);
}

function readAt(file: string, offset: number, bytes: number): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const buffer = Buffer.alloc(Math.min(bytes, Math.max(statSync(file).size - offset, 0)));
    return buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, offset));
  } finally {
    closeSync(descriptor);
  }
}

function writeFlushed(path: string, bytes: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  // A file left by an interrupted run is read-only, so remove it first.
  rmSync(path, { force: true });
  writeFileSync(path, bytes, { mode: 0o440, flush: true });
  const folder = openSync(dirname(path), 'r');
  fsyncSync(folder);
  closeSync(folder);
}

function retain(backup: string, manifest: readonly SealedSegment[], before: Date): void {
  for (const { segment } of manifest)
    if (new Date(segment.time) < before) rmSync(join(backup, segment.file), { force: true });
}
