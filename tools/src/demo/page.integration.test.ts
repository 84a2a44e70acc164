import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { startPage, stopPage } from './page.ts';

const directory = await mkdtemp(join(tmpdir(), 'demo-page-'));
await mkdir(join(directory, 'bin'));
afterAll(() => stopPage(directory).then(() => rm(directory, { recursive: true })));

async function startWith(script: string): Promise<string> {
  await writeFile(join(directory, 'bin', 'kubectl'), `#!/bin/sh\ncd ${directory}\n${script}\n`, { mode: 0o700 });
  return startPage({ directory, kubeconfig: 'unused' });
}

test('a second run stops the proxy of the first, and returns the new URL', async () => {
  const proxy = (name: string) =>
    `trap 'echo ${name} >> stopped; exit' TERM; echo ${name} > page-proxy.url; while sleep 0.1; do :; done`;
  expect(await startWith(proxy('first'))).toBe('first/page/');
  expect(await startWith(proxy('second'))).toBe('second/page/');
  await stopPage(directory);
  expect(await readFile(join(directory, 'stopped'), 'utf8')).toBe('first\nsecond\n');
});

test('reports why the proxy exited', async () => {
  await expect(startWith('echo wrong password >&2; exit 1')).rejects.toThrow('exited:\nwrong password');
});

test("leaves another process that has the proxy's ID", async () => {
  const other = spawn('cat');
  const exited = once(other, 'exit');
  await writeFile(join(directory, 'page-proxy.pid'), `${other.pid}`);
  await stopPage(directory);
  other.stdin.end();
  expect(await exited).toEqual([0, null]);
});
