import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/** The commits of the releases that the upgrade scenario and the benchmarks run. */
const RELEASES = {
  '0.5.0': '7f8fcf05a6f2e128f144c41ea6a00fffbf44e1ae',
  '0.6.0': 'eccdd95b4ca449459645f13afa39190de1d64800',
  '0.7.0': '2b29ab3f4eb163b95d654999b3f331e3faf7a74e',
} as const;

/**
 * Runs a program of a release with the release's own launcher and lockfile. The checkout stays in the cache. Throws if
 * the clone lacks the released commit.
 */
export async function runInRelease(
  repository: string,
  version: keyof typeof RELEASES,
  command: readonly string[],
): Promise<{ checkout: string; stdout: string }> {
  const commit = RELEASES[version];
  const checkout = join(cacheDirectory(), 'releases', commit);
  if (!existsSync(checkout)) await extract(repository, commit, checkout);
  // The Node.js that started npm has its headers installed, which the launcher needs to compile native modules offline.
  const node = process.env.npm_node_execpath ?? process.execPath;
  const { stdout } = await run(node, [join('scripts', 'run.mjs'), ...command], { cwd: checkout });
  return { checkout, stdout };
}

async function extract(repository: string, commit: string, checkout: string): Promise<void> {
  const { code } = await run('git', ['cat-file', '-e', commit], { cwd: repository, allowFailure: true });
  if (code !== 0) throw new Error(`This clone lacks the released commit ${commit}. Run: git fetch --unshallow`);
  const [partial, archive] = [`${checkout}.partial`, `${checkout}.tar`];
  await mkdir(partial, { recursive: true });
  await run('git', ['archive', '--output', archive, commit], { cwd: repository });
  await run('tar', ['-xf', archive, '-C', partial]);
  await rm(archive);
  await rename(partial, checkout);
}
