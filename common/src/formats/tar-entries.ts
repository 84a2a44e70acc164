import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, type Header, pack } from 'tar-stream';

const BLOCK = 512;

export interface TarEntry {
  /** Relative, with `/`. */
  readonly path: string;
  /** Bytes. */
  readonly size: number;
  readonly body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** Default: `file`. */
  readonly type?: Header['type'];
}

/** Streams a tar archive with owner-only modes. Throws if a body's length differs from its `size`. */
export async function* writeEntries(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
  mtime: Date,
): AsyncGenerator<Uint8Array> {
  const archive = pack();
  const fill = async (): Promise<void> => {
    for await (const entry of entries) {
      const { path: name, size, type = 'file' } = entry;
      const sink = archive.entry({ name, size, type, mtime, mode: type === 'directory' ? 0o700 : 0o600 });
      await pipeline(sizedBody(entry), sink as unknown as Writable);
    }
    archive.finalize();
  };
  fill().catch((error: Error) => archive.destroy(error));
  yield* archive as AsyncIterable<Uint8Array>;
}

async function* sizedBody({ path, size, body }: TarEntry): AsyncGenerator<Uint8Array> {
  let written = 0;
  for await (const chunk of body) {
    written += chunk.length;
    yield chunk;
  }
  if (written !== size) throw new Error(`${path} has ${written} bytes instead of the expected ${size}`);
}

/**
 * Reads a tar archive to the end of `source`. The caller checks paths and types. The unread part of a body is skipped when the
 * next entry is requested.
 * @throws Error when the archive is damaged or truncated; errors of `source` are passed on
 */
export async function* readEntries(source: TarEntry['body']): AsyncGenerator<Required<TarEntry>> {
  const archive = extract();
  let received = 0;
  let end = 0;
  const counted = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of source) {
      received += chunk.length;
      yield chunk;
    }
  };
  pipeline(counted(), archive as unknown as Writable).catch((error: Error) => archive.destroy(error));
  try {
    for await (const entry of archive) {
      const { name: path, type } = entry.header;
      const size = type === 'directory' ? 0 : entry.header.size;
      const chunks = entry[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
      // No `return` method: leaving a loop over the body would destroy the whole archive.
      const body = { [Symbol.asyncIterator]: () => ({ next: () => chunks.next().catch(rethrow) }) };
      yield { path, type, size, body: size === 0 ? [] : body };
      if (size > 0) for await (const _ of body);
      end = entry.offset + BLOCK + Math.ceil(size / BLOCK) * BLOCK;
    }
  } catch (error) {
    rethrow(error as Error);
  }
  // tar-stream accepts an archive that stops between two entries.
  if (received < end + BLOCK) throw new Error('the archive is damaged: it is truncated, and its end marker is missing');
}

/** tar-stream's errors have no codes. */
function rethrow(cause: Error): never {
  if (cause.message === 'Unexpected end of data') throw new Error('the archive is damaged: it is truncated', { cause });
  if (cause.message.startsWith('Invalid tar header'))
    throw new Error('the archive is damaged: a header has a wrong checksum or format', { cause });
  throw cause;
}
