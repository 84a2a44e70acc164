/**
 * A backup's archive: age over gzip over tar, so that `age -d -i identity backup.tar.gz.age | tar xz` opens it without this
 * program. Its last file, index.json, has size and SHA-256 of all others.
 */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import { Decrypter, Encrypter } from 'age-encryption';
import { z } from 'zod';
import { BackupError } from './failure.ts';
import { readTar, type TarFile, writeTar } from './tar.ts';

export const ARCHIVE_FILE = 'backup.tar.gz.age';
const INDEX = 'index.json';

/** What goes into an archive. */
export interface ArchiveFile extends TarFile {
  /** What of the backup it belongs to, e.g. NodeKeys. */
  readonly content: string;
}

const indexSchema = z.object({
  format: z.literal(1),
  files: z.array(z.object({ path: z.string(), content: z.string(), size: z.int(), sha256: z.string() })),
});
type Index = z.output<typeof indexSchema>;
export type IndexEntry = Index['files'][number];

/** @throws Error for a recipient that age does not know */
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
 * Decrypts and unpacks; `visit` gets each file and need not read it. Every byte is checked against the index.
 * @param identity age identity, AGE-SECRET-KEY-1…
 * @returns the index
 * @throws Error that says what is wrong: not for this identity, damaged, cut off, or not what its index says
 */
export async function readArchive(
  source: AsyncIterable<Uint8Array>,
  identities: readonly string[],
  visit: (file: TarFile) => Promise<void>,
): Promise<IndexEntry[]> {
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  const encrypted = Readable.toWeb(
    Readable.from(source, { objectMode: false }),
  ) as unknown as ReadableStream<Uint8Array>;
  let plain: AsyncIterable<Uint8Array>;
  try {
    plain = (await decrypter.decrypt(encrypted)) as unknown as AsyncIterable<Uint8Array>;
  } catch (error) {
    if (error instanceof BackupError) throw error;
    throw new Error(`the archive cannot be decrypted: ${error instanceof Error ? error.message : error}`, {
      cause: error,
    });
  }
  const zipped = Readable.from(plain, { objectMode: false });
  const unzipped = createGunzip();
  zipped.on('error', (error) => unzipped.destroy(error));
  const seen = new Map<string, { size: number; sha256: string }>();
  let index: Index | undefined;
  for await (const { path, size, body } of readTar(zipped.pipe(unzipped))) {
    if (index !== undefined) throw new Error(`the archive holds ${path} behind its index`);
    if (path === INDEX) {
      index = indexSchema.parse(JSON.parse((await bytes(body)).toString('utf8')));
      continue;
    }
    const hash = createHash('sha256');
    const hashed = hashing(body, hash);
    await visit({ path, size, body: hashed });
    for await (const _ of hashed);
    seen.set(path, { size, sha256: hash.digest('hex') });
  }
  if (index === undefined) throw new Error('the archive has no index');
  for (const { path, size, sha256 } of index.files) {
    const found = seen.get(path);
    if (found === undefined) throw new Error(`the archive lacks ${path}`);
    if (found.size !== size || found.sha256 !== sha256)
      throw new Error(`${path} is not what the index of the archive says`);
  }
  if (seen.size !== index.files.length) throw new Error('the archive holds files that its index does not name');
  return index.files;
}

/** All of a body at once. */
export async function bytes(body: TarFile['body']): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of body) parts.push(part);
  return Buffer.concat(parts);
}
