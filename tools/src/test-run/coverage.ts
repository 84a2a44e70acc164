/** `npm run coverage`. Each project runs in its own vitest process, so the results are merged at the end. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { execute } from './check.ts';

const PARTS = join(repository, 'node_modules/.cache/coverage-parts');

export function clearCoverage(): void {
  rmSync(PARTS, { recursive: true, force: true });
}

export function coverageArguments(run: string): string[] {
  return ['--coverage', '--coverage.reporter=none', '--reporter=blob', `--outputFile.blob=${PARTS}/${run}.json`];
}

/** Writes the report to `coverage/`, and prints its totals. A built-in reporter would repeat the failures. */
export async function reportCoverage(): Promise<void> {
  await execute('vitest', [
    'run',
    `--merge-reports=${PARTS}`,
    '--coverage',
    `--reporter=${join(import.meta.dirname, 'progress.ts')}`,
  ]);
}
