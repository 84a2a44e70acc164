/**
 * Verifies exported logs by themselves, line by line: chains of the sidecars (chain.ts), and files that the exporter sealed
 * (seal.ts). It finds lines that were changed, left out or moved; a line that is there twice, byte by byte, is told and is
 * no fault, since collectors deliver at least once.
 */
import { SigningKey } from 'ethers';
import { GENESIS, type LogCheckpoint, lineHash, logCheckpointDigest } from './chain.ts';

export interface LogFault {
  file: string;
  /** From 1. */
  line: number;
  writer?: string;
  sequence?: number;
  what: string;
}

export interface LogReport {
  ok: boolean;
  lines: number;
  /** Of programs that do not chain their lines: geth, Tessera, Postgres. Sealed files prove them. */
  unchained: number;
  /** Lines that came more than once, the same. */
  repeated: number;
  checkpoints: number;
  writers: { writer: string; lines: number; covered: number }[];
  faults: LogFault[];
  faultsTotal: number;
}

export interface LogVerifyOptions {
  /** Of keys that sign checkpoints: 0x04 and 128 hex digits each. */
  publicKeys: readonly string[];
  /** The export begins in the middle: the first line of each writer is taken as it is. */
  from?: 'middle' | undefined;
}

interface Chain {
  first: number;
  sequence: number;
  hash: string;
  lines: number;
  covered: number;
  /** Hashes of the last lines, so that a repeated one is known; a collector repeats what it sent lately. */
  recent: Map<number, string>;
}

const RECENT = 50_000;
const MAX_FAULTS = 100;

export class LogVerifier {
  readonly #options: LogVerifyOptions;
  readonly #chains = new Map<string, Chain>();
  readonly #faults: LogFault[] = [];
  #faultsTotal = 0;
  #lines = 0;
  #unchained = 0;
  #repeated = 0;
  #checkpoints = 0;

  /** @throws Error when a public key is none */
  constructor(options: LogVerifyOptions) {
    for (const key of options.publicKeys) {
      if (!/^0x04[0-9a-fA-F]{128}$/.test(key))
        throw new Error(`not a public key: ${key.slice(0, 20)}…; expected 0x04 and 128 hex digits`);
    }
    this.#options = { ...options, publicKeys: options.publicKeys.map((key) => key.toLowerCase()) };
  }

  /** @param text a line as the program wrote it, a collector's object that has it in `message` or `log`, or many of them as OTLP in JSON */
  line(file: string, number: number, text: string): void {
    for (const each of text.startsWith('{"resourceLogs":') ? bodies(text) : [text]) this.#line(file, number, each);
  }

  #line(file: string, number: number, text: string): void {
    if (text.trim() === '') return;
    this.#lines += 1;
    const found = unwrap(text);
    if (found === undefined) {
      this.#unchained += 1;
      return;
    }
    const { writer, sequence, previous } = found.chain;
    const fault = (what: string) => this.#fault({ file, line: number, writer, sequence, what });
    const own = lineHash(found.line);
    const chain = this.#chains.get(writer) ?? this.#begin(writer, sequence, previous);
    const seen = chain.recent.get(sequence);
    if (seen !== undefined) {
      if (seen === own) this.#repeated += 1;
      else fault('changed: an earlier line has the same number and different content');
      return;
    }
    if (sequence <= chain.sequence) {
      fault(`moved: it follows line ${chain.sequence}`);
      return;
    }
    if (sequence > chain.sequence + 1) fault(`missing before it: ${range(chain.sequence + 1, sequence - 1)}`);
    else if (previous !== chain.hash) fault(`changed: line ${chain.sequence} or this line was modified`);
    chain.sequence = sequence;
    chain.hash = own;
    chain.lines += 1;
    chain.recent.set(sequence, own);
    if (chain.recent.size > RECENT) chain.recent.delete(chain.recent.keys().next().value!);
    if (found.checkpoint !== undefined) this.#checkpoint(found.checkpoint, found.signature, chain, fault);
  }

  #begin(writer: string, sequence: number, previous: string): Chain {
    const middle = this.#options.from === 'middle';
    const chain = {
      first: sequence,
      sequence: middle ? sequence - 1 : 0,
      hash: middle ? previous : GENESIS,
      lines: 0,
      covered: 0,
      recent: new Map(),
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
    const ours = chain.recent.get(sequence);
    if (ours === hash) chain.covered = sequence;
    else if (ours !== undefined) fault(`checkpoint: line ${sequence} differs from the signed line`);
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

  /** Something that is wrong beside the lines, such as a sealed file. */
  fault(fault: LogFault): void {
    this.#fault(fault);
  }

  end(): LogReport {
    return {
      ok: this.#faultsTotal === 0,
      lines: this.#lines,
      unchained: this.#unchained,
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

interface Found {
  line: string;
  chain: { writer: string; sequence: number; previous: string };
  checkpoint?: LogCheckpoint;
  signature?: unknown;
}

interface OtlpLogs {
  resourceLogs?: { scopeLogs?: { logRecords?: { body?: { stringValue?: string } }[] }[] }[];
}

/**
 * The lines of a request in the OpenTelemetry protocol, of which the collector's file exporter writes one a line. One that was being
 * written when the collector was killed has the next behind it on the same line, which has all of it again.
 */
function bodies(text: string): string[] {
  const requests = text.split(/(?=\{"resourceLogs":)/).map((request) => (parse(request) ?? {}) as OtlpLogs);
  const scopes = requests.flatMap(({ resourceLogs = [] }) => resourceLogs.flatMap(({ scopeLogs = [] }) => scopeLogs));
  return scopes.flatMap(({ logRecords = [] }) => logRecords.map(({ body }) => body?.stringValue ?? ''));
}

function unwrap(text: string): Found | undefined {
  const value = parse(text);
  if (value === undefined) return undefined;
  const inner =
    typeof value.message === 'string' ? value.message : typeof value.log === 'string' ? value.log : undefined;
  const found = inner === undefined ? undefined : parse(inner.trimEnd());
  const [line, object] = found !== undefined && isChain(found.chain) ? [inner!.trimEnd(), found] : [text, value];
  if (!isChain(object.chain)) return undefined;
  const checkpoint = object.logCheckpoint as LogCheckpoint | undefined;
  return {
    line,
    chain: object.chain,
    ...(checkpoint === undefined ? {} : { checkpoint, signature: object.signature }),
  };
}

function parse(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

function isChain(value: unknown): value is Found['chain'] {
  if (typeof value !== 'object' || value === null) return false;
  const { writer, sequence, previous } = value as Record<string, unknown>;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof previous === 'string';
}

function range(from: number, to: number): string {
  return from === to ? `line ${from}` : `lines ${from} to ${to}`;
}
