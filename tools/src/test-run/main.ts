/** `npm test [-- part… [file…]]`; see docs/testing.md. The last line is `N passed, N failed, N skipped`. */
import { globSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { REPOSITORY } from '../demo/install.ts';
import { consoleOutput } from '../demo/output.ts';
import { execute, runChecks } from './check.ts';
import { absenceNotice, buildPrograms, findAbsentNeeds } from './prerequisites.ts';
import { PROJECTS, type Project, WORKERS } from './projects.ts';
import { blockerOf } from './skips.ts';
import { sum, type Tally, tallyOf } from './tally.ts';

type Part = 'check' | Project;
const PARTS = ['check', ...Object.keys(PROJECTS)];

const output = consoleOutput();
const isFile = (argument: string): boolean => argument.endsWith('.test.ts');
const files = process.argv.slice(2).filter(isFile);
const wanted = process.argv.slice(2).filter((argument) => !isFile(argument));
const unknown = wanted.filter((name) => !PARTS.includes(name));
if (unknown.length > 0 || (wanted.length === 0 && files.length > 0)) {
  const wrong = unknown.length > 0 ? `unknown part: ${unknown.join(', ')}` : 'specify a part before the file';
  console.error(`${wrong}. Valid parts: ${PARTS.join(', ')}`);
  process.exit(2);
}
const selected = (wanted.length === 0 ? PARTS : wanted) as Part[];
const projects = selected.filter((part) => part !== 'check');
const named = files.length > 0;

if (projects.length > 0) output.step('prerequisites');
const absent = projects.length > 0 ? await findAbsentNeeds({ projects, named }, output.line) : [];
for (const need of absent) output.line(absenceNotice(need));

/** The selected files of a project: those that can run, and those that an absent need blocks. */
function plan(project: Project): { runnable: string[]; skipped: Tally['skipped'] } {
  const { include, exclude } = PROJECTS[project];
  const chosen = globSync(include, { cwd: REPOSITORY, exclude })
    .filter((file) => !named || files.some((name) => file.includes(relative(REPOSITORY, name))))
    .sort()
    .map((file) => ({ file, need: blockerOf(project, file, absent) }));
  return {
    runnable: chosen.filter(({ need }) => need === undefined).map(({ file }) => file),
    skipped: chosen.flatMap(({ file, need }) => (need ? { name: file, reason: `missing ${need.name}` } : [])),
  };
}

async function vitest(project: Project, runnable: readonly string[]): Promise<Tally> {
  if (runnable.length === 0) return sum([]);
  const folder = await mkdtemp(join(tmpdir(), 'quorum-operator-test-'));
  const file = join(folder, 'report.json');
  const workers = `--maxWorkers=${Math.min(WORKERS[project], runnable.length)}`;
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`];
  const env: Record<string, string> = named ? { QUORUM_SCENARIOS_NAMED: '1' } : {};
  const code = await execute('vitest', ['run', ...runnable, '--project', project, workers, ...reporters], env);
  const report = await readFile(file, 'utf8').catch(() => undefined);
  await rm(folder, { recursive: true, force: true });
  if (report === undefined)
    return sum([{ failed: [`${project}: vitest exited with code ${code} and wrote no report`] }]);
  const tally = tallyOf(JSON.parse(report), absent, REPOSITORY);
  // An error outside of any test (a global set-up, an unhandled rejection) shows in the exit code alone.
  if (code !== 0 && tally.failed.length === 0) tally.failed.push(`${project}: an error outside of any test, see above`);
  return tally;
}

async function runPart(part: Part): Promise<Tally> {
  if (part === 'check') {
    const results = await runChecks(output.line);
    return sum(results.map(({ name, passed }) => (passed ? { passed: 1 } : { failed: [name] })));
  }
  const { runnable, skipped } = plan(part);
  return sum([{ skipped }, await vitest(part, runnable)]);
}

function counts({ passed, failed, skipped }: Tally): string {
  return `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`;
}

function section(title: string, lines: readonly string[]): void {
  if (lines.length > 0) output.step(title);
  for (const line of lines) output.line(line);
}

await buildPrograms({ projects: projects.filter((project) => plan(project).runnable.length > 0), named }, output.line);
const tallies: Tally[] = [];
const summaries: string[] = [];
for (const part of selected) {
  output.step(part);
  const begun = output.elapsedSeconds();
  const tally = await runPart(part);
  const summary = `${part}: ${counts(tally)} in ${Math.round(output.elapsedSeconds() - begun)} s`;
  output.line(summary);
  tallies.push(tally);
  summaries.push(summary);
}
const total = sum(tallies);
for (const reason of new Set(total.skipped.map((skip) => skip.reason))) {
  const names = total.skipped.filter((skip) => skip.reason === reason).map(({ name }) => name);
  section(`${names.length} skipped: ${reason}`, names);
}
section('parts', summaries);
section('failed', total.failed);
console.log(`\n${counts(total)}`);
if (total.failed.length > 0 || total.passed === 0) process.exitCode = 1;
