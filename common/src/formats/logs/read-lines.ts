/** Turns the bytes of a log file into lines: decompresses, unpacks, decodes, and joins what a container runtime split. */
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { markedEncoding } from '../../base/decode-text.ts';
import { readEntries } from '../tar-entries.ts';
import { parse } from './envelopes.ts';

type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Enough to see the `ustar` of a tar header. */
const HEAD_BYTES = 262;
const OTHER_COMPRESSIONS = { zstd: '28b52ffd', zip: '504b0304', xz: 'fd377a585a00', bzip2: '425a68' };

/**
 * Yields the text of a file in UTF-8, or of each file in a tar archive. The content decides, not the name.
 * @throws Error for a compression other than gzip
 */
export async function* textFilesIn(name: string, source: Bytes): AsyncGenerator<{ name: string; body: Bytes }> {
  const { head, body } = await peek(source);
  const hex = head.toString('hex', 0, 8);
  const encoding = markedEncoding(head) ?? 'utf-8';
  const other = Object.entries(OTHER_COMPRESSIONS).find(([, magic]) => hex.startsWith(magic));
  if (other) throw new Error(`it is compressed with ${other[0]}. Decompress it first; only gzip is read`);
  if (hex.startsWith('1f8b')) {
    // An error destroys the gunzip stream, whose reader then throws it.
    yield* textFilesIn(
      name,
      pipeline(body, createGunzip(), () => {}),
    );
  } else if (head.toString('latin1', 257, 262) === 'ustar') {
    for await (const entry of readEntries(body)) yield* textFilesIn(`${name}/${entry.path}`, entry.body);
  } else if (encoding !== 'utf-8') {
    // Windows PowerShell redirects output as UTF-16.
    yield { name, body: transcoded(body, encoding) };
  } else yield { name, body };
}

async function peek(source: Bytes): Promise<{ head: Buffer; body: AsyncGenerator<Uint8Array> }> {
  const rest = (async function* (): AsyncGenerator<Uint8Array> {
    yield* source;
  })();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const { done, value } = await rest.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  const body = async function* (): AsyncGenerator<Uint8Array> {
    yield head;
    yield* rest;
  };
  return { head, body: body() };
}

async function* transcoded(source: Bytes, encoding: string): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder(encoding);
  for await (const chunk of source) yield Buffer.from(decoder.decode(chunk, { stream: true }));
}

/** Splits at line feeds only. `readline` also splits at U+2028, which JSON leaves unescaped. */
export async function* splitLines(source: Bytes): AsyncGenerator<Buffer> {
  let pieces: Uint8Array[] = [];
  for await (const chunk of source) {
    let start = 0;
    for (let end = chunk.indexOf(0x0a); end !== -1; end = chunk.indexOf(0x0a, start)) {
      yield Buffer.concat([...pieces, chunk.subarray(start, end)]);
      pieces = [];
      start = end + 1;
    }
    if (start < chunk.length) pieces.push(chunk.subarray(start));
  }
  if (pieces.length > 0) yield Buffer.concat(pieces);
}

/** Time, stream, and the tag P (partial) or F (full). */
const CRI_PREFIX = /^(?:\xef\xbb\xbf)?\d{4}-\d\d-\d\dT\S+ (stdout|stderr) ([PF])(?::\S*)? /;

/** Joins the parts of long lines in the files of containerd, CRI-O and Docker. Each stream is split on its own. */
export class LineJoiner {
  /** In bytes, because a runtime can split a line inside a character. */
  readonly #parts = new Map<string, Buffer>();

  /** Returns undefined for a part that the line's end has yet to follow. */
  add(line: Buffer): string | undefined {
    const [prefix, stream, tag] = CRI_PREFIX.exec(line.toString('latin1', 0, 80)) ?? [];
    if (prefix !== undefined) return this.#join(stream!, line.subarray(prefix.length), tag === 'P');
    const text = line.toString().replace(/^\ufeff/, '');
    const record = text.startsWith('{"log":') ? parse(text) : undefined;
    if (typeof record?.log !== 'string' || typeof record.stream !== 'string') return text;
    // Docker ends a line's last part with a line feed. Collectors write similar records of whole lines without one.
    if (parse(record.log)) {
      this.#parts.delete(record.stream);
      return text;
    }
    const joined = `${this.#parts.get(record.stream) ?? ''}${record.log}`;
    const isPartial = joined.startsWith('{') && !joined.endsWith('\n') && !parse(joined);
    return this.#join(record.stream, Buffer.from(record.log), isPartial);
  }

  #join(stream: string, part: Buffer, isPartial: boolean): string | undefined {
    const before = this.#parts.get(stream);
    const joined = before ? Buffer.concat([before, part]) : part;
    if (isPartial) this.#parts.set(stream, joined);
    else this.#parts.delete(stream);
    return isPartial ? undefined : joined.toString();
  }
}
