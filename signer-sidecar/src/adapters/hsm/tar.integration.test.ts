import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pack, packDirectory, unpack, unpackTo } from './tar.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tar-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Creates an archive with the system's tar, as an independent implementation of the format. */
function systemTar(...args: string[]): Buffer {
  return execFileSync('tar', ['--format=ustar', '-czf', '-', ...args], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}

describe('packing', () => {
  it('round-trips a folder with owner-only permissions', async () => {
    mkdirSync(join(folder, 'from/token/empty'), { recursive: true });
    writeFileSync(join(folder, 'from/token/token.object'), Buffer.alloc(1500, 7));
    writeFileSync(join(folder, 'from/token/lock'), '');
    const archive = await packDirectory(join(folder, 'from'));
    await unpackTo(archive, join(folder, 'to'));
    expect(readFileSync(join(folder, 'to/token/token.object'))).toEqual(Buffer.alloc(1500, 7));
    expect(statSync(join(folder, 'to/token/lock')).mode & 0o777).toBe(0o600);
    expect(statSync(join(folder, 'to/token/empty')).isDirectory()).toBe(true);
    expect(await packDirectory(join(folder, 'to'))).toEqual(archive);
  });

  it('writes archives that the system tar reads', async () => {
    const archive = await pack([{ path: 'a/b', kind: 'file', content: Buffer.from('text') }]);
    const read = execFileSync('tar', ['-xzOf', '-', 'a/b'], { input: archive, encoding: 'utf8' });
    expect(read).toBe('text');
  });

  it('reads archives that the system tar writes', async () => {
    mkdirSync(join(folder, 'x'));
    writeFileSync(join(folder, 'x/y'), 'why');
    expect((await unpack(systemTar('./x'))).map(({ path, kind }) => [path, kind])).toEqual([
      ['x', 'directory'],
      ['x/y', 'file'],
    ]);
  });
});

describe('invalid archives', () => {
  it('refuses paths outside the root', async () => {
    writeFileSync(join(folder, 'file'), 'x');
    await expect(unpack(systemTar('-P', '--transform=s,^,../,', 'file'))).rejects.toThrow(/"\.\.\/file" .*path/);
    await expect(unpack(systemTar('-P', '--transform=s,^,/tmp/,', 'file'))).rejects.toThrow(/"\/tmp\/file" .*path/);
    await expect(pack([{ path: 'a/../../b', kind: 'file', content: Buffer.alloc(0) }])).rejects.toThrow(
      /"a\/\.\.\/\.\.\/b" .*path/,
    );
  });

  it('refuses links', async () => {
    symlinkSync('/etc/passwd', join(folder, 'link'));
    const archive = systemTar('link');
    await expect(unpackTo(archive, join(folder, 'to'))).rejects.toThrow(/directory \(\w*link\)/i);
    expect(existsSync(join(folder, 'to/link'))).toBe(false);
  });

  it('refuses truncated or corrupted data', async () => {
    const archive = await pack([{ path: 'file', kind: 'file', content: Buffer.alloc(2000, 1) }]);
    const plain = gunzipSync(archive);
    await expect(unpack(archive.subarray(0, 40))).rejects.toThrow(/gzip/);
    await expect(unpack(gzipSync(plain.subarray(0, 1024)))).rejects.toThrow(/truncated/);
    await expect(unpack(gzipSync(plain.subarray(0, 512 + 2048)))).rejects.toThrow(/truncated/);
    plain[0] = plain[0]! + 1;
    await expect(unpack(gzipSync(plain))).rejects.toThrow(/checksum/);
  });

  it('refuses more than 16 MiB of unpacked data', async () => {
    await expect(unpack(gzipSync(Buffer.alloc(17 * 1024 * 1024)))).rejects.toThrow(/\b16777216 bytes/);
  });
});
