/**
 * The backup archive format: tar, then gzip, then age, so that `age -d -i identity backup.tar.gz.age | tar xz` opens it
 * without this program. Its last file, index.json, lists the size and SHA-256 of all others.
 */
import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { Encrypter } from 'age-encryption';
import { z } from 'zod';
import { type Checksum, DamagedArchiveError, decrypt } from './decrypt.ts';
import { readTar, type TarFile, writeTar } from './tar.ts';

export const ARCHIVE_FILE = 'backup.tar.gz.age';
const INDEX = 'index.json';
/** Path of a piece of a signer's dump. Captures the signer's name. */
export const SIGNER_DUMP = /^databases\/signer-(.+)\.ndjson\.\d{6}$/;
/** Path of a piece of the dump of a Tessera's Postgres database. Captures the TesseraNode's name. */
export const TESSERA_DUMP = /^databases\/tessera-([^/]+)\.ndjson\.\d{6}$/;
/** Path of a Tessera's embedded database. Captures the TesseraNode's name and the file name. */
export const TESSERA_FILE = /^databases\/tessera-([^/]+)\/([\w.]+)$/;

export interface ArchiveFile extends TarFile {
  /** The backup content that the file belongs to, such as NodeKeys. */
  readonly content: string;
}

const indexSchema = z.object({
  format: z.literal(1),
  files: z.array(z.object({ path: z.string(), content: z.string(), size: z.int(), sha256: z.string() })),
});
type Index = z.output<typeof indexSchema>;
export type IndexEntry = Index['files'][number];

/** @throws Error for an invalid age recipient */
export async function* writeArchive(
  files: AsyncIterable<ArchiveFile>,
  recipients: readonly string[],
  now: Date,
): AsyncGenerator<Uint8Array> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  const tar = Readable.from(writeTar(indexed(files), now), { objectMode: false });
  const zipped = createGzip();
  tar.on('error', (error) => zipped.destroy(error));
  const encrypted = await encrypter.encrypt(Readable.toWeb(tar.pipe(zipped)) as unknown as ReadableStream<Uint8Array>);
  yield* encrypted as unknown as AsyncIterable<Uint8Array>;
}

/** Writes the output of `writeArchive` to a file, and returns the file's size and SHA-256. */
export async function spoolArchive(archive: AsyncIterable<Uint8Array>, path: string, mode: number): Promise<Checksum> {
  const hash = createHash('sha256');
  let size = 0;
  await pipeline(
    archive,
    async function* (source) {
      for await (const chunk of source) {
        hash.update(chunk);
        size += chunk.length;
        yield chunk;
      }
    },
    createWriteStream(path, { mode }),
  );
  return { size, sha256: hash.digest('hex') };
}

async function* indexed(files: AsyncIterable<ArchiveFile>): AsyncGenerator<TarFile> {
  const entries: IndexEntry[] = [];
  for await (const { path, content, size, body } of files) {
    const hash = createHash('sha256');
    yield { path, size, body: hashing(body, hash) };
    entries.push({ path, content, size, sha256: hash.digest('hex') });
  }
  const index = Buffer.from(`${JSON.stringify({ format: 1, files: entries } satisfies Index, null, 2)}\n`);
  yield { path: INDEX, size: index.length, body: [index] };
}

async function* hashing(body: TarFile['body'], hash: ReturnType<typeof createHash>): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) {
    hash.update(chunk);
    yield chunk;
  }
}

/**
 * Decrypts and unpacks an archive, and verifies every file against the index. `visit` may leave a body unread.
 * @param identities age identities, AGE-SECRET-KEY-1…
 * @param expected size and SHA-256 of the archive, from its manifest
 * @returns the index
 * @throws DamagedArchiveError, IdentityError; errors of `source` and `visit` are passed on
 */
export async function readArchive(
  source: AsyncIterable<Uint8Array>,
  identities: readonly string[],
  visit: (file: TarFile) => Promise<void>,
  expected?: Checksum,
): Promise<IndexEntry[]> {
  const zipped = Readable.from(decrypt(source, identities, expected), { objectMode: false });
  const unzipped = createGunzip();
  // Remember the first stream error, because `visit` encounters it while reading a body and may rethrow it as something
  // else.
  let failure: Error | undefined;
  zipped.on('error', (error) => {
    failure ??= error;
    unzipped.destroy(error);
  });
  unzipped.on('error', (cause: NodeJS.ErrnoException) => {
    if (cause.code?.startsWith('Z_')) failure ??= new DamagedArchiveError('its content is not valid gzip', { cause });
  });
  try {
    const index = await readFiles(zipped.pipe(unzipped), visit);
    // gunzip may end before the last chunk and the checksum have been checked.
    await finished(zipped.unpipe().resume());
    return index;
  } catch (error) {
    throw failure ?? error;
  } finally {
    zipped.destroy();
  }
}

async function readFiles(
  tar: AsyncIterable<Uint8Array>,
  visit: (file: TarFile) => Promise<void>,
): Promise<IndexEntry[]> {
  const checksums = new Map<string, Checksum>();
  let index: Index | undefined;
  for await (const { path, size, body } of readTar(tar)) {
    if (index !== undefined) throw new DamagedArchiveError(`${path} follows its index`);
    if (path === INDEX) {
      index = parseIndex((await bytes(body)).toString('utf8'));
      continue;
    }
    const hash = createHash('sha256');
    const hashed = hashing(body, hash);
    await visit({ path, size, body: hashed });
    for await (const _ of hashed);
    checksums.set(path, { size, sha256: hash.digest('hex') });
  }
  if (index === undefined) throw new DamagedArchiveError('it has no index');
  for (const { path, size, sha256 } of index.files) {
    const found = checksums.get(path);
    if (found === undefined) throw new DamagedArchiveError(`${path} is missing`);
    if (found.size !== size || found.sha256 !== sha256) throw new DamagedArchiveError(`${path} differs from its index`);
  }
  if (checksums.size !== index.files.length) throw new DamagedArchiveError('it has files that are not in its index');
  return index.files;
}

function parseIndex(text: string): Index {
  try {
    return indexSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw new DamagedArchiveError('its index cannot be read', { cause });
  }
}

export async function bytes(body: TarFile['body']): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of body) parts.push(part);
  return Buffer.concat(parts);
}
