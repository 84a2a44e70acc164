/**
 * Verifies the sidecars' hash chains (chain.ts) in exported logs, offline and line by line. It detects changed, missing
 * and moved lines. An identical duplicate is counted but is not a fault, because collectors deliver at least once.
 */
import { SigningKey } from 'ethers';
import { GENESIS, type LogCheckpoint, lineHash, logCheckpointDigest } from './chain.ts';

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
}

interface Chain {
  first: number;
  sequence: number;
  hash: string;
  lines: number;
  covered: number;
  /** Hashes of recent lines, for recognizing the duplicates that a collector resends. */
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

  /** @throws Error when a public key is invalid */
  constructor(options: LogVerifyOptions) {
    for (const key of options.publicKeys) {
      if (!/^0x04[0-9a-fA-F]{128}$/.test(key))
        throw new Error(`not a public key: ${key.slice(0, 20)}…; expected 0x04 and 128 hex digits`);
    }
    this.#options = { ...options, publicKeys: options.publicKeys.map((key) => key.toLowerCase()) };
  }

  /** `text` is a raw line, a collector record (`message` or `log`), or an OTLP JSON request with many lines. */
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

interface ChainedLine {
  line: string;
  chain: { writer: string; sequence: number; previous: string };
  checkpoint?: LogCheckpoint;
  signature?: unknown;
}

interface OtlpLogs {
  resourceLogs?: { scopeLogs?: { logRecords?: { body?: { stringValue?: string } }[] }[] }[];
}

/**
 * Extracts the log lines from an OTLP request. The collector's file exporter writes one request per line. If the
 * collector was killed mid-write, the next request follows on the same line and repeats all of its content.
 */
function bodies(text: string): string[] {
  const requests = text.split(/(?=\{"resourceLogs":)/).map((request) => (parse(request) ?? {}) as OtlpLogs);
  const scopes = requests.flatMap(({ resourceLogs = [] }) => resourceLogs.flatMap(({ scopeLogs = [] }) => scopeLogs));
  return scopes.flatMap(({ logRecords = [] }) => logRecords.map(({ body }) => body?.stringValue ?? ''));
}

function unwrap(text: string): ChainedLine | undefined {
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

function isChain(value: unknown): value is ChainedLine['chain'] {
  if (typeof value !== 'object' || value === null) return false;
  const { writer, sequence, previous } = value as Record<string, unknown>;
  return typeof writer === 'string' && Number.isSafeInteger(sequence) && typeof previous === 'string';
}

function range(from: number, to: number): string {
  return from === to ? `line ${from}` : `lines ${from} to ${to}`;
}
