import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { localObstacle } from '../cluster/local/cluster.ts';
import { type Engine, findEngine } from '../images/engine.ts';

/** The chart's defaults, as Docker names them. */
const OFFICIAL = { quorum: 'quorumengineering/quorum:24.4.1', tessera: 'quorumengineering/tessera:24.4.2' } as const;

/** The variant of Tessera that reads keys out of HashiCorp's vault. */
const OFFICIAL_FOR_VAULT = 'quorumengineering/tessera:hashicorp-24.4.2';

/** Which parts are real in a run, decided by what is at hand. */
export interface Parts {
  /** A real GoQuorum binary, from GOQUORUM_BIN. */
  readonly goquorumBinary?: string;
  /** Official images that could be pulled; what is absent here is a stand-in. */
  readonly official: { readonly quorum?: string; readonly tessera?: string };
}

type Log = (line: string) => void;

type PullingEngine = Pick<Engine, 'name' | 'architecture'>;

/** What images are pulled with. */
export interface Puller {
  engine(log: Log): Promise<PullingEngine | undefined>;
  readonly run: typeof run;
}

const ofThisMachine: Puller = { engine: findPullingEngine, run };

async function findPullingEngine(log: Log): Promise<Engine | undefined> {
  const found = await findEngine().catch(() => undefined);
  if (found !== undefined || localObstacle() !== undefined) return found;
  // A local cluster needs podman as well, and would install it too late for this.
  const installed = ensureSystemPrograms(['podman'], log);
  return installed.then(() => findEngine()).catch(() => undefined);
}

/** Looks for real parts: the binary that GOQUORUM_BIN names, else official images wherever a registry gives them. */
export async function findParts(
  log: Log,
  env: NodeJS.ProcessEnv = process.env,
  puller: Puller = ofThisMachine,
): Promise<Parts> {
  const goquorumBinary = env.GOQUORUM_BIN || undefined;
  const engine = await puller.engine(log);
  if (engine === undefined) return { goquorumBinary, official: {} };
  const get = (image: string) => pull(image, engine, puller.run, log);
  const [quorum, tessera] = await Promise.all([
    goquorumBinary === undefined ? get(OFFICIAL.quorum) : undefined,
    get(OFFICIAL.tessera),
  ]);
  return { goquorumBinary, official: { quorum, tessera } };
}

/** The variant's image in the cluster; undefined where the official images cannot be pulled. */
export async function loadVaultVariant(
  cluster: Pick<Cluster, 'loadImages'>,
  { official }: Pick<Parts, 'official'>,
  log: Log,
): Promise<string | undefined> {
  if (official.tessera === undefined) return undefined;
  const tessera = await pull(OFFICIAL_FOR_VAULT, await findEngine(), run, log);
  if (tessera !== undefined) await cluster.loadImages(await saveOfficial({ official: { tessera } }));
  return tessera;
}

/** With the registry's name, or podman would ask whom it is to be had from. */
const fullName = (image: string) => `docker.io/${image}`;

async function pull(image: string, engine: PullingEngine, execute: typeof run, log: Log): Promise<string | undefined> {
  log(`pulling ${image}`);
  const options = { timeoutMs: 600_000, allowFailure: true };
  // Also where the time is over: there is a stand-in.
  // With the platform, so that an image for another architecture is not taken.
  const args = ['pull', '--quiet', `--platform=linux/${await engine.architecture()}`, fullName(image)];
  const { code } = await execute(engine.name, args, options).catch(() => ({ code: 1 }));
  return code === 0 ? image : undefined;
}

/** What is real and what is not, one line a part. */
export function partsNotice({ goquorumBinary, official }: Parts): string[] {
  const quorum = goquorumBinary ?? official.quorum;
  return [
    quorum === undefined
      ? 'GoQuorum is a stand-in: all nodes share one EVM, without QBFT. For real GoQuorum, set GOQUORUM_BIN to a geth binary.'
      : `GoQuorum is real: ${quorum}.`,
    official.tessera === undefined
      ? 'Tessera is a stand-in, because its image cannot be pulled. The configuration check, TLS and REST are real, but no Tessera code runs.'
      : `Tessera is real: ${official.tessera}.`,
  ];
}

/** Official images as archives that a cluster can load. */
export async function saveOfficial({ official }: Parts): Promise<ImageFile[]> {
  const images = Object.values(official).filter((image) => image !== undefined);
  if (images.length === 0) return [];
  const folder = join(clusterDirectory('official-images'));
  await mkdir(folder, { recursive: true });
  const engine = await findEngine();
  return Promise.all(
    images.map(async (name) => {
      const file = join(folder, `${name.replaceAll(/[/:]/g, '-')}.tar`);
      await (engine.name === 'docker' ? saveByDocker(name, file) : engine.save(fullName(name), file));
      return { name, file };
    }),
  );
}

/**
 * Of an image for several platforms Docker may keep one and still save the index of all, which kind cannot load. So only this one
 * is asked for, where Docker knows the option.
 */
async function saveByDocker(name: string, file: string): Promise<void> {
  const options = { timeoutMs: 600_000 };
  const inspect = ['image', 'inspect', '--format', '{{.Os}}/{{.Architecture}}', name];
  const platform = (await run('docker', inspect)).stdout.trim();
  const one = ['save', '--platform', platform, '--output', file, name];
  const { code } = await run('docker', one, { ...options, allowFailure: true });
  if (code !== 0) await run('docker', ['save', '--output', file, name], options);
}
