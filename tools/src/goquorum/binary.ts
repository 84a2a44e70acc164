import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { findEngine } from '../images/engine.ts';
import { commandsOf, extract, extractedPath, OFFICIAL, obtainImage } from '../images/official.ts';

/** The official image's geth is linked statically, so it runs on any Linux host. */
const IN_IMAGE = '/usr/local/bin/geth';

/** go-ethereum's binary has the same name, but prints no Quorum version. */
async function isGoQuorum(file: string): Promise<boolean> {
  const result = await run(file, ['version'], { timeoutMs: 60_000 }).catch(() => undefined);
  return /^Quorum Version: /m.test(result?.stdout ?? '');
}

/** Returns the absolute path in GOQUORUM_BIN, unless `provideGoQuorum` set it to the copy from the official image. */
export function namedGoQuorum(env: NodeJS.ProcessEnv): string | undefined {
  if (!env.GOQUORUM_BIN || env.GOQUORUM_BIN === extractedPath(OFFICIAL.quorum, IN_IMAGE)) return undefined;
  // npm runs scripts in the repository. INIT_CWD is where the user typed the command.
  return resolve(env.INIT_CWD ?? '', env.GOQUORUM_BIN);
}

export async function goQuorumInPath(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  for (const folder of (env.PATH ?? '').split(delimiter).filter(Boolean)) {
    const file = resolve(join(folder, 'geth'));
    if (existsSync(file) && (await isGoQuorum(file))) return file;
  }
  return undefined;
}

async function goQuorumFromImage(log: Log): Promise<string | undefined> {
  const cached = extractedPath(OFFICIAL.quorum, IN_IMAGE);
  if (existsSync(cached)) return cached;
  const found = process.platform === 'linux' ? await findEngine({ rootless: true }).catch(() => undefined) : undefined;
  if (found === undefined) return undefined;
  const engine = await commandsOf(found);
  const image = await obtainImage(OFFICIAL.quorum, engine, log);
  if (image.kind === 'available') return extract(OFFICIAL.quorum, IN_IMAGE, engine);
  log(image.cause);
  return undefined;
}

/**
 * Sets GOQUORUM_BIN for tests and benchmarks. It keeps a given value, else takes a GoQuorum `geth` in PATH, else the official image's.
 * @returns the path, or undefined if there is no GoQuorum
 * @throws if GOQUORUM_BIN names something else
 */
export async function provideGoQuorum(log: Log, env: NodeJS.ProcessEnv = process.env): Promise<string | undefined> {
  const named = namedGoQuorum(env);
  if (named !== undefined && !(await isGoQuorum(named))) {
    throw new Error(`GOQUORUM_BIN: \`${named} version\` prints no Quorum version. Name a GoQuorum geth, or unset it.`);
  }
  const file = named ?? (await goQuorumInPath(env)) ?? (await goQuorumFromImage(log));
  if (file === undefined) delete env.GOQUORUM_BIN;
  else {
    env.GOQUORUM_BIN = file;
    log(`GoQuorum: ${file}`);
  }
  return file;
}
