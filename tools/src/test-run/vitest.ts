import { join } from 'node:path';
import { execute } from './check.ts';
import { appendResult, type FileResult, readResults } from './journal.ts';
import { isAuditIncomplete } from './plan.ts';
import { type Project, WORKERS } from './projects.ts';

/** Scenarios and named files show their console output. Other runs show only that of failed tests. */
function reporters(project: Project, named: boolean): string[] {
  const builtIn = named || project === 'e2e' || project === 'production' ? 'default' : 'minimal';
  const own = ['progress.ts', 'reporter.ts'].map((file) => join(import.meta.dirname, file));
  return [builtIn, ...own].map((name) => `--reporter=${name}`);
}

/**
 * Runs files of a project, and records a result for each in the journal.
 * @param named whether the command line names the files, which enables their long scenarios
 */
export async function runFiles(
  project: Project,
  files: readonly string[],
  journal: string,
  named: boolean,
  extraArguments: readonly string[] = [],
): Promise<FileResult[]> {
  const fail = (file: string, error: string): void => appendResult(journal, { file, seconds: 0, error, tests: [] });
  const recorded = (): FileResult[] => [...readResults(journal).values()].filter(({ file }) => files.includes(file));
  // These lines remain for files that vitest never finishes.
  for (const file of files) fail(file, 'did not finish, see above');
  const workers = `--maxWorkers=${Math.min(WORKERS[project], files.length)}`;
  const env = {
    QUORUM_TEST_JOURNAL: journal,
    ...(named && { QUORUM_SCENARIOS_NAMED: '1' }),
    ...(isAuditIncomplete(files) && { QUORUM_AUDIT_INCOMPLETE: '1' }),
  };
  const code = await execute(
    'vitest',
    ['run', ...files, '--project', project, workers, ...reporters(project, named), ...extraArguments],
    env,
  );
  const hasFailed = ({ error, tests }: FileResult): boolean =>
    error !== undefined || tests.some(({ state }) => state === 'failed');
  // A failed global teardown shows only in the exit code.
  if (code !== 0 && !recorded().some(hasFailed)) {
    fail(files.at(-1) as string, `vitest exited with code ${code} for an error outside of any test, see above`);
  }
  return recorded();
}
