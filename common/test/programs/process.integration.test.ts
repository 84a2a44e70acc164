import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { identify, isAlive, killProcess, parseStat, run } from './process.ts';

test('parses a stat line whose command name contains spaces and parentheses', () => {
  const fields = Array.from({ length: 40 }, (_, index) => String(index + 3)); // Fields from 3, the state, onwards.
  const line = `77 (a ) b (c) S ${fields.slice(1).join(' ')}`;
  expect(parseStat(line)).toEqual({ state: 'S', startTime: '22' });
});

test('a process identity does not match another process with the same pid', async () => {
  const child = spawn('sleep', ['60']);
  const identity = identify(child.pid!)!;
  expect(isAlive(identity)).toBe(true);
  if (process.platform === 'linux') {
    await killProcess({ pid: identity.pid, startTime: '1' }); // A different start time, so nothing is killed.
    expect(isAlive(identity)).toBe(true);
  }
  await killProcess(identity);
  expect(isAlive(identity)).toBe(false);
});

test('a failing command throws with its stderr, or returns its code with allowFailure', async () => {
  const args = ['-c', 'echo wrong >&2; exit 3'];
  await expect(run('sh', args)).rejects.toThrow(/ended with code 3: wrong/);
  expect(await run('sh', args, { allowFailure: true })).toEqual({ stdout: '', stderr: 'wrong\n', code: 3 });
});

test('passes input to a command, and kills a command that times out', async () => {
  expect((await run('cat', [], { input: 'hello' })).stdout).toBe('hello');
  await expect(run('sleep', ['30'], { timeoutMs: 50 })).rejects.toThrow(/did not end within 0.05 s/);
});
