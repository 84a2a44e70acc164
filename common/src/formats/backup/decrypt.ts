/**
 * Decrypts the age layer of an archive. Library errors such as "invalid tag" are translated into the problem with the
 * file or the identity.
 */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { Decrypter } from 'age-encryption';

const AGE_MAGIC = Buffer.from('age-encryption.org/');

export interface Checksum {
  readonly size: number;
  readonly sha256: string;
}

export class DamagedArchiveError extends Error {
  override name = 'DamagedArchiveError';

  constructor(why: string, options?: ErrorOptions) {
    super(`the archive is damaged: ${why}`, options);
  }
}

/** No identity decrypts the archive. The message never quotes an identity. */
export class IdentityError extends Error {
  override name = 'IdentityError';
}

/**
 * Yields the decrypted bytes. Each chunk is authenticated before it is yielded.
 * @param expected needed to distinguish a modified recipient in the header from a wrong identity
 * @throws DamagedArchiveError, IdentityError; errors of `source` are passed on
 */
export async function* decrypt(
  source: AsyncIterable<Uint8Array>,
  identities: readonly string[],
  expected?: Checksum,
): AsyncGenerator<Uint8Array> {
  const input = new MeasuredStream(source);
  let part: 'header' | 'content' = 'header';
  try {
    const decrypter = decrypterOf(identities);
    const encrypted = Readable.toWeb(Readable.from(input, { objectMode: false }));
    const plain = await decrypter.decrypt(encrypted as unknown as ReadableStream<Uint8Array>);
    part = 'content';
    yield* plain as unknown as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw error instanceof IdentityError ? error : await diagnose(error as Error, part, input, expected);
  } finally {
    input.close();
  }
  const mismatch = input.mismatch(expected);
  if (mismatch) throw new DamagedArchiveError(mismatch);
}

function decrypterOf(identities: readonly string[]): Decrypter {
  const decrypter = new Decrypter();
  for (const [index, identity] of identities.entries()) {
    try {
      decrypter.addIdentity(identity);
    } catch {
      // Omit the cause, because the library's message quotes the identity.
      throw new IdentityError(`identity ${index + 1} is not a valid age identity: it is incomplete or mistyped`);
    }
  }
  return decrypter;
}

async function diagnose(
  cause: Error,
  part: string,
  input: MeasuredStream,
  expected: Checksum | undefined,
): Promise<unknown> {
  const noMatch = cause.message.startsWith('no identity matched');
  // Only the checksum shows whether the identity is wrong, or the header's entry for it was changed.
  if (noMatch && expected) await input.drain();
  if (input.failure) return input.failure;
  const damaged = (why: string) => new DamagedArchiveError(why, { cause });
  if (input.size === 0) return damaged('the file is empty');
  if (!input.start.equals(AGE_MAGIC.subarray(0, input.start.length)))
    return damaged('the file does not begin like a backup; it may be another kind of file');
  const mismatch = input.mismatch(expected);
  if (noMatch && mismatch === undefined)
    return new IdentityError('the archive cannot be decrypted: no identity matches its recipients');
  if (mismatch !== undefined && input.size !== expected?.size) return damaged(mismatch);
  return damaged(`its ${part} was changed${expected ? '' : ' or truncated'} after it was written`);
}

/** Counts and hashes the bytes read. Stopping early leaves the source open, so the rest can still be measured. */
class MeasuredStream implements AsyncIterable<Uint8Array> {
  size = 0;
  start = Buffer.alloc(0);
  /** The error that the source threw, if any. */
  failure: unknown;
  #ended = false;
  readonly #hash = createHash('sha256');
  readonly #chunks: AsyncGenerator<Uint8Array>;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#chunks = this.#read(source);
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return { next: () => this.#chunks.next() };
  }

  async drain(): Promise<void> {
    try {
      for await (const _ of this);
    } catch {
      // Recorded in `failure`.
    }
  }

  close(): void {
    this.#chunks.return(undefined).catch(() => undefined);
  }

  /** Describes a checksum mismatch. Undefined without `expected`, or if the source was not read to its end. */
  mismatch(expected: Checksum | undefined): string | undefined {
    if (!expected || !this.#ended) return undefined;
    if (this.size < expected.size) return `it is truncated, with ${this.size} of ${expected.size} bytes`;
    if (this.size > expected.size) return `it has ${this.size} bytes, but its manifest records ${expected.size}`;
    return this.#hash.copy().digest('hex') === expected.sha256 ? undefined : 'its SHA-256 differs from its manifest';
  }

  async *#read(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of source) {
        if (this.size < AGE_MAGIC.length) this.start = Buffer.concat([this.start, chunk]).subarray(0, AGE_MAGIC.length);
        this.size += chunk.length;
        this.#hash.update(chunk);
        yield chunk;
      }
      this.#ended = true;
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }
}
