/**
 * Hash-chained log lines. Each line carries its writer, sequence number and the previous line's hash, so any copy of
 * the log reveals changed, missing or moved lines. Checkpoints sign the head of the chain.
 */
import { hash } from 'node:crypto';
import { keccak256, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import type { LineOutput } from './output.ts';

/** `previous` of a writer's first line. */
export const GENESIS = '0'.repeat(64);

/** The head of a writer's chain. */
export interface LogHead {
  /** `<consortium>/<organization>/<node>/<start>`. A restarted process begins a new chain. */
  writer: string;
  /** Number of lines written so far. */
  sequence: number;
  /** sha256 of the last line as it is written, without its line feed; 64 hex digits. */
  hash: string;
}

/** The signed statement of a chain's head. */
export interface LogCheckpoint extends LogHead {
  format: 1;
  /** RFC 3339. */
  time: string;
  /** 0x04 and 128 hex digits. */
  publicKey: string;
}

const DOMAIN = 'quorum-operator log checkpoint v1\n';

/**
 * Computes keccak-256 of the domain and the canonical JSON. No transaction or signed message begins with that domain.
 * @returns 0x and hex
 */
export function logCheckpointDigest(checkpoint: LogCheckpoint): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(checkpoint)));
}

export function lineHash(line: string): string {
  return hash('sha256', line, 'hex');
}

interface TextStream {
  write(text: string, done?: (error?: Error | null) => void): unknown;
}

/** Chains lines from pino (`write`) and from the ledger (`output`) and writes them to one stream. */
export class ChainedLog {
  readonly #stream: TextStream;
  readonly #writer: string;
  readonly #secret: string | undefined;
  #sequence = 0;
  #previous = GENESIS;
  #leaks = 0;

  /** @param secret a value that must not appear in the log; lines that contain it are counted in `leaks` */
  constructor(stream: TextStream, writer: string, secret?: string) {
    this.#stream = stream;
    this.#writer = writer;
    this.#secret = secret;
  }

  get leaks(): number {
    return this.#leaks;
  }

  /** Writes one line from pino, which ends in a line feed. */
  write(line: string): void {
    this.#stream.write(`${this.#chain(line.endsWith('\n') ? line.slice(0, -1) : line)}\n`);
  }

  /** Output for the ledger's lines. */
  readonly output: LineOutput = {
    write: (lines) =>
      lines.length === 0
        ? Promise.resolve()
        : new Promise((resolve, reject) => {
            let text = '';
            for (const line of lines) text += `${this.#chain(line)}\n`;
            this.#stream.write(text, (error) => (error ? reject(error) : resolve()));
          }),
  };

  head(): LogHead {
    return { writer: this.#writer, sequence: this.#sequence, hash: this.#previous };
  }

  #chain(line: string): string {
    if (this.#secret !== undefined && line.includes(this.#secret)) this.#leaks += 1;
    this.#sequence += 1;
    const chainField = `"chain":{"writer":"${this.#writer}","sequence":${this.#sequence},"previous":"${this.#previous}"}}`;
    const text = `${line.slice(0, -1)}${line.length > 2 ? ',' : ''}${chainField}`;
    this.#previous = lineHash(text);
    return text;
  }
}
