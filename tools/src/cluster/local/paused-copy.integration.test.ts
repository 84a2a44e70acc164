import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseStat } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { test as always, expect, onTestFinished } from 'vitest';
import { copyPaused } from './paused-copy.ts';

// Only Linux has local clusters.
const test = always.skipIf(process.platform !== 'linux');

const FILES = 500;
/** Script that writes an increasing counter to all files, in order. */
const WRITER = `
  const { openSync, writeSync } = require('node:fs');
  const files = Array.from({ length: ${FILES} }, (_, at) => openSync(process.argv[1] + '/' + at, 'w'));
  console.log('open');
  for (let n = 1000000; ; n++) for (const file of files) writeSync(file, String(n), 0);
`;

async function writeInto(name: string) {
  const root = mkdtempSync(join(tmpdir(), 'quorum-operator-still-'));
  const [folder, copy] = [join(root, name), join(root, 'copy')];
  mkdirSync(folder);
  const writer = spawn(process.execPath, ['-e', WRITER, folder], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => {
    writer.kill('SIGKILL');
    rmSync(root, { recursive: true, force: true });
  });
  await once(writer.stdout, 'data');
  const state = () => parseStat(readFileSync(`/proc/${writer.pid}/stat`, 'utf8')).state;
  return { root, folder, copy, state };
}

function replaceCp(root: string, script: string): string {
  writeFileSync(join(root, 'cp'), `#!/bin/sh\n${script}\n`);
  chmodSync(join(root, 'cp'), 0o755);
  return `${root}:${process.env.PATH}`;
}

test('the copy is a point-in-time image, and the writer resumes afterwards', async () => {
  const { folder, copy, state } = await writeInto('data');
  const last = () => readFileSync(join(folder, '0'), 'utf8');
  await poll(() => last() !== '', { timeoutMs: 10_000, what: 'a number' });
  await copyPaused(folder, copy);
  const numbers = readdirSync(copy)
    .sort((one, other) => Number(one) - Number(other))
    .map((name) => Number(readFileSync(join(copy, name), 'utf8')));
  expect(numbers).toHaveLength(FILES);
  const steps = numbers.slice(1).map((number, index) => numbers[index]! - number);
  expect(steps.filter((step) => step !== 0).length).toBeLessThanOrEqual(1);
  expect(state()).not.toBe('T');
  const then = last();
  await poll(() => last() !== then, { timeoutMs: 10_000, what: 'the next number' });
});

test('the writer resumes if the copying shell or its caller is killed', async () => {
  const { root, folder, copy, state } = await writeInto('data');
  const path = process.env.PATH;
  process.env.PATH = replaceCp(root, 'kill -9 $PPID');
  try {
    await expect(copyPaused(folder, copy)).rejects.toThrow('ended with code');
  } finally {
    process.env.PATH = path;
  }
  expect(state()).not.toBe('T');

  const startedFile = join(root, 'begun');
  const module = new URL('./paused-copy.ts', import.meta.url);
  const program = `import { copyPaused } from '${module}'; await copyPaused(...process.argv.slice(1));`;
  const caller = spawn(process.execPath, ['--input-type=module', '-e', program, folder, copy], {
    stdio: 'inherit',
    env: { ...process.env, PATH: replaceCp(root, `touch ${startedFile}; sleep 1`) },
  });
  await poll(() => existsSync(startedFile), { timeoutMs: 60_000, everyMs: 10, what: 'the copy to begin' });
  expect(state()).toBe('T');
  caller.kill('SIGKILL');
  await poll(() => state() !== 'T', { timeoutMs: 60_000, what: 'the writer to go on' });
});
