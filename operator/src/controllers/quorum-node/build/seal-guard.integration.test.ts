import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sealGuard } from './seal-guard.ts';

it.each<[string, string, string, 'Archive' | 'Full', boolean]>([
  ['no height', 'members.json', '', 'Archive', false],
  ['a height that is not a number', 'seal-from-1e9', '', 'Archive', false],
  ['height 0', 'seal-from-0', '', 'Archive', false],
  ['a head at the height', 'seal-from-255', '00000000000000ff', 'Archive', false],
  ['a head below the height', 'seal-from-256', '00000000000000ff', 'Archive', true],
  ['an unreadable head', 'seal-from-1', '', 'Archive', true],
  ['a head that full mode may not keep', 'seal-from-255', '00000000000000ff', 'Full', true],
])("geth's arguments with %s", (_, file, head, gcMode, isHeld) => {
  const root = mkdtempSync(join(tmpdir(), 'seal-guard-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['config/peers', 'tmp']) mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'config/peers', file), '');
  const guard = sealGuard({ gcMode })
    .join(' && ')
    .replace(/(?<= )\/(data|config|tmp)\b/g, (path) => join(root, path));
  const script = `geth() { echo 'key 0x00: 0x${head}'; }; ${guard} && echo "$@"`;
  const printed = execFileSync('/bin/sh', ['-c', script, 'geth', '--mine'], { encoding: 'utf8' }).trim();
  expect(printed).toBe(isHeld ? `--mine --mine=false js ${root}/tmp/seal-guard.js` : '--mine');
});
