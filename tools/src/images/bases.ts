import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { type Engine, run } from './engine.ts';

const SUITE = 'bookworm';
/** /usr is already merged, so this replaces `usrmerge`, which pulls in all of Perl. */
const PACKAGES = ['usr-is-merged'];
const PURGED = ['usrmerge', 'perl', 'perl-modules-5.36', 'libperl5.36', 'libgdbm-compat4', 'libgdbm6'];
/** Documentation and locales, which Debian's slim images also omit. */
const EXCLUDED = ['/usr/share/man/*', '/usr/share/doc/*', '/usr/share/info/*', '/usr/share/locale/*'];
const REPOSITORY = 'quorum-operator.local';
/** Adds the tools that the official Node.js image has for compiling native modules. */
const COMPILER = [
  'RUN apt-get update && apt-get install -y --no-install-recommends g++ make python3',
  'COPY include /usr/local/include',
  'COPY npm /usr/local/lib/node_modules/npm',
  'RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm',
];

type Log = (line: string) => void;

export interface Bases {
  /** Build arguments NODE_IMAGE, BUILD_IMAGE and DEBIAN_IMAGE. Empty for the Dockerfile's defaults. */
  args: Record<string, string>;
  /** Changes whenever a base image changes. */
  fingerprint: string;
}

/** The images that the Dockerfile names, which the engine pulls from Docker Hub. */
export const OFFICIAL_BASES: Bases = { args: {}, fingerprint: 'dockerfile' };

/**
 * Builds base images for this host's architecture without a registry. Debian comes from its package mirror, and Node.js
 * from the npm package `node` at the lockfile's version. Needs root.
 * @param compiler whether BUILD_IMAGE must be able to build the programs from source
 */
export async function localBases(engine: Engine, cache: string, compiler: boolean, log: Log): Promise<Bases> {
  const debianHash = hash(['apt', SUITE, process.arch, ...PACKAGES, ...PURGED, ...EXCLUDED]);
  const debian = `${REPOSITORY}/base-debian:${debianHash}`;
  if (!(await engine.exists(debian)))
    await buildDebianBase(engine, debian, path.join(cache, `rootfs-${debianHash}.tar`), log);

  const layer = async (image: string, lines: string[], files: () => Promise<Record<string, string>>) => {
    if (await engine.exists(image)) return;
    log(`images: building ${image}`);
    const context = await mkdtemp(path.join(cache, 'context-'));
    try {
      for (const [name, source] of Object.entries(await files())) {
        await cp(source, path.join(context, name), { recursive: true, dereference: true });
      }
      const dockerfile = path.join(context, 'Dockerfile');
      await writeFile(dockerfile, lines.join('\n'));
      await engine.build({ context, dockerfile, image, args: {} });
    } finally {
      await rm(context, { recursive: true, force: true });
    }
  };

  const { version, folder } = await nodePackage();
  const runtime = [`FROM ${debian}`, 'COPY --chmod=0755 node /usr/local/bin/node', `ENV NODE_VERSION=${version}`];
  const nodeHash = hash(runtime);
  const node = `${REPOSITORY}/base-node:${nodeHash}`;
  await layer(node, runtime, async () => ({ node: path.join(folder, 'bin/node') }));

  const build = `${REPOSITORY}/base-build:${nodeHash}`;
  if (compiler) {
    await layer(build, [`FROM ${node}`, ...COMPILER], async () => ({
      include: path.join(folder, `node_modules/node-linux-${process.arch}/include`),
      npm: await npmFolder(),
    }));
  }
  await prune(engine, cache, { 'base-debian': debianHash, 'base-node': nodeHash, 'base-build': nodeHash });
  return {
    args: { NODE_IMAGE: node, BUILD_IMAGE: compiler ? build : node, DEBIAN_IMAGE: debian },
    fingerprint: nodeHash,
  };
}

async function buildDebianBase(engine: Engine, image: string, rootfs: string, log: Log): Promise<void> {
  if (!existsSync(rootfs)) {
    // Ubuntu neither installs nor trusts Debian's archive keys.
    const found = await ensureSystemPrograms(['mmdebstrap', 'debian-archive-keyring.gpg'], log);
    const flags = ['--quiet', '--variant=apt', `--keyring=${found['debian-archive-keyring.gpg']}`];
    log(`images: building the Debian ${SUITE} base with mmdebstrap (about a minute, first run only)`);
    await mkdir(path.dirname(rootfs), { recursive: true });
    const exclude = EXCLUDED.map((pattern) => `--dpkgopt=path-exclude=${pattern}`);
    const include = `--include=${PACKAGES.join(',')}`;
    const purge = `--customize-hook=chroot "$1" apt-get purge --yes --quiet ${PURGED.join(' ')}`;
    await run(found.mmdebstrap, [...flags, include, purge, ...exclude, SUITE, `${rootfs}.part.tar`]);
    await rename(`${rootfs}.part.tar`, rootfs);
  }
  await engine.importRootfs(rootfs, image);
}

/** Removes unused base images. Images built on them keep their layers. */
async function prune(engine: Engine, cache: string, kept: Record<string, string>): Promise<void> {
  for (const [name, hash] of Object.entries(kept)) {
    for (const tag of await engine.tags(`${REPOSITORY}/${name}`)) {
      if (tag !== hash) await engine.remove(`${REPOSITORY}/${name}:${tag}`).catch(() => {});
    }
  }
  const current = `rootfs-${kept['base-debian']}.tar`;
  for (const file of await readdir(cache)) {
    if (/^rootfs-.*\.tar$/.test(file) && file !== current) await rm(path.join(cache, file), { force: true });
  }
}

/** Locates the lockfile's `node` package, so that images and tests run the same Node.js. */
async function nodePackage(): Promise<{ version: string; folder: string }> {
  const file = createRequire(import.meta.url).resolve('node/package.json');
  const { version } = JSON.parse(await readFile(file, 'utf8')) as { version: string };
  return { version, folder: path.dirname(file) };
}

/** The host's npm, which is plain JavaScript and so runs in the image too. */
async function npmFolder(): Promise<string> {
  const cli = process.env.npm_execpath ?? (await findProgram('npm'));
  if (cli === undefined) throw new Error('images: npm is not in PATH. It is needed to build the programs from source');
  return path.resolve(await realpath(cli), '../..');
}

function hash(parts: string[]): string {
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 12);
}
