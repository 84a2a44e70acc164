/** `npm test`, `npm run test:full` and `npm run test:release`; see docs/testing.md. The last line is `N passed, N failed, N skipped`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { consoleOutput } from '../demo/output.ts';
import { runChecks } from './check.ts';
import { clearCoverage, coverageArguments, reportCoverage } from './coverage.ts';
import { type FileResult, journalOfCommit, readResults } from './journal.ts';
import { isNightly } from './needs.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { batchesOf, type Plan, planOf, shardOf } from './plan.ts';
import { absenceNotice, buildPrograms, findAbsentNeeds } from './prerequisites.ts';
import type { Project } from './projects.ts';
import type { Need } from './skips.ts';
import { counts, skipLines, slowestLines } from './summary.ts';
import { sum, type Tally, tallyOf } from './tally.ts';
import { filesOf } from './tiers.ts';
import { runFiles } from './vitest.ts';

const output = consoleOutput();

function section(title: string, lines: readonly string[]): void {
  if (lines.length > 0) output.step(title);
  for (const line of lines) output.line(line);
}

/** Files by selected project, without empty projects. Throws if a named file is in none of them. */
function selectFiles({ tier, parts, files, shard }: Options): Map<Project, string[]> {
  const matches = (file: string, name: string): boolean => file.includes(relative(repository, name));
  const isSelected = (file: string): boolean => files.length === 0 || files.some((name) => matches(file, name));
  const projects = parts.filter((part) => part !== 'check');
  const selected = projects.map(
    (project) => [project, shardOf(filesOf(project, tier), shard).filter(isSelected)] as const,
  );
  const unknown = files.filter((name) => !selected.some(([, found]) => found.some((file) => matches(file, name))));
  if (unknown.length > 0) throw new Error(`not a test file of ${parts.join(', ')}: ${unknown.join(', ')}`);
  return new Map(selected.filter(([, found]) => found.length > 0));
}

/** The release tier keeps its journal for the next run on the same commit. Other journals are removed at exit. */
async function openJournal({ tier, restart }: Options): Promise<string> {
  const kept = tier === 'release' ? await journalOfCommit(repository) : undefined;
  if (kept !== undefined && restart) rmSync(kept, { force: true });
  if (kept !== undefined) return kept;
  if (tier === 'release') output.line('This run cannot be resumed: the files differ from the commit.');
  const folder = mkdtempSync(join(tmpdir(), 'quorum-operator-test-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return join(folder, 'journal.ndjson');
}

function planAll(files: Map<Project, string[]>, absent: readonly Need[], journal: string): Map<Project, Plan> {
  const earlier = readResults(journal);
  return new Map([...files].map(([project, names]) => [project, planOf(project, names, absent, earlier)]));
}

function printLeft(plans: Map<Project, Plan>, names: boolean): void {
  const lines = [...plans].flatMap(([project, { left, kept }]) => [
    `${project}: ${left.length} files left, ${kept.length} passed`,
    ...(names ? left.map((file) => `  ${file}`) : []),
  ]);
  section('left on this commit', lines);
}

async function checks(): Promise<Tally> {
  return sum((await runChecks(output.line)).map(({ name, passed }) => (passed ? { passed: 1 } : { failed: [name] })));
}

/** Returns whether the run passed. */
async function main(options: Options): Promise<boolean> {
  const { tier } = options;
  process.env.QUORUM_TEST_TIER = tier;
  if (tier === 'release') process.env.QUORUM_NIGHTLY = '1';
  const files = selectFiles(options);
  const named = options.files.length > 0;
  if (files.size > 0) output.step('prerequisites');
  const absent = files.size > 0 ? await findAbsentNeeds({ projects: [...files.keys()], named }, tier, output.line) : [];
  for (const need of absent) output.line(absenceNotice(need));
  const journal = await openJournal(options);
  const plans = planAll(files, absent, journal);
  if (tier === 'release') printLeft(plans, options.status);
  if (options.status) return [...plans.values()].every(({ left }) => left.length === 0);
  const projects = [...plans].flatMap(([project, { left }]) => (left.length > 0 ? project : []));
  await buildPrograms({ projects, named }, tier, output.line);

  if (options.coverage) clearCoverage();
  const results: FileResult[] = [];
  async function tests(project: Project): Promise<Tally> {
    const { left, kept, skipped } = plans.get(project) as Plan;
    const all = [...kept];
    for (const [index, batch] of batchesOf(left, isNightly()).entries()) {
      const extra = options.coverage ? coverageArguments(`${project}-${index}`) : [];
      all.push(...(await runFiles(project, batch, journal, named, extra)));
    }
    results.push(...all);
    return sum([{ skipped }, ...all.map((result) => tallyOf(result, absent))]);
  }
  const tallies: Tally[] = [];
  const summaries: string[] = [];
  for (const part of options.parts.filter((part) => part === 'check' || plans.has(part))) {
    output.step(part);
    const startedAt = output.elapsedSeconds();
    const tally = await (part === 'check' ? checks() : tests(part));
    const summary = `${part}: ${counts(tally)} in ${Math.round(output.elapsedSeconds() - startedAt)} s`;
    output.line(summary);
    tallies.push(tally);
    summaries.push(summary);
  }

  if (options.coverage && results.length > 0) {
    output.step('coverage: coverage/index.html');
    await reportCoverage();
  }
  const total = sum(tallies);
  section('slowest files', slowestLines(results));
  section(`skipped, by cause${options.skips ? '' : ' (--skips prints the names)'}`, skipLines(total, options.skips));
  section('parts', summaries);
  section('failed', total.failed);
  if (tier === 'release') printLeft(planAll(files, absent, journal), true);
  if (tier === 'quick')
    output.step('`npm run test:full` adds the other integration and API tests, and the short cluster scenarios');
  console.log(`\n${counts(total)}`);
  return total.failed.length === 0 && total.passed > 0;
}

let options: Options;
try {
  options = parseOptions(process.argv.slice(2), process.env);
} catch (error) {
  console.error(`${(error as Error).message}\n\n${USAGE}`);
  process.exit(2);
}
const passed = await main(options).catch((error: Error) => console.error(`test: ${error.message}`));
process.exitCode = passed ? 0 : 1;
