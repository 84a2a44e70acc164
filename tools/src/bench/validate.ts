/** Measures how the time of `kubectl quorum validate` grows with the number of tenants. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifests } from '@quorum-operator/cli/validate/report.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import type { Bench } from './bench.ts';
import { median } from './statistics.ts';

const ROUNDS = 7;
const example = (name: string): string => readFileSync(join(repository, 'examples/tenants', name), 'utf8');

/** The provider of examples/tenants, whose two members serve every tenant. Each tenant has a file. */
function network(size: number): { name: string; text: string }[] {
  const names = Array.from({ length: size }, (_, index) => `tenant-${index}`);
  const entries = names.map((name) => `- { name: ${name}, namespace: shared-${name}, tenant: true }`);
  const provider = example('provider.yaml')
    .replace('# - { name: acme, tenant: true }', entries.join('\n    '))
    .replaceAll('role: Member', `role: Member\n  tenants: { organizations: [${names.join(', ')}] }`);
  const tenant = example('tenant.yaml');
  return [
    { name: 'provider', text: provider },
    ...names.map((name) => ({ name, text: tenant.replaceAll('acme', name) })),
  ];
}

async function milliseconds(size: number): Promise<number> {
  const files = network(size);
  const started = performance.now();
  const { resources, findings } = await validateManifests(files);
  const elapsed = performance.now() - started;
  if (resources !== size + 4 || findings.length > 0) {
    throw new Error(`${size} tenants gave ${resources} resources, and the finding ${JSON.stringify(findings[0])}`);
  }
  return elapsed;
}

export const validateBench: Bench = {
  figures: ['validate.growth_ratio', 'validate.large_ms'],
  missing: async () => undefined,
  async run() {
    // The first run compiles the schemas. That fixed cost would make the ratio look better.
    await milliseconds(500);
    const rounds: { small: number; large: number }[] = [];
    while (rounds.length < ROUNDS) rounds.push({ small: await milliseconds(50), large: await milliseconds(500) });
    const ratio = median(rounds.map(({ small, large }) => large / small));
    return [
      { name: 'validate.growth_ratio', value: ratio, goal: { comparison: '<=', value: 12 } },
      { name: 'validate.large_ms', value: median(rounds.map(({ large }) => large)) },
    ];
  },
};
