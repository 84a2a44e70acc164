import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cacheDirectory } from './cache.ts';
import { withLock } from './lock.ts';
import { findProgram, run, searchPath } from './process.ts';

const SOURCES = join(import.meta.dirname, '../../../tools/baselines');
export const GO_MODULE = ['go.mod', 'go.sum'];

/**
 * Returns the executable of the baseline operator for benchmarks. It is built once per source version, which takes a
 * minute or two.
 */
export async function ensureBaselineOperator(log: (line: string) => void): Promise<string> {
  return ensureGoProgram('baseline-operator', join(SOURCES, 'baseline'), ['main.go'], log);
}

/** Builds and caches a Go program. `files` are its sources, excluding go.mod and go.sum. */
export async function ensureGoProgram(
  name: string,
  source: string,
  files: readonly string[],
  log: (line: string) => void,
): Promise<string> {
  return ensureBuilt(name, source, [...files, ...GO_MODULE], log, async (target) => {
    const go = await findProgram('go');
    if (go === undefined) throw new Error('Go is not installed: install Go 1.26 or newer from https://go.dev/dl');
    const flags = ['-trimpath', '-buildvcs=false', '-mod=readonly', '-ldflags', '-s -w'];
    const env = { ...process.env, PATH: searchPath(), CGO_ENABLED: '0', GOWORK: 'off' };
    await run(go, ['build', ...flags, '-o', target, '.'], { cwd: source, env });
  });
}

export async function ensureBaselineSigner(log: (line: string) => void): Promise<string> {
  const source = join(SOURCES, 'baseline-c');
  return ensureBuilt('baseline-signer', source, ['sign.c'], log, async (target) => {
    await run('gcc', ['-O2', '-Wall', '-o', target, join(source, 'sign.c'), '-ldl', '-lpthread']);
  });
}

/** Returns a program's cache path, which contains the hash of its sources. */
export async function builtPath(name: string, directory: string, files: readonly string[]): Promise<string> {
  const sources = await Promise.all(files.map((file) => readFile(join(directory, file))));
  const tag = createHash('sha256').update(Buffer.concat(sources)).digest('hex').slice(0, 12);
  return join(cacheDirectory(), 'bin', `${name}-${tag}`, name);
}

/** Builds a program into the cache unless it is already there. A second process waits for the first. */
export async function ensureBuilt(
  name: string,
  directory: string,
  files: readonly string[],
  log: (line: string) => void,
  build: (target: string) => Promise<void>,
): Promise<string> {
  const path = await builtPath(name, directory, files);
  if (existsSync(path)) return path;
  const waiting = (pid: number) => log(`waiting for process ${pid}, which builds ${name}`);
  await withLock(`${dirname(path)}.lock`, waiting, async () => {
    if (existsSync(path)) return;
    log(`building ${name} (once)`);
    await mkdir(dirname(path), { recursive: true });
    await build(`${path}.partial`);
    await rename(`${path}.partial`, path);
  });
  return path;
}
