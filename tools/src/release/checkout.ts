import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/** The release that the upgrade scenario starts from, and that the benchmarks compare with. */
export const PREVIOUS_VERSION = '0.7.0';
const PREVIOUS_COMMIT = '2b29ab3f4eb163b95d654999b3f331e3faf7a74e';

/**
 * Runs a program of the previous release with its own launcher and lockfile. The checkout stays in the cache. Throws if
 * the clone lacks the released commit.
 */
export async function runInPreviousRelease(
  repository: string,
  command: readonly string[],
): Promise<{ checkout: string; stdout: string }> {
  const checkout = join(cacheDirectory(), 'releases', PREVIOUS_COMMIT);
  if (!existsSync(checkout)) await extract(repository, PREVIOUS_COMMIT, checkout);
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
