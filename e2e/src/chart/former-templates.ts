/** A network that was applied from the former templates of the Production guide, and the values that take it over. */
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import { parse } from 'yaml';
import type { Values } from '../docs/network-values.ts';
import { fillInExample, type OrganizationFacts, type ProductionImages } from '../scenario/production.ts';

export const FORMER_MANIFESTS = join(repository, 'e2e/fixtures/production-templates.yaml');
export const PRODUCTION_EXAMPLE = join(repository, 'examples/production');

const IMAGES = Object.fromEntries(
  ['operator', 'sidecar', 'goquorum', 'tessera', 'driver', 'hsm'].map((name) => [
    name,
    `registry.example/${name}:1@sha256:${'a'.repeat(64)}`,
  ]),
) as ProductionImages;

/** Unquoted, YAML would read these serials as numbers. */
export function factsOf(name: string): OrganizationFacts {
  return { name, serials: { accounts: '0012', service: '1e3' }, issuer: `https://login.${name}.example` };
}

/** Returns a temporary copy of examples/production, filled in as in the Production scenario. */
export async function filledInExample(): Promise<string> {
  const copy = await mkdtemp(join(tmpdir(), 'quorum-production-'));
  await cp(PRODUCTION_EXAMPLE, copy, { recursive: true });
  await fillInExample(copy, IMAGES, ORGANIZATIONS.map(factsOf));
  return copy;
}

/** The example's values, with the edits of "Take over a network" in the chart's README. */
export async function takeOverValues(): Promise<Values> {
  const copy = await filledInExample();
  const values: Values = parse(await readFile(join(copy, 'network.yaml'), 'utf8'));
  await rm(copy, { recursive: true });
  values.defaults.backup = { destination: { volume: { claimName: 'backups' } } };
  const recipients = /age1\w+/.exec(await readFile(FORMER_MANIFESTS, 'utf8'))!.slice(0, 1);
  for (const organization of Object.values<Values>(values.organizations)) organization.backup = { recipients };
  return values;
}
