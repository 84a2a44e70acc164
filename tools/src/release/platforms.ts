import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import type { Engine } from '../images/engine.ts';
import { PLATFORMS } from './options.ts';

export interface PlatformChoice {
  readonly platforms: readonly string[];
  /** One sentence for each platform that is left out. */
  readonly omitted: readonly string[];
}

/**
 * Returns the platforms that this builder can build. A foreign platform needs official base images and an emulator.
 * @param wanted if given, all of them must be possible
 * @param scratch an empty directory
 */
export async function choosePlatforms(
  engine: Pick<Engine, 'architecture' | 'build'>,
  { bases, wanted, scratch }: { bases: 'official' | 'local'; wanted?: readonly string[]; scratch: string },
): Promise<PlatformChoice> {
  const native = `linux/${await engine.architecture()}`;
  const platforms: string[] = [];
  const omitted: string[] = [];
  for (const platform of wanted ?? PLATFORMS) {
    if (bases === 'official') {
      const failure = await tryBuild(engine, platform, scratch);
      if (failure === undefined) platforms.push(platform);
      else if (platform === native) throw new Error(`cannot build on the official base images: ${failure}`);
      else omitted.push(`${platform} cannot be built. Install QEMU with binfmt_misc for it. Builder error: ${failure}`);
    } else if (platform === native) platforms.push(platform);
    else omitted.push(`${platform} cannot be built on local base images. Use --base-images official, with QEMU.`);
  }
  if (platforms.length === 0 || (wanted !== undefined && omitted.length > 0)) throw new Error(omitted.join('\n'));
  return { platforms, omitted };
}

function tryBuild(engine: Pick<Engine, 'build'>, platform: string, context: string): Promise<string | undefined> {
  const dockerfile = join(repository, 'Dockerfile');
  const image = 'quorum-operator.local/platform-check';
  return engine
    .build({ context, dockerfile, target: 'platform-check', image, platform, args: { PROGRAMS: 'from-context' } })
    .then(
      () => undefined,
      (error: Error) => error.message,
    );
}
