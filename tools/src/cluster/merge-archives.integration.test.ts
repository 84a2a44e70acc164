import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { mergeImageArchives } from './merge-archives.ts';

const root = mkdtempSync(join(tmpdir(), 'merge-'));
const merged = join(root, 'merged.tar');
const SHARED = `${'a'.repeat(64)}.tar`;
const tar = (...args: string[]): string => execFileSync('tar', args, { encoding: 'utf8' });
afterAll(() => rmSync(root, { recursive: true }));

function archive(name: string): string {
  const manifest = [{ Config: 'config.json', RepoTags: [name], Layers: [SHARED, 'layer.tar'] }];
  const files = {
    [SHARED]: 'base',
    'layer.tar': `layer of ${name}`,
    'config.json': `config of ${name}`,
    'oci-layout': '{}',
    'manifest.json': JSON.stringify(manifest),
  };
  const folder = join(root, name);
  mkdirSync(folder);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  tar('-cf', `${folder}.tar`, '-C', folder, ...Object.keys(files));
  return `${folder}.tar`;
}

test('a merged archive has each shared layer once, and the other files of every image', async () => {
  await mergeImageArchives([archive('one'), archive('two')], merged);
  const read = (name: string) => tar('-xOf', merged, name);
  const manifest: { RepoTags: string[]; Config: string; Layers: string[] }[] = JSON.parse(read('manifest.json'));
  expect(manifest.map(({ RepoTags, Config, Layers }) => [...RepoTags, read(Config), ...Layers.map(read)])).toEqual([
    ['one', 'config of one', 'base', 'layer of one'],
    ['two', 'config of two', 'base', 'layer of two'],
  ]);
  expect(tar('-tf', merged).split('\n')).not.toContain('oci-layout');
});

test('a missing archive is an error', async () => {
  await expect(mergeImageArchives([join(root, 'missing.tar')], merged)).rejects.toMatchObject({ code: 'ENOENT' });
});
