import { createHash } from 'node:crypto';
import { cp, link, mkdir, mkdtemp, readdir, readFile, rename, rm, stat, unlink, utimes } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { localBases, OFFICIAL_BASES } from './bases.ts';
import { type BuildOptions, type Engine, findEngine } from './engine.ts';
import { nativeIncompatibility } from './native.ts';
import { addPrograms, type Programs, whyFromSource } from './programs.ts';

export const REPOSITORY = 'quorum-operator.local';
const KEPT_ARCHIVES = 3;

/** Dockerfile targets. `program` means that scripts/bundle.mjs builds the content; `files` are other inputs. */
const TARGETS = {
  operator: { program: true, files: [] },
  'signer-sidecar': { program: true, files: [] },
  cli: { program: true, files: [] },
  softhsm: { program: false, files: [] },
  'fixture-quorum': { program: true, files: ['e2e/fixtures/quorum/geth'] },
  'fixture-tessera': { program: true, files: ['e2e/fixtures/tessera/tessera', 'e2e/fixtures/tessera/java'] },
  'fixture-client': { program: true, files: [] },
  'fixture-postgres': { program: false, files: [] },
  'fixture-jdbc-driver': { program: false, files: [] },
  'fixture-aide': { program: false, files: [] },
  'fixture-vault': { program: true, files: ['vault/vault'] },
  'fixture-goquorum': { program: false, files: ['goquorum/geth'] },
  'fixture-cloudnative-pg': { program: false, files: ['cloudnative-pg/manager'] },
} as const satisfies Record<string, { program: boolean; files: string[] }>;

export type ImageTarget = keyof typeof TARGETS;

export interface BuiltImage {
  name: ImageTarget;
  /** `quorum-operator.local/<target>:<hash of its content>`. */
  image: string;
  /** docker-archive tarball. */
  file: string;
}

export interface BuildImagesOptions {
  /** Default: all targets, except those that wrap an external binary that is not given. */
  targets?: ImageTarget[];
  goquorumBinary?: string;
  vaultBinary?: string;
  cloudNativePgBinary?: string;
  /** For example `arm64`. Defaults to the engine's architecture. */
  architecture?: string;
  log?: (line: string) => void;
}

/** Images that wrap an external binary: its path in the build context, and the option that supplies it. */
const BINARY_IMAGES = {
  'fixture-goquorum': { file: 'goquorum/geth', option: 'goquorumBinary', what: 'a GoQuorum geth binary for Linux' },
  'fixture-vault': { file: 'vault/vault', option: 'vaultBinary', what: 'a Vault server binary for Linux' },
  'fixture-cloudnative-pg': {
    file: 'cloudnative-pg/manager',
    option: 'cloudNativePgBinary',
    what: "CloudNativePG's operator binary for Linux",
  },
} as const;

const wrapsBinary = (target: ImageTarget): target is keyof typeof BINARY_IMAGES => target in BINARY_IMAGES;

export function cacheFolder(): string {
  const base = process.env.XDG_CACHE_HOME || path.join(os.homedir(), '.cache');
  return process.env.QUORUM_OPERATOR_CACHE || path.join(base, 'quorum-operator');
}

/**
 * Builds images and saves each as a tarball in the cache. The tag is a hash of the image's inputs, so an unchanged
 * image is neither built nor saved again.
 * @throws a one-line Error that names the missing input or the failed target
 */
export async function buildImages(options: BuildImagesOptions = {}): Promise<BuiltImage[]> {
  const log = options.log ?? (() => {});
  const targets = options.targets ?? defaultTargets(options);
  const unknown = targets.find((target) => !(target in TARGETS));
  if (unknown) throw new Error(`images: unknown target ${unknown}. Valid targets: ${Object.keys(TARGETS).join(', ')}`);
  for (const target of targets.filter(wrapsBinary)) {
    const { option, what: description } = BINARY_IMAGES[target];
    if (!options[option]) throw new Error(`images: ${target} needs ${option}, the path of ${description}`);
  }
  const engine = await findEngine();
  const bases = engine.name === 'docker' ? 'official' : 'local';
  return withBuilder(
    { engine, bases, targets, binaries: options, architecture: options.architecture, log },
    async (builder) => {
      const built = new Map<ImageTarget, BuiltImage>();
      const buildInOrder = async (program: boolean): Promise<void> => {
        for (const target of targets.filter((one) => TARGETS[one].program === program)) {
          built.set(target, await ensureArchive(engine, builder, target, log));
        }
      };
      // Images with a program share layers, so they are built in order, concurrently with the others. Both groups must
      // finish before the build context is removed.
      for (const lane of await Promise.allSettled([buildInOrder(true), buildInOrder(false)])) {
        if (lane.status === 'rejected') throw lane.reason;
      }
      return targets.map((target) => built.get(target) as BuiltImage);
    },
  );
}

const imageCache = (): string => path.join(cacheFolder(), 'images');

type Binaries = Pick<BuildImagesOptions, (typeof BINARY_IMAGES)[keyof typeof BINARY_IMAGES]['option']>;

export interface BuilderOptions {
  engine: Engine;
  /** See bases.ts. */
  bases: 'official' | 'local';
  targets: readonly ImageTarget[];
  /** A reason to build the programs inside the image even if the host's would fit. */
  fromSource?: string;
  /** Defaults to the engine's architecture. */
  architecture?: string;
  binaries?: Binaries;
  log: (line: string) => void;
}

/** Builds targets of the Dockerfile from one snapshot of the sources. */
export interface Builder {
  build(target: ImageTarget, options: Pick<BuildOptions, 'image' | 'platform'>): Promise<void>;
  /** Hashes all inputs of a target: its files, the Dockerfile and its base image. */
  contentTag(target: ImageTarget): Promise<string>;
}

/** Prepares the build context and the base images, under a lock that other processes wait for. */
export async function withBuilder<T>(options: BuilderOptions, use: (builder: Builder) => Promise<T>): Promise<T> {
  const { engine, targets, binaries = {}, log } = options;
  const cache = imageCache();
  await mkdir(cache, { recursive: true });
  const waiting = (pid: number) => log(`waiting for process ${pid}, which is building images`);
  return withLock(path.join(cache, 'lock'), waiting, async () => {
    const context = await mkdtemp(path.join(cache, 'context-'));
    try {
      const native = await engine.architecture();
      const { architecture = native } = options;
      const platform = architecture === native ? undefined : `linux/${architecture}`;
      if (platform && options.bases === 'local')
        throw new Error(`images: ${platform} needs Docker on this ${native} host`);
      await addFiles(context, targets, binaries, architecture);
      const names = targets.filter((target) => TARGETS[target].program);
      const reason = options.fromSource ?? whyFromSource(architecture);
      const programs = await addPrograms(context, names, reason, log);
      const compiler = programs.stage === 'from-source';
      const bases = options.bases === 'local' ? await localBases(engine, cache, compiler, log) : OFFICIAL_BASES;
      const dockerfile = path.join(context, 'Dockerfile');
      await cp(path.join(repository, 'Dockerfile'), dockerfile);
      const args = { ...bases.args, PROGRAMS: programs.stage };
      return await use({
        build: (target, image) =>
          engine.build({ platform, ...image, context, dockerfile, target, args, secrets: programs.secrets }),
        contentTag: (target) => contentTag(context, target, programs, `${bases.fingerprint} ${architecture}`),
      });
    } finally {
      await rm(context, { recursive: true, force: true });
    }
  });
}

async function ensureArchive(
  engine: Engine,
  builder: Builder,
  target: ImageTarget,
  log: (line: string) => void,
): Promise<BuiltImage> {
  const tag = await builder.contentTag(target);
  const file = path.join(imageCache(), `${target}-${tag}.tar`);
  const built = { name: target, image: `${REPOSITORY}/${target}:${tag}`, file };
  if (await isFile(file)) {
    // Pruning keeps the archives with the latest times.
    await utimes(file, new Date(), new Date());
  } else {
    await buildArchive(engine, builder, built, log);
    await prune(engine, imageCache(), target);
  }
  return built;
}

async function buildArchive(
  engine: Engine,
  builder: Builder,
  { name: target, image, file }: BuiltImage,
  log: (line: string) => void,
): Promise<void> {
  const startedAt = performance.now();
  try {
    if (!(await engine.exists(image))) await builder.build(target, { image });
    await rm(`${file}.part`, { force: true });
    await engine.save(image, `${file}.part`);
    await rename(`${file}.part`, file);
  } catch (error) {
    throw new Error(`images: ${target}: ${(error as Error).message}`);
  }
  const { size } = await stat(file);
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  log(`images: ${image} ${Math.round(size / 1e6)} MB in ${seconds} s`);
}

async function addFiles(
  context: string,
  targets: readonly ImageTarget[],
  binaries: Binaries,
  architecture: string,
): Promise<void> {
  for (const file of new Set(targets.flatMap((target) => [...TARGETS[target].files]))) {
    const copy = path.join(context, file);
    await mkdir(path.dirname(copy), { recursive: true });
    const wrapped = Object.values(BINARY_IMAGES).find((one) => one.file === file);
    if (!wrapped) await cp(path.join(repository, file), copy);
    else await linkOrCopy(binaries[wrapped.option] as string, copy, wrapped.what, architecture);
  }
}

async function linkOrCopy(from: string, to: string, description: string, architecture: string): Promise<void> {
  const reason = await nativeIncompatibility(from, architecture);
  if (reason) throw new Error(`images: ${from} cannot be used as ${description}: ${reason}`);
  await link(from, to).catch(() => cp(from, to, { dereference: true }));
}

async function contentTag(
  context: string,
  target: ImageTarget,
  programs: Programs,
  fingerprint: string,
): Promise<string> {
  const hash = createHash('sha256').update(`${fingerprint}\n`);
  const { program, files } = TARGETS[target];
  const roots: string[] = ['Dockerfile', ...(program ? programs.inputs(target) : []), ...files];
  for (const root of roots) {
    for (const file of await filesBelow(context, root)) {
      hash.update(`\n${file}\n`);
      hash.update(await readFile(path.join(context, file)));
    }
  }
  return hash.digest('hex').slice(0, 16);
}

async function filesBelow(base: string, root: string): Promise<string[]> {
  if (await isFile(path.join(base, root))) return [root];
  const entries = await readdir(path.join(base, root), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map((entry) => path.relative(base, path.join(entry.parentPath, entry.name))).sort();
}

async function prune(engine: Engine, cache: string, target: ImageTarget): Promise<void> {
  const pattern = new RegExp(`^${target}-[0-9a-f]{16}\\.tar$`);
  const names = (await readdir(cache)).filter((name) => pattern.test(name));
  const files = await Promise.all(
    names.map(async (name) => ({ name, time: (await stat(path.join(cache, name))).mtimeMs })),
  );
  const ordered = files.sort((a, b) => b.time - a.time);
  for (const { name } of ordered.slice(KEPT_ARCHIVES)) await unlink(path.join(cache, name));
  const kept = new Set(ordered.slice(0, KEPT_ARCHIVES).map(({ name }) => name));
  for (const tag of await engine.tags(`${REPOSITORY}/${target}`)) {
    if (!kept.has(`${target}-${tag}.tar`)) await engine.remove(`${REPOSITORY}/${target}:${tag}`).catch(() => {});
  }
}

function defaultTargets(binaries: Binaries): ImageTarget[] {
  return (Object.keys(TARGETS) as ImageTarget[]).filter(
    (target) => !wrapsBinary(target) || binaries[BINARY_IMAGES[target].option] !== undefined,
  );
}

async function isFile(file: string): Promise<boolean> {
  return stat(file).then(
    (found) => found.isFile(),
    () => false,
  );
}
