import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { programForTests } from '../../../test/programs-fixture.ts';
import { type ArchiveFile, bytes, readArchive, writeArchive } from './archive.ts';
import { type Checksum, DamagedArchiveError } from './decrypt.ts';
import { readTar, writeTar } from './tar.ts';

const age = await programForTests('age');
const folder = mkdtempSync(join(tmpdir(), 'quorum-archive-'));
afterAll(() => rmSync(folder, { recursive: true }));

const now = new Date('2026-03-01T03:00:00Z');
const long = `logs/${'folder/'.repeat(18)}${'f'.repeat(90)}.ndjson`;
const contents = new Map([
  ['objects/Secret-alpha-nodekey.json', Buffer.from('{"kind":"Secret"}')],
  ['empty', Buffer.alloc(0)],
  [long, Buffer.from('one\n')],
  ['random', randomBytes(150_000)],
  ['large', Buffer.alloc(3_000_001, 'abc')],
]);

async function* files(): AsyncGenerator<ArchiveFile> {
  for (const [path, body] of contents) yield { path, content: 'Test', size: body.length, body: [body] };
}

let identity: string;
let recipient: string;
let archive: Buffer;

beforeAll(async () => {
  identity = await generateX25519Identity();
  recipient = await identityToRecipient(identity);
  archive = await bytes(writeArchive(files(), [recipient], now));
});

async function read(from: Uint8Array, by = [identity], expected?: Checksum): Promise<Map<string, Buffer>> {
  const found = new Map<string, Buffer>();
  await readArchive(
    pieces(from),
    by,
    async ({ path, body }) => {
      found.set(path, await bytes(body));
    },
    expected,
  );
  return found;
}

const checksum = (): Checksum => ({ size: archive.length, sha256: hash('sha256', archive) });

async function* pieces(buffer: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < buffer.length; at += 9_973) yield buffer.subarray(at, at + 9_973);
}

describe('an archive', () => {
  it('round-trips its files', async () => {
    expect(await read(archive, [identity], checksum())).toEqual(contents);
  });

  it('cannot be decrypted by another identity', async () => {
    await expect(read(archive, [await generateX25519Identity()], checksum())).rejects.toMatchObject({
      name: 'IdentityError',
      message: expect.stringContaining('recipients'),
    });
  });

  const flipped = (at: number) => (whole: Buffer) =>
    whole.map((byte, index) => (index === (at + whole.length) % whole.length ? byte ^ 1 : byte));

  it.each<[string, (whole: Buffer) => Uint8Array, string]>([
    ['no bytes', () => Buffer.alloc(0), 'empty'],
    ['other content', () => Buffer.from('<html>Access denied</html>\n'), 'begin'],
    ['half a header', (whole) => whole.subarray(0, 60), 'truncated.* 60 '],
    ['only a header', (whole) => whole.subarray(0, 168), 'truncated'],
    ['one byte less', (whole) => whole.subarray(0, -1), 'truncated'],
    ['exactly one chunk', (whole) => whole.subarray(0, 184 + 65_552), 'truncated'],
    ['one byte more', (whole) => Buffer.concat([whole, Buffer.from('\n')]), 'bytes.*manifest'],
    ['a changed bit in the first chunk', flipped(1_000), 'changed'],
    ['a changed last bit', flipped(-1), 'changed'],
  ])('reports an archive with %s as damaged', async (_, damage, why) => {
    await expect(read(damage(archive), [identity], checksum())).rejects.toMatchObject({
      name: 'DamagedArchiveError',
      message: expect.stringMatching(why),
    });
    await expect(read(damage(archive))).rejects.toThrow(DamagedArchiveError);
  });

  it('with a changed header bit is reported as damaged, not as a wrong identity', async () => {
    for (let at = 0; at < 184; at += 5)
      await expect(read(flipped(at)(archive), [identity], checksum()), `byte ${at}`).rejects.toThrow(
        DamagedArchiveError,
      );
  });

  it('reports an archive that decrypts to non-gzip data as damaged', async () => {
    const encrypter = new Encrypter();
    encrypter.addRecipient(recipient);
    await expect(read(await encrypter.encrypt('a letter'))).rejects.toMatchObject({
      name: 'DamagedArchiveError',
      message: expect.stringContaining('gzip'),
    });
  });

  it('read with a mistyped identity fails without quoting it', async () => {
    const attempt = read(archive, [identity.slice(0, -1)]);
    await expect(attempt).rejects.toMatchObject({
      name: 'IdentityError',
      message: expect.stringContaining('identity 1'),
    });
    await expect(attempt).rejects.not.toThrow(new RegExp(`AGE-SECRET-KEY|${identity.slice(-20, -8)}`, 'i'));
  });

  it("writes no archive if a file's length differs from its declared size", async () => {
    const wrong = async function* () {
      yield { path: 'short', content: 'Test', size: 9, body: [Buffer.from('eight by')] };
    };
    await expect(bytes(writeArchive(wrong(), [recipient], now))).rejects.toThrow(/short.* 8 bytes/);
  });
});

describe('a tar path outside the root', () => {
  it.each(['/etc/passwd', 'a/../../b'])('%s is refused', async (path) => {
    const one = async function* () {
      yield { path, size: 1, body: [Buffer.from('x')] };
    };
    const consume = async () => {
      for await (const _ of readTar(writeTar(one(), now)));
    };
    await expect(consume()).rejects.toThrow(new RegExp(`unsafe.*${path}`));
  });
});

describe.skipIf(age === undefined)('interoperability with the age tool and tar', () => {
  it('age and tar extract an archive from writeArchive', () => {
    const [key, sealed] = [join(folder, 'key'), join(folder, 'backup.tar.gz.age')];
    writeFileSync(key, identity);
    writeFileSync(sealed, archive);
    const zipped = execFileSync(age!, ['-d', '-i', key, sealed], { maxBuffer: 1e9 });
    execFileSync('tar', ['-xz', '-C', folder], { input: zipped });
    for (const [path, body] of contents) expect(readFileSync(join(folder, path)).equals(body), path).toBe(true);
    expect(JSON.parse(readFileSync(join(folder, 'index.json'), 'utf8')).files).toHaveLength(contents.size);
  });

  it('readArchive reads an archive that age encrypted', async () => {
    const inner = execFileSync(age!, ['-d', '-i', join(folder, 'key'), join(folder, 'backup.tar.gz.age')], {
      maxBuffer: 1e9,
    });
    expect(await read(execFileSync(age!, ['-r', recipient], { input: inner, maxBuffer: 1e9 }))).toEqual(contents);
  });
});
