import { randomUUID } from 'node:crypto';
import { access, constants, copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram, run } from '@quorum-operator/common/test/programs/process.ts';
import { canProvide, ensurePrograms, type Log } from '@quorum-operator/common/test/programs/tools.ts';
import { VERSION } from '@quorum-operator/common/test/programs/version.ts';
import { findHelm } from '../chart/helm.ts';
import { releasedInstallYaml } from '../generate/install-yaml.ts';
import { withBuilder } from '../images/build.ts';
import { type Engine, findEngine, succeeds } from '../images/engine.ts';
import { packageChart, packageNetworkChart } from './chart.ts';
import { readInventory } from './inventory.ts';
import { checkEngineLogin, checkHelmLogin, type Session } from './login.ts';
import type { ReleaseOptions } from './options.ts';
import { choosePlatforms, type PlatformChoice } from './platforms.ts';
import { publishChart, publishIndex } from './publish.ts';
import { buildSbom, type InventoriedImage } from './sbom.ts';
import { schemaFiles } from './schemas.ts';

/** The quickest build comes first, so that a missing push permission is found early. */
const IMAGES = ['softhsm', 'operator', 'signer-sidecar', 'cli'] as const;

/** Content of release.json. */
export interface Release extends PlatformChoice {
  readonly version: string;
  /** `PREFIX/NAME:TAG@sha256:…` */
  readonly images: Readonly<Record<(typeof IMAGES)[number], string>>;
  /** `file` is in the output directory. */
  readonly chart: { readonly file: string; readonly url: string; readonly version: string };
  readonly networkChart: Release['chart'];
  /** An image that holds only install.yaml, sbom.cdx.json and the JSON schemas. */
  readonly files: string;
}

interface Work extends PlatformChoice {
  readonly engine: Engine;
  readonly session: Session;
  readonly helm: string;
  readonly bases: 'official' | 'local';
  readonly version: string;
  readonly scratch: string;
  readonly log: Log;
}

export async function release(options: ReleaseOptions, log: Log): Promise<Release> {
  const { out, registry, pullSecret } = options;
  const scratch = await mkdtemp(join(tmpdir(), 'quorum-release-'));
  try {
    const work = await prepare(options, scratch, log);
    const { helm, session, version, platforms, omitted } = work;
    const built = await publishImages(work);
    const images = Object.fromEntries(built.map(({ name, reference }) => [name, reference])) as Release['images'];
    await writeJson(join(out, 'sbom.cdx.json'), buildSbom(built, version, randomUUID(), new Date()));

    const values = { operator: images.operator, sidecar: images['signer-sidecar'], softhsm: images.softhsm };
    const settings = { images: values, version, pullSecret };
    const chart = await packageChart(helm, settings, { scratch, out });
    await writeFile(join(out, 'install.yaml'), await releasedInstallYaml(join(out, chart.file), version));
    for (const [name, schema] of schemaFiles()) await writeJson(join(out, name), schema);
    const files = await publishFiles(work, out);
    const network = await packageNetworkChart(helm, version, out);
    await publishChart(session, helm, join(out, network.file));
    // Publish the operator's chart last, so that it never refers to a missing image.
    await publishChart(session, helm, join(out, chart.file));

    const url = `oci://${registry.prefix}/quorum-operator`;
    const networkChart = { ...network, url: `oci://${registry.prefix}/quorum-network` };
    const result = { version, platforms, omitted, images, chart: { ...chart, url }, networkChart, files };
    await writeJson(join(out, 'release.json'), result);
    return result;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Checks all prerequisites before the first build. */
async function prepare(options: ReleaseOptions, scratch: string, log: Log): Promise<Work> {
  const engine = await findEngine({ rootless: true }).catch(() => undefined);
  const canBeLocal = engine?.name === 'podman' && process.getuid?.() === 0;
  const bases = options.bases ?? (canBeLocal ? 'local' : 'official');
  const missing = [
    engine === undefined && 'a container engine: start Docker, or install podman',
    engine?.name === 'docker' &&
      !(await succeeds('docker', ['buildx', 'version'])) &&
      'Docker Buildx: install docker-buildx',
    bases === 'local' && !canBeLocal && 'podman as root, for --base-images local',
    bases === 'local' && !(await findProgram('mmdebstrap')) && 'mmdebstrap: install it, or use --base-images official',
    findHelm() === undefined && !(await canProvide('helm')) && 'Helm: see https://helm.sh/docs/intro/install/',
    !(await isWritable(options.out)) && `a writable directory at ${options.out}: choose another with --out`,
  ].filter((line) => line !== false);
  if (engine === undefined || missing.length > 0) throw new Error(`missing:\n  ${missing.join('\n  ')}`);

  const session = { engine: engine.name, registry: options.registry, run };
  const admitsMissing = await checkEngineLogin(session, log);
  const helm = findHelm() ?? (await ensurePrograms(['helm'], log)).helm;
  await checkHelmLogin(session, helm, admitsMissing);
  const choice = await choosePlatforms(engine, { bases, wanted: options.platforms, scratch });
  log(`building for ${choice.platforms.join(' and ')} with ${engine.name}, on ${bases} base images`);
  for (const line of choice.omitted) log(`WARNING: ${line}`);
  const version = options.version ?? VERSION;
  return { ...choice, engine, session, helm, bases, version, scratch, log };
}

function publishImages(work: Work): Promise<InventoriedImage[]> {
  const { engine, session, bases, platforms, version, scratch, log } = work;
  const fromSource = bases === 'official' ? 'a release on official base images uses nothing from the host' : undefined;
  return withBuilder({ engine, bases, targets: IMAGES, fromSource, log }, async (builder) => {
    const published: InventoriedImage[] = [];
    for (const name of IMAGES) {
      const tagged = `${session.registry.prefix}/${name}:${version}`;
      const variants = [];
      for (const platform of platforms) {
        log(`building ${name} for ${platform}`);
        const image = `${tagged}-${platform.split('/')[1]}`;
        await builder.build(name, { image, platform });
        const inventory = await readInventory(session, { image, platform, hasProgram: name !== 'softhsm' }, scratch);
        variants.push({ image, platform, inventory });
      }
      const reference = await publishIndex(
        session,
        tagged,
        variants.map(({ image }) => image),
        scratch,
      );
      log(`pushed ${reference}`);
      published.push(...variants.map(({ platform, inventory }) => ({ name, reference, platform, inventory })));
    }
    return published;
  });
}

/** An ordinary image, because every registry accepts one and every mirroring tool copies it. */
async function publishFiles({ engine, session, version, scratch }: Work, out: string): Promise<string> {
  const context = await mkdtemp(join(scratch, 'files-'));
  const names = ['install.yaml', 'sbom.cdx.json', ...schemaFiles().keys()];
  for (const name of names) await copyFile(join(out, name), join(context, name));
  const dockerfile = join(context, 'Dockerfile');
  await writeFile(dockerfile, `FROM scratch\nCOPY ${names.join(' ')} /\nCMD ["none"]\n`);
  const tagged = `${session.registry.prefix}/release-files:${version}`;
  await engine.build({ context, dockerfile, image: `${tagged}-amd64`, platform: 'linux/amd64', args: {} });
  return publishIndex(session, tagged, [`${tagged}-amd64`], scratch);
}

function writeJson(file: string, content: object): Promise<void> {
  return writeFile(file, `${JSON.stringify(content, null, 2)}\n`);
}

function isWritable(folder: string): Promise<boolean> {
  return mkdir(folder, { recursive: true })
    .then(() => access(folder, constants.W_OK))
    .then(
      () => true,
      () => false,
    );
}
