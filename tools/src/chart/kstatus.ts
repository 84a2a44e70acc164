import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { findProgram, run, searchPath } from '@quorum-operator/common/test/programs/process.ts';

const SOURCE = join(import.meta.dirname, 'kstatus');

export interface Kstatus {
  readonly status: 'InProgress' | 'Failed' | 'Current' | 'Terminating' | 'NotFound' | 'Unknown';
  readonly message: string;
}

export async function kstatusIsAvailable(): Promise<boolean> {
  return existsSync(await programPath()) || (await findProgram('go')) !== undefined;
}

async function programPath(): Promise<string> {
  const source = await Promise.all(['main.go', 'go.mod', 'go.sum'].map((name) => readFile(join(SOURCE, name))));
  const tag = createHash('sha256').update(Buffer.concat(source)).digest('hex').slice(0, 12);
  return join(cacheDirectory(), 'bin', `kstatus-${tag}`, 'kstatus');
}

/**
 * Returns the path of the kstatus wrapper. It is built once per source version (a minute or two) and cached. Concurrent
 * processes wait for the first build.
 */
export async function ensureKstatus(): Promise<string> {
  const path = await programPath();
  if (existsSync(path)) return path;
  const go = await findProgram('go');
  if (go === undefined) throw new Error('Go is not installed: install Go 1.24 or newer from https://go.dev/dl');
  await withLock(
    `${dirname(path)}.lock`,
    () => {},
    async () => {
      if (existsSync(path)) return;
      await mkdir(dirname(path), { recursive: true });
      const flags = ['-trimpath', '-buildvcs=false', '-mod=readonly', '-ldflags', '-s -w'];
      const env = { ...process.env, PATH: searchPath(), CGO_ENABLED: '0', GOWORK: 'off' };
      await run(go, ['build', ...flags, '-o', `${path}.partial`, '.'], { cwd: SOURCE, env });
      await rename(`${path}.partial`, path);
    },
  );
  return path;
}

export async function kstatusOf(program: string, objects: readonly unknown[]): Promise<Kstatus[]> {
  const input = objects.map((object) => JSON.stringify(object)).join('\n');
  const { stdout } = await run(program, [], { input, timeoutMs: 30_000 });
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Kstatus);
}
