import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { buildImages, type ImageTarget } from './build.ts';
import { nativeIncompatibility } from './native.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const folder = mkdtempSync(path.join(os.tmpdir(), 'images-'));
const file = (name: string) => path.join(folder, name);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('native binaries', () => {
  it("accepts binaries that match the architecture and the images' glibc", async () => {
    expect(await nativeIncompatibility(process.execPath)).toBeUndefined();
  });

  it('refuses binaries that need a newer glibc than the images have', async () => {
    const elf = readFileSync(process.execPath).subarray(0, 64);
    writeFileSync(file('newer.node'), Buffer.concat([elf, Buffer.from('\0GLIBC_2.39\0GLIBC_2.2.5\0')]));
    expect(await nativeIncompatibility(file('newer.node'))).toContain('it needs GLIBC_2.39, but the images have 2.36');
  });

  it('refuses files that are unreadable or not Linux executables', async () => {
    writeFileSync(file('text.node'), 'x'.repeat(100));
    expect(await nativeIncompatibility(file('text.node'))).toContain('not a Linux executable');
    expect(await nativeIncompatibility(file('none'))).toBe('it cannot be read');
  });
});

describe('buildImages', () => {
  it('lists the valid targets for an unknown one', async () => {
    const targets = ['fixture-geth' as ImageTarget];
    await expect(buildImages({ targets })).rejects.toThrow(
      'unknown target fixture-geth. Valid targets: operator, signer-sidecar',
    );
  });

  it('requires goquorumBinary for fixture-goquorum', async () => {
    await expect(buildImages({ targets: ['fixture-goquorum'] })).rejects.toThrow('needs goquorumBinary');
  });
});

describe('bundles', () => {
  const bundle = (...args: string[]) =>
    spawnSync(process.execPath, [path.join(root, 'scripts/bundle.mjs'), '--out', folder, ...args], {
      encoding: 'utf8',
    });

  it('run without any other files', () => {
    expect(bundle('fixture-client', 'fixture-tessera').status).toBe(0);
    copyFileSync(file('fixture-client/main.mjs'), file('alone.mjs'));
    const { stdout, status } = spawnSync(process.execPath, [file('alone.mjs')], {
      cwd: '/',
      encoding: 'utf8',
      env: {},
    });
    expect(JSON.parse(stdout)).toMatchObject({ done: false, error: expect.stringContaining('URL is not set') });
    expect(status).toBe(1);
  });

  it('include the anvil binary for the GoQuorum stand-in', () => {
    expect(JSON.parse(bundle('fixture-quorum').stdout)).toMatchObject({ native: ['fixture-quorum/bin/anvil'] });
    expect(execFileSync(file('fixture-quorum/bin/anvil'), ['--version'], { encoding: 'utf8' })).toContain('anvil');
  });

  it('fail for an unknown program and name it', () => {
    expect(bundle('nonsense')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('unknown program nonsense'),
    });
  });
});
