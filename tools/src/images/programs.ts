import { existsSync } from 'node:fs';
import { cp, mkdir, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { run } from './engine.ts';
import { HOST_ARCHITECTURE, nativeIncompatibility } from './native.ts';

/** Paths that the Dockerfile's `from-source` stage copies. */
export const SOURCES: readonly string[] = [
  'package.json',
  'package-lock.json',
  ...['common', 'page', 'operator', 'signer-sidecar', 'cli', 'tools', 'e2e'].map((name) => `${name}/package.json`),
  'scripts/bundle.mjs',
  'scripts/prepare.mjs',
  ...['common', 'page', 'operator', 'signer-sidecar', 'cli'].map((name) => `${name}/src`),
  'e2e/fixtures',
];

export interface Programs {
  /** The Dockerfile's PROGRAMS. */
  readonly stage: 'from-source' | 'from-context';
  /** Returns a program's input paths in the build context. */
  inputs(program: string): readonly string[];
  readonly secrets: Record<string, string>;
}

export interface Host {
  readonly platform: NodeJS.Platform;
  readonly architecture: string;
  readonly glibc: boolean;
}

function thisHost(): Host {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return { platform: process.platform, architecture: HOST_ARCHITECTURE, glibc: 'glibcVersionRuntime' in header };
}

/** Returns the reason why the host's native modules cannot go into images of this architecture, or undefined. */
export function whyFromSource(architecture: string, host: Host = thisHost()): string | undefined {
  if (process.env.QUORUM_OPERATOR_FROM_SOURCE === '1') return 'QUORUM_OPERATOR_FROM_SOURCE is set';
  if (host.platform !== 'linux') return `the host runs ${host.platform}`;
  if (host.architecture !== architecture) return `the host is ${host.architecture} and the images are ${architecture}`;
  return host.glibc ? undefined : 'the host has no glibc';
}

/**
 * Adds the programs to a build context. They are bundled on the host, which is much faster, unless there is a `reason`
 * or a native module is incompatible. Then their sources are added.
 */
export async function addPrograms(
  context: string,
  names: readonly string[],
  reason: string | undefined,
  log: (line: string) => void,
): Promise<Programs> {
  const dist = path.join(context, 'dist');
  await mkdir(dist);
  const why = names.length === 0 ? undefined : (reason ?? (await bundle(dist, names)));
  if (why === undefined) return { stage: 'from-context', inputs: (program) => [`dist/${program}`], secrets: {} };
  log(`images: the programs are built inside the image, because ${why} (a few minutes the first time)`);
  await rm(dist, { recursive: true });
  await mkdir(dist);
  const filter = (file: string) => !/\.test\.ts$|\/node_modules$/.test(file);
  for (const source of SOURCES) {
    await cp(path.join(repository, source), path.join(context, source), { recursive: true, filter });
  }
  return { stage: 'from-source', inputs: () => SOURCES, secrets: npmSecrets() };
}

/** Returns the reason why a bundled native file cannot run in the images, or undefined. */
async function bundle(dist: string, names: readonly string[]): Promise<string | undefined> {
  const script = path.join(repository, 'scripts/bundle.mjs');
  const output = await run(process.execPath, [script, '--out', dist, ...names]).catch((error: Error) => {
    throw new Error(`images: ${error.message}`);
  });
  const { native } = JSON.parse(output.split('\n').at(-1) ?? '{}') as { native: string[] };
  for (const file of native) {
    const reason = await nativeIncompatibility(path.join(dist, file));
    if (reason) return `${file} cannot run in the images: ${reason}`;
  }
  return undefined;
}

/** Returns the user's npm settings and extra CA, so that `npm ci` reaches the same registry inside the build. */
function npmSecrets(): Record<string, string> {
  const { npm_config_userconfig: npmrc = path.join(homedir(), '.npmrc'), NODE_EXTRA_CA_CERTS: ca = '' } = process.env;
  return Object.fromEntries(Object.entries({ npmrc, ca }).filter(([, file]) => existsSync(file)));
}
