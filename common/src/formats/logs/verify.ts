/**
 * Verifies the sidecars' hash chains (chain.ts) in exported logs, offline and line by line. It detects changed, missing
 * and moved lines. An identical duplicate is counted but is not a fault, because collectors deliver at least once.
 */
import { SigningKey } from 'ethers';
import { BoundedMap } from '../../base/bounded-map.ts';
import { GENESIS, type LogCheckpoint, lineHash, logCheckpointDigest } from './chain.ts';
import { type ChainedLine, chainedLinesIn, hasDifferingCopy, mentionsChain, recordsOf } from './envelopes.ts';

export interface LogFault {
  file: string;
  /** 1-based. */
  line: number;
  writer?: string;
  sequence?: number;
  what: string;
}

export interface LogReport {
  ok: boolean;
  lines: number;
  /** Lines from programs without a hash chain: geth, Tessera and Postgres. Only sealed files authenticate them. */
  unchained: number;
  /** Lines among `unchained` that seem to be chained, but are damaged or in an unknown format. */
  unreadable: number;
  /** Number of identical duplicate lines. */
  repeated: number;
  checkpoints: number;
  writers: { writer: string; lines: number; covered: number }[];
  faults: LogFault[];
  faultsTotal: number;
}

export interface LogVerifyOptions {
  /** Checkpoint signing keys, each 0x04 and 128 hex digits. */
  publicKeys: readonly string[];
  /** `middle` accepts each writer's first line without checking its predecessor. */
  from?: 'middle' | undefined;
  /** Sorts each writer's lines by their numbers first, which takes memory for each line. Log stores sort by time. */
  anyOrder?: boolean | undefined;
  /** Whether the record around a line misrepresents it, for formats that the caller knows. */
  contradicts?(line: ChainedLine): boolean;
}

/** What the check of a chain needs of a line. */
interface Link extends Pick<ChainedLine, 'rebuilt'> {
  file: string;
  number: number;
  hash: string;
  chain: ChainedLine['fields']['chain'];
  checkpoint: LogCheckpoint | undefined;
  signature: unknown;
}

interface Chain {
  first: number;
  sequence: number;
  hash: string;
  lines: number;
  covered: number;
  /** Hashes of recent lines, for recognizing the duplicates that a collector resends. */
  recent: Map<number, string>;
  /** Whether the last line was rebuilt from parsed fields. */
  rebuilt: boolean;
}

const RECENT = 50_000;
const MAX_FAULTS = 100;
const REBUILT = ', or a collector parsed it and did not keep the original line';

export class LogVerifier {
  readonly #options: LogVerifyOptions;
  readonly #chains = new Map<string, Chain>();
  readonly #faults: LogFault[] = [];
  readonly #unsorted: Link[] = [];
  #faultsTotal = 0;
  #lines = 0;
  #unchained = 0;
  #unreadable = 0;
  #repeated = 0;
  #checkpoints = 0;

  /** @throws Error when a public key is invalid */
  constructor(options: LogVerifyOptions) {
    for (const key of options.publicKeys) {
      if (!/^0x04[0-9a-fA-F]{128}$/.test(key))
        throw new Error(`not a public key: ${key.slice(0, 20)}…; expected 0x04 and 128 hex digits`);
    }
    this.#options = { ...options, publicKeys: options.publicKeys.map((key) => key.toLowerCase()) };
  }

  /** `text` is one line of a file. It can hold any number of log lines (envelopes.ts). */
  line(file: string, number: number, text: string): void {
    for (const record of recordsOf(text)) {
      if (record.trim() === '') continue;
      const found = chainedLinesIn(record);
      for (const line of found) this.#add(file, number, line);
      this.#lines += Math.max(found.length, 1);
      if (found.length > 0) continue;
      this.#unchained += 1;
      if (mentionsChain(record)) this.#unreadable += 1;
    }
  }

  #add(file: string, number: number, line: ChainedLine): void {
    const { chain, logCheckpoint: checkpoint, signature } = line.fields;
    if (line.record && (hasDifferingCopy(line) || this.#options.contradicts?.(line))) {
      const what = 'changed: the fields of the record differ from the original line in it';
      this.#fault({ file, line: number, writer: chain.writer, sequence: chain.sequence, what });
    }
    const link = { file, number, hash: lineHash(line.text), rebuilt: line.rebuilt, chain, checkpoint, signature };
    if (this.#options.anyOrder) this.#unsorted.push(link);
    else this.#check(link);
  }

  #check(found: Link): void {
    const { file, number, hash: own } = found;
    const { writer, sequence, previous } = found.chain;
    const fault = (what: string) => this.#fault({ file, line: number, writer, sequence, what });
    const chain = this.#chains.get(writer) ?? this.#begin(writer, sequence, previous);
    const earlierHash = chain.recent.get(sequence);
    if (earlierHash !== undefined) {
      if (earlierHash === own) this.#repeated += 1;
      else fault('changed: an earlier line has the same number and different content');
      return;
    }
    if (sequence <= chain.sequence) {
      fault(`moved: it follows line ${chain.sequence}`);
      return;
    }
    if (sequence > chain.sequence + 1) fault(`missing before it: ${range(chain.sequence + 1, sequence - 1)}`);
    else if (previous !== chain.hash)
      fault(`changed: line ${chain.sequence} or this line was modified${chain.rebuilt ? REBUILT : ''}`);
    chain.rebuilt = found.rebuilt;
    chain.sequence = sequence;
    chain.hash = own;
    chain.lines += 1;
    chain.recent.set(sequence, own);
    if (found.checkpoint) this.#checkpoint(found.checkpoint, found.signature, chain, fault);
  }

  #begin(writer: string, sequence: number, previous: string): Chain {
    const middle = this.#options.from === 'middle';
    const chain = {
      first: sequence,
      sequence: middle ? sequence - 1 : 0,
      hash: middle ? previous : GENESIS,
      lines: 0,
      covered: 0,
      recent: new BoundedMap<number, string>(RECENT),
      rebuilt: false,
    };
    this.#chains.set(writer, chain);
    return chain;
  }

  #checkpoint(checkpoint: LogCheckpoint, signature: unknown, chain: Chain, fault: (what: string) => void): void {
    this.#checkpoints += 1;
    const { sequence, hash } = checkpoint;
    if (!this.#signed(checkpoint, signature)) {
      fault('checkpoint: its signature matches none of the given public keys');
      return;
    }
    const actualHash = chain.recent.get(sequence);
    if (actualHash === hash) chain.covered = sequence;
    else if (actualHash !== undefined) fault(`checkpoint: line ${sequence} differs from the signed line`);
    else if (sequence >= chain.first) fault(`checkpoint: line ${sequence} was signed but is missing`);
  }

  #signed(checkpoint: LogCheckpoint, signature: unknown): boolean {
    try {
      const key = SigningKey.recoverPublicKey(logCheckpointDigest(checkpoint), signature as string);
      return this.#options.publicKeys.includes(key.toLowerCase());
    } catch {
      return false;
    }
  }

  /** Records a fault that is not in a log line, such as a modified sealed file. */
  fault(fault: LogFault): void {
    this.#fault(fault);
  }

  end(): LogReport {
    for (const link of this.#unsorted.splice(0).sort((a, b) => a.chain.sequence - b.chain.sequence)) this.#check(link);
    return {
      ok: this.#faultsTotal === 0,
      lines: this.#lines,
      unchained: this.#unchained,
      unreadable: this.#unreadable,
      repeated: this.#repeated,
      checkpoints: this.#checkpoints,
      writers: [...this.#chains].map(([writer, { lines, covered }]) => ({ writer, lines, covered })),
      faults: this.#faults,
      faultsTotal: this.#faultsTotal,
    };
  }

  #fault(fault: LogFault): void {
    this.#faultsTotal += 1;
    if (this.#faults.length < MAX_FAULTS) this.#faults.push(fault);
  }
}

function range(from: number, to: number): string {
  return from === to ? `line ${from}` : `lines ${from} to ${to}`;
}
