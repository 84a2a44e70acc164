import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import type { BuiltImage } from '@quorum-operator/tools/images/build.ts';

/** The commit of release 0.1.0. */
const COMMIT = '67c9a0d577c756fe28b4b33b582ded611a59322d';
// Paths inside that commit, in segments because they do not follow this repository's layout.
const LAUNCHER = join('scripts', 'run.mjs');
const IMAGE_BUILD = join('e2e', 'src', 'images', 'main.ts');
const CHART = join('charts', 'quorum-operator');

export interface Release {
  readonly chart: string;
  readonly examples: string;
  readonly images: readonly BuiltImage[];
}

/**
 * Builds the released images with the release's own scripts and lockfile. The checkout stays in the cache. Throws if
 * the clone lacks the released commit.
 */
export async function buildRelease(repository: string): Promise<Release> {
  const checkout = join(cacheDirectory(), 'releases', COMMIT);
  if (!existsSync(checkout)) await extract(repository, checkout);
  // The release cannot start today's Postgres fixture, which is as strict as the official image.
  const targets = ['operator', 'signer-sidecar', 'fixture-postgres'] as const;
  // The Node.js that started npm has its headers installed, which the launcher needs to compile native modules offline.
  const node = process.env.npm_node_execpath ?? process.execPath;
  const { stdout } = await run(node, [LAUNCHER, IMAGE_BUILD, ...targets], { cwd: checkout });
  const images = targets.map((name) => {
    const [, image, file] = new RegExp(`^(\\S+/${name}:\\S+) (.+)$`, 'm').exec(stdout) ?? [];
    if (!image || !file) throw new Error(`the release's build reported no image ${name}:\n${stdout}`);
    return { name, image, file };
  });
  return { chart: join(checkout, CHART), examples: join(checkout, 'examples'), images };
}

async function extract(repository: string, checkout: string): Promise<void> {
  const { code } = await run('git', ['cat-file', '-e', COMMIT], { cwd: repository, allowFailure: true });
  if (code !== 0) throw new Error(`This clone lacks the released commit ${COMMIT}. Run: git fetch --unshallow`);
  const [partial, archive] = [`${checkout}.partial`, `${checkout}.tar`];
  await mkdir(partial, { recursive: true });
  await run('git', ['archive', '--output', archive, COMMIT], { cwd: repository });
  await run('tar', ['-xf', archive, '-C', partial]);
  await rm(archive);
  await rename(partial, checkout);
}
