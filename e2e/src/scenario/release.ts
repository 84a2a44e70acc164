import { join } from 'node:path';
import type { BuiltImage } from '@quorum-operator/tools/images/build.ts';
import { RELEASES, runInRelease } from '@quorum-operator/tools/release/checkout.ts';

export interface Release {
  readonly chart: string;
  readonly examples: string;
  /** The main file of the release's `kubectl quorum`. */
  readonly plugin: string;
  readonly images: readonly BuiltImage[];
}

/** Builds the released images with the release's own scripts. */
export async function buildRelease(repository: string, version: keyof typeof RELEASES): Promise<Release> {
  // Release 0.1.0 cannot start today's Postgres fixture, which is as strict as the official image.
  const targets = ['operator', 'signer-sidecar', 'fixture-postgres'] as const;
  const build = join(RELEASES[version].builder, 'src', 'images', 'main.ts');
  const { checkout, stdout } = await runInRelease(repository, version, [build, ...targets]);
  const images = targets.map((name) => {
    const [, image, file] = new RegExp(`^(\\S+/${name}:\\S+) (.+)$`, 'm').exec(stdout) ?? [];
    if (!image || !file) throw new Error(`the release's build reported no image ${name}:\n${stdout}`);
    return { name, image, file };
  });
  return {
    chart: join(checkout, 'charts', 'quorum-operator'),
    examples: join(checkout, 'examples'),
    plugin: join(checkout, 'cli', 'src', 'main.ts'),
    images,
  };
}
