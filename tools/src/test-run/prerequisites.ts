import { globSync } from 'node:fs';
import { join } from 'node:path';
import { findCertManager } from '@quorum-operator/common/test/programs/cert-manager.ts';
import { canInstall, installPackages } from '@quorum-operator/common/test/programs/system-programs.ts';
import { canProvide, ensurePrograms, hasGo, type Log } from '@quorum-operator/common/test/programs/tools.ts';
import { programForTests } from '@quorum-operator/common/test/programs-fixture.ts';
import { ensureKstatus } from '../chart/kstatus.ts';
import { provideGoQuorum } from '../goquorum/binary.ts';
import { findEngine } from '../images/engine.ts';
import { commandsOf, extract, OFFICIAL, obtainImage } from '../images/official.ts';
import { ensureCollector } from '../monitoring/collector/otelcol.ts';
import { isNightly, needsOf, type Selection } from './needs.ts';
import type { Need } from './skips.ts';
import type { Tier } from './tiers.ts';

async function absentOf(needs: readonly Need[]): Promise<Need[]> {
  const present = await Promise.all(needs.map((need) => need.present()));
  return needs.filter((_, index) => !present[index]);
}

/** Sets TESSERA_BIN and H2_JAR from the official image, unless they are set. Tessera's launcher uses the host's Java. */
async function provideTessera(log: Log): Promise<void> {
  const { env } = process;
  const found = env.TESSERA_BIN && env.H2_JAR ? undefined : await findEngine({ rootless: true }).catch(() => undefined);
  if (found === undefined) return;
  const engine = await commandsOf(found);
  const image = await obtainImage(OFFICIAL.tessera, engine, log);
  if (image.kind === 'unavailable') return log(image.cause);
  const folder = await extract(OFFICIAL.tessera, '/tessera', engine);
  const [h2] = globSync(join(folder, 'lib/h2-*.jar'));
  if (h2 === undefined) throw new Error(`${OFFICIAL.tessera} has no /tessera/lib/h2-*.jar. Restore tests need it.`);
  env.TESSERA_BIN ||= join(folder, 'bin/tessera');
  env.H2_JAR ||= h2;
}

/**
 * Installs the prerequisites that it can (packages only as root on Debian), and returns those still missing.
 * @throws in the release tier if there is no GoQuorum
 */
export async function findAbsentNeeds(selection: Selection, tier: Tier, log: Log): Promise<Need[]> {
  const needs = needsOf(selection).filter(({ notQuick }) => !notQuick || tier !== 'quick' || selection.named);
  if (selection.projects.every((project) => project === 'unit')) return absentOf(needs);
  const packages = (await absentOf(needs.filter(({ apt }) => apt))).flatMap(({ apt }) => apt ?? []);
  if (packages.length > 0 && (await canInstall())) await installPackages(packages, log);
  const goquorum = await provideGoQuorum(log);
  if (tier === 'release') {
    if (goquorum === undefined) {
      throw new Error(
        'test:release needs GoQuorum. Set GOQUORUM_BIN, put its geth in PATH, or make its image pullable.',
      );
    }
    await provideTessera(log);
  }
  return absentOf(needs);
}

export function absenceNotice({ name, apt }: Need): string {
  return `missing: ${name}${apt === undefined ? '' : ` (apt-get install ${apt})`}`;
}

/**
 * Builds programs before the tests start, because a build during the run would starve concurrent tests. No test of the
 * quick tier needs a compiled program.
 */
export async function buildPrograms({ projects, named }: Selection, tier: Tier, log: Log): Promise<void> {
  const usesHelm = projects.includes('integration') || projects.includes('api');
  if (usesHelm && (await canProvide('helm'))) await ensurePrograms(['helm'], log);
  // Files named on the command line build their own programs.
  if (named) return;
  if (projects.includes('integration')) await programForTests('weed');
  if (tier === 'quick' || !(await hasGo())) return;
  if (projects.includes('api') && isNightly()) await findCertManager(log);
  if (projects.includes('integration')) {
    await ensurePrograms(isNightly() ? ['age', 'vault'] : ['age'], log);
    if (isNightly()) await ensureCollector(log);
    await ensureKstatus();
  }
}
