/** Chooses between the real program and its stand-in for each part: GoQuorum, Tessera and Postgres. */
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { localObstacle } from '../cluster/local/cluster.ts';
import { goQuorumInPath, namedGoQuorum } from '../goquorum/binary.ts';
import { findEngine } from '../images/engine.ts';
import { nativeIncompatibility } from '../images/native.ts';
import { commandsOf, type EngineCommands, OFFICIAL, obtainImage } from '../images/official.ts';

/** Name of a part, which is also its key under `images` in the chart's values. */
export type PartName = keyof typeof OFFICIAL;

export const PART_NAMES = Object.keys(OFFICIAL) as PartName[];

export type Part =
  | { readonly kind: 'official'; readonly image: string; readonly pullError?: string; readonly emulated?: string }
  | { readonly kind: 'binary'; readonly file: string }
  | { readonly kind: 'stand-in'; readonly cause: string }
  /** The image of a running demo. It is neither built nor loaded. */
  | { readonly kind: 'kept'; readonly image: string };

export type Parts = Readonly<Record<PartName, Part>>;

const TITLES: Record<PartName, string> = { quorum: 'GoQuorum', tessera: 'Tessera', postgres: 'Postgres' };

const STAND_INS: Record<PartName, string> = {
  quorum: 'All nodes share one EVM, without QBFT. For real GoQuorum, put its geth in PATH or set GOQUORUM_BIN.',
  tessera: 'The configuration check, TLS and REST are real, but no Tessera code runs.',
  postgres: "It is Debian's PostgreSQL 15 in place of the official image.",
};

/** Finds the host's container engine. On a host that can run a local cluster, installs podman if there is none. */
async function hostEngine(log: Log): Promise<EngineCommands> {
  const engine = await findEngine().catch(async (error: unknown) => {
    if (localObstacle() !== undefined) throw error;
    await ensureSystemPrograms(['podman', 'mmdebstrap'], log);
    return findEngine();
  });
  return commandsOf(engine);
}

/**
 * Chooses the official images if the engine has or can pull them. For GoQuorum, GOQUORUM_BIN takes precedence, followed
 * by a `geth` in PATH that can run in a container.
 */
export async function findParts(
  log: Log,
  env: NodeJS.ProcessEnv = process.env,
  providedEngine?: EngineCommands,
): Promise<Parts> {
  const engine = providedEngine ?? (await hostEngine(log));
  const fromImage = (name: PartName): Promise<Part> => findPart(name, log, engine);
  const file = namedGoQuorum(env) ?? (await fittingGoQuorum(env, engine.architecture, log));
  const [quorum, tessera, postgres] = await Promise.all([
    file === undefined ? fromImage('quorum') : ({ kind: 'binary', file } as const),
    fromImage('tessera'),
    fromImage('postgres'),
  ]);
  return { quorum, tessera, postgres };
}

/** Chooses between the official image and the stand-in. */
export async function findPart(name: PartName, log: Log, engine?: EngineCommands): Promise<Part> {
  const image = OFFICIAL[name];
  const found = await obtainImage(image, engine ?? (await hostEngine(log)), log);
  return found.kind === 'available' ? { ...found, kind: 'official', image } : { kind: 'stand-in', cause: found.cause };
}

async function fittingGoQuorum(env: NodeJS.ProcessEnv, architecture: string, log: Log): Promise<string | undefined> {
  const file = await goQuorumInPath(env);
  const problem = file && (await nativeIncompatibility(file, architecture));
  if (!problem) return file;
  log(`${file} cannot run in a container: ${problem}`);
  return undefined;
}

function kindOfImage(image: string): Exclude<Part['kind'], 'kept'> {
  if (/\/fixture-goquorum:/.test(image)) return 'binary';
  return /\/fixture-(quorum|tessera|postgres):/.test(image) ? 'stand-in' : 'official';
}

/**
 * Keeps each installed image whose kind differs from the one found now. A real program and its stand-in cannot read each other's
 * volumes, and the two Postgres images sort text differently.
 * @param installed `images` of the installed chart
 */
export function keepInstalled(found: Parts, installed: Partial<Record<PartName, string>>): Parts {
  const choose = (name: PartName): Part => {
    const image = installed[name];
    return image && kindOfImage(image) !== found[name].kind ? { kind: 'kept', image } : found[name];
  };
  return { quorum: choose('quorum'), tessera: choose('tessera'), postgres: choose('postgres') };
}

export function isStandIn(part: Part): boolean {
  return (part.kind === 'kept' ? kindOfImage(part.image) : part.kind) === 'stand-in';
}

function noticeOf(name: PartName, part: Part): string[] {
  const title = TITLES[name];
  switch (part.kind) {
    case 'binary':
      return [`${title} is real: ${part.file}.`];
    case 'stand-in':
      return [`${title} is a stand-in. ${STAND_INS[name]}`];
    case 'kept':
      return [
        `${title} stays ${isStandIn(part) ? 'a stand-in' : 'real'}, as in the running demo: ${part.image}. To change it, remove the demo and its chain with --down.`,
      ];
    case 'official':
      return [
        `${title} is real: ${part.image}.`,
        ...(part.emulated
          ? [`  The image is built for ${part.emulated}. It runs under emulation, which is slower.`]
          : []),
        ...(part.pullError ? [`  Using the local image, because the pull failed: ${part.pullError}`] : []),
      ];
  }
}

/** `found` holds the parts before `keepInstalled`. */
export function partsNotice(parts: Parts, found: Parts = parts): string[] {
  return PART_NAMES.flatMap((name) => partNotice(name, parts[name], found[name]));
}

export function partNotice(name: PartName, part: Part, found: Part = part): string[] {
  return [...noticeOf(name, part), ...(found.kind === 'stand-in' ? [`  ${found.cause}`] : [])];
}

export function refuseStandIns(parts: Parts): void {
  const titles = PART_NAMES.filter((name) => isStandIn(parts[name])).map((name) => TITLES[name]);
  if (titles.length === 0) return;
  throw new Error(`--no-stand-ins: ${titles.join(', ')} would be a stand-in. Fix the cause above, or omit the flag.`);
}
