import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/** Each release's commit, and the package that builds its images. */
export const RELEASES = {
  '0.1.0': { commit: '67c9a0d577c756fe28b4b33b582ded611a59322d', builder: 'e2e' },
  '0.3.0': { commit: '2e132f04e1383dc009afc36561da624dcfcb2228', builder: 'tools' },
  '0.4.0': { commit: 'a54e70038c0c7abb013f5a3c3441ec7d196fb4fc', builder: 'tools' },
  '0.5.0': { commit: '7f8fcf05a6f2e128f144c41ea6a00fffbf44e1ae', builder: 'tools' },
  '0.6.0': { commit: 'eccdd95b4ca449459645f13afa39190de1d64800', builder: 'tools' },
  '0.7.0': { commit: '2b29ab3f4eb163b95d654999b3f331e3faf7a74e', builder: 'tools' },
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
  const { commit } = RELEASES[version];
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
