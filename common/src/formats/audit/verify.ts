/**
 * Verifies an audit log export offline, one line at a time. It detects changed, removed, moved and duplicated entries,
 * and broken or forged checkpoints. With a separately recorded last checkpoint, it also detects truncation.
 */

import { canonicalJson } from '../../base/canonical-json.ts';
import type { Anchor } from './anchor-data.ts';
import { checkpointDigest, GENESIS, type Head, type SignedCheckpoint, sha256 } from './chain.ts';
import type { Gap } from './entry.ts';
import { parsePublicKey, type Recover, signerOf } from './verify-keys.ts';
import { type EntryLine, parseLine } from './verify-lines.ts';

export { isSignedCheckpoint } from './verify-lines.ts';

export interface VerifyOptions {
  /** Checkpoint signing keys, each 0x04 and 128 hex digits. There are several after a key change. */
  publicKey: string | readonly string[];
  /** The last checkpoint known from a log or an earlier export. The export must contain everything that it covers. */
  lastCheckpoint?: SignedCheckpoint | undefined;
  /** Checkpoints anchored on the chain. The export must contain each of them. */
  anchors?: readonly Anchor[] | undefined;
  /** A known checkpoint after which the export begins. */
  since?: SignedCheckpoint | undefined;
  recover?: Recover;
  /** Maximum number of faults to report. Further faults are only counted. */
  maxFaults?: number;
}

export interface Fault {
  /** 1-based line of the export. Absent for faults in the options. */
  line?: number;
  writer?: string;
  sequence?: number;
  checkpoint?: number;
  what: string;
}

export interface AuditReport {
  ok: boolean;
  faults: Fault[];
  faultsTotal: number;
  entries: number;
  checkpoints: number;
  /** The export's last checkpoint with a valid signature. */
  last: { number: number; time: string; hash: string } | undefined;
  /** Number of anchors whose checkpoints were found. Anchors before the export's beginning are ignored. */
  anchors: number;
  /** Number of entries after the last checkpoint. They could be cut or rewritten without a trace in this file. */
  uncovered: number;
  heads: Head[];
  /** Losses that gateways have recorded in the log. Absent when there are none. */
  gaps?: Gap[];
}

/** @throws Error when a public key in the options is invalid */
export async function verifyAudit(
  lines: Iterable<string> | AsyncIterable<string>,
  options: VerifyOptions,
): Promise<AuditReport> {
  const verifier = new AuditVerifier(options);
  for await (const line of lines) verifier.line(line);
  return verifier.end();
}

/** Streaming verifier. It takes an export's lines in order, without newlines, and retains none. */
export class AuditVerifier {
  readonly #keys: string[];
  readonly #options: VerifyOptions;
  readonly #heads = new Map<string, Head>();
  readonly #faults: Fault[] = [];
  readonly #gaps: Gap[] = [];
  #faultsTotal = 0;
  #line = 0;
  #entries = 0;
  #checkpoints = 0;
  #uncovered = 0;
  #last: AuditReport['last'];
  /** The previous checkpoint line, valid or not, so that each fault is reported once. */
  #previous = { number: 0, hash: GENESIS };
  #writer: string | undefined;
  #foundLast = false;
  /** Hashes of the anchors not found yet, keyed by checkpoint number. */
  readonly #anchors = new Map<number, Set<string>>();
  #anchored = 0;

  constructor(options: VerifyOptions) {
    this.#options = options;
    const keys = typeof options.publicKey === 'string' ? [options.publicKey] : options.publicKey;
    this.#keys = keys.map(parsePublicKey);
    for (const [name, provided] of [
      ['since', options.since] as const,
      ['lastCheckpoint', options.lastCheckpoint] as const,
    ]) {
      if (provided === undefined) continue;
      const what = this.#checkSigned(provided);
      if (what !== undefined) this.#fault({ checkpoint: provided.checkpoint?.number, what: `${name}: ${what}` });
    }
    this.#begin(options);
  }

  #begin({ since, lastCheckpoint, anchors = [] }: VerifyOptions): void {
    for (const { number, hash } of anchors) {
      if (number <= (since?.checkpoint.number ?? 0)) continue;
      this.#anchors.set(number, (this.#anchors.get(number) ?? new Set()).add(hash));
    }
    if (since !== undefined) {
      const { number, heads } = since.checkpoint;
      this.#previous = { number, hash: since.hash };
      for (const head of heads) this.#heads.set(head.writer, head);
    }
    this.#foundLast = lastCheckpoint === undefined || lastCheckpoint.hash === since?.hash;
  }

  line(text: string): void {
    this.#line += 1;
    const value = parseLine(text);
    if (typeof value === 'string') this.#fault({ what: value });
    else if ('checkpoint' in value) this.#checkpoint(value);
    else this.#entry(value);
  }

  /** The last entry of a chain so far. */
  headOf(writer: string): Head {
    return this.#heads.get(writer) ?? { writer, sequence: 0, hash: GENESIS };
  }

  /** Continues a chain at `head`. The caller must have verified the entries between `headOf` and `head`. */
  skipTo(head: Head): void {
    this.#heads.set(head.writer, head);
  }

  #entry({ head, previous, computed, gap }: EntryLine): void {
    if (gap !== undefined) this.#gaps.push(gap);
    this.#entries += 1;
    this.#uncovered += 1;
    const { writer, sequence, hash } = head;
    const where = { writer, sequence };
    const before = this.headOf(writer);
    if (computed !== hash) this.#fault({ ...where, what: 'changed: its hash does not match its content' });
    if (this.#writer !== undefined && writer < this.#writer) {
      this.#fault({ ...where, what: `moved: it follows entries of ${this.#writer}` });
    }
    this.#writer = writer;
    if (sequence <= before.sequence) {
      this.#fault({ ...where, what: `doubled or moved: it follows entry ${before.sequence}` });
      return;
    }
    if (sequence > before.sequence + 1) {
      this.#fault({ ...where, what: `missing before it: ${range(before.sequence + 1, sequence - 1)}` });
    } else if (previous !== before.hash) {
      this.#fault({ ...where, what: `changed: it does not link to entry ${before.sequence}` });
    }
    this.#heads.set(writer, head);
  }

  #checkpoint(signed: SignedCheckpoint): void {
    this.#checkpoints += 1;
    this.#writer = undefined;
    const { number, previous, heads } = signed.checkpoint;
    const fault = (what: string, more: Partial<Fault> = {}) => this.#fault({ checkpoint: number, what, ...more });
    const broken = this.#checkSigned(signed);
    if (broken !== undefined) fault(broken);
    const expected = this.#previous.number + 1;
    if (number < expected) fault(`doubled or moved: it follows checkpoint ${expected - 1}`);
    else if (number > expected) fault(`missing before it: checkpoint ${range(expected, number - 1)}`);
    else if (previous !== this.#previous.hash) fault(`changed: it does not link to checkpoint ${number - 1}`);
    this.#previous = { number, hash: signed.hash };
    if (broken === undefined) {
      for (const difference of this.#differences(heads)) fault(difference.what, difference);
      // Continue from the valid checkpoint's heads, so that each fault is reported once.
      this.#heads.clear();
      for (const head of heads) this.#heads.set(head.writer, head);
      this.#last = { number, time: signed.checkpoint.time, hash: signed.hash };
      this.#uncovered = 0;
    }
    this.#compareWithLast(signed);
    this.#compareWithAnchors(signed);
  }

  #compareWithAnchors({ checkpoint: { number }, hash }: SignedCheckpoint): void {
    const anchors = this.#anchors.get(number);
    if (anchors === undefined) return;
    this.#anchors.delete(number);
    this.#anchored += 1;
    if (anchors.size === 1 && anchors.has(hash)) return;
    this.#fault({ checkpoint: number, what: 'it differs from the checkpoint that is anchored on the chain' });
  }

  #compareWithLast({ checkpoint, hash }: SignedCheckpoint): void {
    const known = this.#options.lastCheckpoint;
    if (known === undefined || checkpoint.number !== known.checkpoint.number) return;
    this.#foundLast = true;
    if (hash !== known.hash) {
      this.#fault({ checkpoint: checkpoint.number, what: 'it differs from the known checkpoint' });
    }
  }

  #differences(heads: Head[]): { writer: string; sequence: number; what: string }[] {
    const found: { writer: string; sequence: number; what: string }[] = [];
    const named = new Set(heads.map(({ writer }) => writer));
    for (const { writer, sequence, hash } of heads) {
      const actual = this.#heads.get(writer);
      const at = actual?.sequence ?? 0;
      if (at < sequence) found.push({ writer, sequence, what: `missing: ${range(at + 1, sequence)}` });
      else if (at > sequence)
        found.push({
          writer,
          sequence: at,
          what: `it precedes a checkpoint that covers this writer only up to entry ${sequence}`,
        });
      else if (actual!.hash !== hash)
        found.push({ writer, sequence, what: 'changed: the checkpoint covers a different entry at this position' });
    }
    for (const { writer, sequence } of this.#heads.values()) {
      if (!named.has(writer))
        found.push({ writer, sequence, what: 'it precedes a checkpoint that does not cover this writer' });
    }
    return found;
  }

  /** @returns the problem with the hash or signature, if any */
  #checkSigned({ checkpoint, hash, signature }: SignedCheckpoint): string | undefined {
    if (sha256(canonicalJson(checkpoint)) !== hash) return 'changed: its hash does not match its content';
    const key = signerOf(checkpointDigest(checkpoint), signature, this.#options.recover);
    if (key !== undefined && this.#keys.includes(key)) return undefined;
    return 'invalid signature: it does not match the given public key';
  }

  end(): AuditReport {
    const known = this.#options.lastCheckpoint;
    if (!this.#foundLast && known !== undefined) {
      const { number, heads } = known.checkpoint;
      this.#fault({ checkpoint: number, what: `cut off: the export ends before the known checkpoint ${number}` });
      for (const { writer, sequence } of heads) {
        const at = this.#heads.get(writer)?.sequence ?? 0;
        if (at < sequence) this.#fault({ writer, sequence, what: `cut off: ${range(at + 1, sequence)}` });
      }
    }
    for (const number of [...this.#anchors.keys()].sort((a, b) => a - b)) {
      this.#fault({ checkpoint: number, what: 'cut off: it is anchored on the chain, and the export ends before it' });
    }
    if (this.#checkpoints === 0 && this.#options.since === undefined) {
      this.#fault({ what: 'there is no checkpoint, so the entries cannot be verified' });
    }
    return {
      ok: this.#faultsTotal === 0,
      faults: this.#faults,
      faultsTotal: this.#faultsTotal,
      entries: this.#entries,
      checkpoints: this.#checkpoints,
      last: this.#last,
      anchors: this.#anchored,
      uncovered: this.#uncovered,
      heads: [...this.#heads.values()],
      ...(this.#gaps.length > 0 ? { gaps: this.#gaps } : {}),
    };
  }

  #fault(fault: Fault): void {
    this.#faultsTotal += 1;
    if (this.#faults.length >= (this.#options.maxFaults ?? 100)) return;
    this.#faults.push(this.#line === 0 ? fault : { line: this.#line, ...fault });
  }
}

function range(from: number, to: number): string {
  return from === to ? `${from}` : `${from} to ${to}`;
}
