/**
 * Lines of a log in a chain of hashes: each says who wrote it, its number, and the hash of the line before, so that a copy
 * of the log, wherever it ends up, tells by itself what was changed, left out or moved. Checkpoints sign the end.
 */
import { hash } from 'node:crypto';
import { keccak256, toUtf8Bytes } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import type { LineOutput } from './output.ts';

/** `previous` of a writer's first line. */
export const GENESIS = '0'.repeat(64);

/** Where a writer's chain ends. */
export interface LogHead {
  /** `<consortium>/<organization>/<node>/<start>`: a process that starts anew begins a chain of its own. */
  writer: string;
  /** Lines so far. */
  sequence: number;
  /** sha256 of the last line as it is written, without its line feed; 64 hex digits. */
  hash: string;
}

/** What is signed of a log. */
export interface LogCheckpoint extends LogHead {
  format: 1;
  /** RFC 3339. */
  time: string;
  /** 0x04 and 128 hex digits. */
  publicKey: string;
}

const DOMAIN = 'quorum-operator log checkpoint v1\n';

/** keccak-256 of the domain and the canonical JSON: no transaction and no message begins like that. @returns 0x and hex */
export function logCheckpointDigest(checkpoint: LogCheckpoint): string {
  return keccak256(toUtf8Bytes(DOMAIN + canonicalJson(checkpoint)));
}

/** sha256 of a line, 64 hex digits. */
export function lineHash(line: string): string {
  return hash('sha256', line, 'hex');
}

interface TextStream {
  write(text: string, done?: (error?: Error | null) => void): unknown;
}

/** Puts lines into the chain and writes them, for pino (`write`) and for the ledger (`output`), into one stream. */
export class ChainedLog {
  readonly #stream: TextStream;
  readonly #writer: string;
  readonly #secret: string | undefined;
  #sequence = 0;
  #previous = GENESIS;
  #leaks = 0;

  /** @param secret which no line may hold; those that do are counted */
  constructor(stream: TextStream, writer: string, secret?: string) {
    this.#stream = stream;
    this.#writer = writer;
    this.#secret = secret;
  }

  /** Lines that were written with the secret in them. */
  get leaks(): number {
    return this.#leaks;
  }

  /** One line of pino, with its line feed. */
  write(line: string): void {
    this.#stream.write(`${this.#chain(line.endsWith('\n') ? line.slice(0, -1) : line)}\n`);
  }

  /** For the ledger; see LineOutput. */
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
    const place = `"chain":{"writer":"${this.#writer}","sequence":${this.#sequence},"previous":"${this.#previous}"}}`;
    const text = `${line.slice(0, -1)}${line.length > 2 ? ',' : ''}${place}`;
    this.#previous = lineHash(text);
    return text;
  }
}
