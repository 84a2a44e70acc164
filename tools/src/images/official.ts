import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cacheDirectory, clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { type RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { type Engine, findEngine } from './engine.ts';

/** The chart's default images, in Docker's short form. */
export const OFFICIAL = {
  quorum: 'quorumengineering/quorum:24.4.1',
  tessera: 'quorumengineering/tessera:24.4.2',
  postgres: 'postgres:15-bookworm',
} as const;

/** Runs commands of a container engine. `run` resolves even if the command fails. */
export interface EngineCommands {
  /** Such as `arm64`. */
  readonly architecture: string;
  run(...args: string[]): Promise<RunResult>;
}

export type Availability =
  | {
      readonly kind: 'available';
      /** Set if the pull failed and the engine's local copy is used. */
      readonly pullError?: string;
      /** The image's architecture, if the engine has to emulate it. */
      readonly emulated?: string;
    }
  | { readonly kind: 'unavailable'; readonly cause: string };

const TIMEOUT_MS = 600_000;

export async function commandsOf({ name, architecture }: Engine): Promise<EngineCommands> {
  return {
    architecture: await architecture(),
    run: (...args) =>
      run(name, args, { timeoutMs: TIMEOUT_MS, allowFailure: true }).catch((error: Error) => ({
        code: 1,
        stdout: '',
        stderr: error.message,
      })),
  };
}

/** Adds the registry, which podman does not assume. */
export const fullName = (image: string): string => `docker.io/${image.includes('/') ? '' : 'library/'}${image}`;

function errorOf({ stderr, code }: RunResult): string {
  return stderr.trim().split('\n').at(-1)?.slice(0, 400) || `exit code ${code}`;
}

/** Matches Docker's and podman's errors for an image that exists only for other platforms. */
const OTHER_PLATFORM = /platform|architecture|no matching manifest/;

/** Pulls an image, or else uses the engine's local copy. An image that exists only for amd64 needs emulation elsewhere. */
export async function obtainImage(image: string, engine: EngineCommands, log: Log): Promise<Availability> {
  log(`pulling ${image}`);
  const name = fullName(image);
  let pull = await engine.run('pull', '--quiet', `--platform=linux/${engine.architecture}`, name);
  if (pull.code !== 0 && engine.architecture !== 'amd64' && OTHER_PLATFORM.test(pull.stderr)) {
    pull = await engine.run('pull', '--quiet', '--platform=linux/amd64', name);
  }
  const pullError = pull.code === 0 ? undefined : errorOf(pull);
  const local = await engine.run('image', 'inspect', '--format', '{{.Architecture}}', name);
  if (local.code !== 0)
    return { kind: 'unavailable', cause: `${image} cannot be pulled: ${pullError ?? errorOf(local)}` };
  const architecture = local.stdout.trim();
  if (architecture === engine.architecture) return { kind: 'available', pullError };
  const flags = ['--rm', '--pull=never', '--network=none', `--platform=linux/${architecture}`, '--entrypoint=true'];
  const probe = await engine.run('run', ...flags, name);
  if (probe.code === 0) return { kind: 'available', pullError, emulated: architecture };
  const cause = `${image} is built for ${architecture}, which this ${engine.architecture} engine does not emulate: ${errorOf(probe)}`;
  return { kind: 'unavailable', cause };
}

export function extractedPath(image: string, path: string): string {
  return join(cacheDirectory(), 'bin', image.replaceAll(/[/:]/g, '-'), path);
}

/** Copies a file or folder of a local image into the cache, once, and returns its path there. */
export async function extract(image: string, path: string, engine: EngineCommands): Promise<string> {
  const target = extractedPath(image, path);
  if (existsSync(target)) return target;
  const succeed = async (...args: string[]): Promise<string> => {
    const result = await engine.run(...args);
    if (result.code !== 0) throw new Error(`cannot copy ${path} out of ${image}: ${errorOf(result)}`);
    return result.stdout.trim();
  };
  const partial = `${target}.partial`;
  await mkdir(dirname(target), { recursive: true });
  await rm(partial, { recursive: true, force: true });
  const container = await succeed('create', '--pull=never', '--entrypoint=true', fullName(image));
  try {
    await succeed('cp', `${container}:${path}`, partial);
  } finally {
    await engine.run('rm', '--volumes', container);
  }
  await rename(partial, target);
  return target;
}

export async function saveOfficial(images: readonly string[]): Promise<ImageFile[]> {
  if (images.length === 0) return [];
  const folder = clusterDirectory('official-images');
  await mkdir(folder, { recursive: true });
  const engine = await findEngine();
  return Promise.all(
    images.map(async (name) => {
      const file = join(folder, `${name.replaceAll(/[/:]/g, '-')}.tar`);
      // podman refuses to overwrite an archive.
      await rm(file, { force: true });
      await (engine.name === 'docker' ? saveByDocker(name, file) : engine.save(fullName(name), file));
      return { name, file };
    }),
  );
}

/**
 * Docker may hold one platform of an image and still save the index of all, which kind cannot load. This saves only that platform,
 * where Docker has the option.
 */
async function saveByDocker(name: string, file: string): Promise<void> {
  const options = { timeoutMs: TIMEOUT_MS };
  const inspect = ['image', 'inspect', '--format', '{{.Os}}/{{.Architecture}}', name];
  const platform = (await run('docker', inspect)).stdout.trim();
  const one = ['save', '--platform', platform, '--output', file, name];
  const { code } = await run('docker', one, { ...options, allowFailure: true });
  if (code !== 0) await run('docker', ['save', '--output', file, name], options);
}
