import { spawn } from 'node:child_process';
import { REPOSITORY } from '../demo/install.ts';

export interface CheckResult {
  readonly name: string;
  readonly passed: boolean;
}

interface Check {
  readonly name: string;
  readonly command: string;
  readonly args: string[];
}

/** Writes a file that other checks read. */
const pageTypes: Check = {
  name: "the page's API types (openapi-typescript)",
  command: 'node',
  args: ['e2e/src/page/write-types.ts'],
};

/** The lanes run at the same time, because the checks of the second each use only one core. */
const lanes: Check[][] = [
  [
    { name: 'types (tsc)', command: 'tsc', args: ['--noEmit', '-p', 'tsconfig.json'] },
    { name: 'types of the page (tsc)', command: 'tsc', args: ['-p', 'page'] },
    { name: 'format and lint (biome)', command: 'biome', args: ['ci', '--error-on-warnings', '.'] },
  ],
  [
    { name: 'import rules (dependency-cruiser)', command: 'node', args: ['tools/src/layers/main.ts'] },
    { name: 'unused code (knip)', command: 'knip', args: [] },
  ],
];

/** Runs a program from node_modules/.bin or PATH with inherited output; resolves to its exit code. */
export function execute(command: string, args: string[], env: Record<string, string> = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const plain = process.stdout.isTTY ? {} : { NO_COLOR: '1' };
    const child = spawn(command, args, {
      cwd: REPOSITORY,
      stdio: 'inherit',
      env: { ...process.env, ...plain, ...env },
    });
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

export async function runChecks(log: (line: string) => void): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  const inOrder = async (checks: readonly Check[]): Promise<void> => {
    for (const { name, command, args } of checks) {
      log(`check: ${name}`);
      const passed = (await execute(command, args)) === 0;
      results.push({ name, passed });
    }
  };
  await inOrder([pageTypes]);
  await Promise.all(lanes.map(inOrder));
  return results;
}
