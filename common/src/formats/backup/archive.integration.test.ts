import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { programForTests } from '../../../test/programs-fixture.ts';
import { type ArchiveFile, bytes, readArchive, writeArchive } from './archive.ts';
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

async function read(from: Uint8Array, by = [identity]): Promise<Map<string, Buffer>> {
  const found = new Map<string, Buffer>();
  await readArchive(pieces(from), by, async ({ path, body }) => {
    found.set(path, await bytes(body));
  });
  return found;
}

async function* pieces(buffer: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < buffer.length; at += 9_973) yield buffer.subarray(at, at + 9_973);
}

describe('an archive', () => {
  it('gives back what went in', async () => {
    expect(await read(archive)).toEqual(contents);
  });

  it('is for its recipients alone', async () => {
    await expect(read(archive, [await generateX25519Identity()])).rejects.toThrow('cannot be decrypted: no identity');
  });

  it.each([0.001, 0.3, 0.7, 0.999])('with one changed byte at %f of it is refused', async (place) => {
    const changed = Buffer.from(archive);
    const at = Math.floor(changed.length * place);
    changed[at] = changed[at]! ^ 1;
    await expect(read(changed)).rejects.toThrow();
  });

  it.each([1, 17, 70_000])('that ends %i bytes early is refused', async (missing) => {
    await expect(read(archive.subarray(0, archive.length - missing))).rejects.toThrow();
  });

  it('names a body that is not as long as was said', async () => {
    const wrong = async function* () {
      yield { path: 'short', content: 'Test', size: 9, body: [Buffer.from('eight by')] };
    };
    await expect(bytes(writeArchive(wrong(), [recipient], now))).rejects.toThrow('short has 8 bytes');
  });
});

describe('what is no regular file below the root', () => {
  it.each(['/etc/passwd', 'a/../../b'])('%s is refused', async (path) => {
    const one = async function* () {
      yield { path, size: 1, body: [Buffer.from('x')] };
    };
    const consume = async () => {
      for await (const _ of readTar(writeTar(one(), now)));
    };
    await expect(consume()).rejects.toThrow('holds the path');
  });
});

describe.skipIf(age === undefined)('with the age tool and tar', () => {
  it('what we write, they open', () => {
    const [key, sealed] = [join(folder, 'key'), join(folder, 'backup.tar.gz.age')];
    writeFileSync(key, identity);
    writeFileSync(sealed, archive);
    const zipped = execFileSync(age!, ['-d', '-i', key, sealed], { maxBuffer: 1e9 });
    execFileSync('tar', ['-xz', '-C', folder], { input: zipped });
    for (const [path, body] of contents) expect(readFileSync(join(folder, path)).equals(body), path).toBe(true);
    expect(JSON.parse(readFileSync(join(folder, 'index.json'), 'utf8')).files).toHaveLength(contents.size);
  });

  it('what they write, we open', async () => {
    const inner = execFileSync(age!, ['-d', '-i', join(folder, 'key'), join(folder, 'backup.tar.gz.age')], {
      maxBuffer: 1e9,
    });
    expect(await read(execFileSync(age!, ['-r', recipient], { input: inner, maxBuffer: 1e9 }))).toEqual(contents);
  });
});
