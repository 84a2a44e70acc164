/** Measures how the time of `kubectl quorum validate` grows with the number of tenants. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifests } from '@quorum-operator/cli/validate/report.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { findHelm } from '../chart/helm.ts';
import { renderNetworkText } from '../chart/network.ts';
import type { Bench } from './bench.ts';
import { median } from './statistics.ts';

const ROUNDS = 7;

/** The network of examples/tenants, whose two members serve every tenant. Each rendered object is a file. */
async function network(size: number): Promise<{ name: string; text: string }[]> {
  const tenants = Array.from({ length: size }, (_, index) => `  tenant-${index}: { host: provider }\n`);
  const values = readFileSync(join(repository, 'examples/tenants/network.yaml'), 'utf8') + tenants.join('');
  return (await renderNetworkText(values)).split(/^---\n/m).map((text, index) => ({ name: String(index), text }));
}

async function milliseconds(size: number): Promise<number> {
  const files = await network(size);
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
  missing: async () => (findHelm() === undefined ? 'helm' : undefined),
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
