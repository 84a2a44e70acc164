import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { FileResult } from './journal.ts';
import { parseOptions } from './options.ts';
import { AUDIT, batchesOf, isAuditIncomplete, planOf, shardOf } from './plan.ts';
import { PROJECTS, type Project } from './projects.ts';
import type { Need } from './skips.ts';
import { skipLines, slowestLines } from './summary.ts';
import { filesOf } from './tiers.ts';

const tessera: Need = { name: 'Tessera', present: () => false, titles: /TESSERA_BIN/, blocks: ['blocked'] };
const result = (file: string, state: string, error?: string): [string, FileResult] => [
  file,
  { file, seconds: 1, error, tests: [{ title: 'sends (TESSERA_BIN)', state }] },
];
const earlier = new Map([
  result('passed', 'passed'),
  result('failed', 'failed'),
  result('broken', 'passed', 'unhandled rejection'),
  result('skipped', 'skipped'),
]);
const files = [...earlier.keys(), 'new', 'blocked'];

test('a resumed run repeats failed and unfinished files', () => {
  expect(planOf('api', files, [tessera], earlier)).toEqual({
    left: ['failed', 'broken', 'new'],
    kept: [earlier.get('passed'), earlier.get('skipped')],
    skipped: [{ name: 'blocked', reason: 'missing Tessera' }],
  });
});

test('a resumed run repeats a file whose skipped tests can now run', () => {
  expect(planOf('api', files, [], earlier).left).toEqual(['failed', 'broken', 'skipped', 'new', 'blocked']);
});

test('the audit scenario is repeated together with the scenarios whose requests it checks', () => {
  const scenarios = filesOf('e2e', 'release');
  const passedExcept = (left: string) =>
    new Map(scenarios.filter((file) => file !== left).map((file) => result(file, 'passed')));
  expect(planOf('e2e', scenarios, [], passedExcept(AUDIT.file)).left).toEqual([...AUDIT.after, AUDIT.file]);
  expect(planOf('e2e', scenarios, [], passedExcept(scenarios[0]!)).left).toEqual([scenarios[0]]);
});

test('skips are counted by cause, and named on request', () => {
  const skipped = ['root', 'geth', 'geth'].map((reason, index) => ({ name: `test-${index}`, reason }));
  const lines = (names: boolean) => skipLines({ passed: 0, failed: [], skipped }, names).map((line) => line.trim());
  expect(lines(false)).toEqual(['2  geth', '1  root']);
  expect(lines(true)).toEqual(['2  geth', 'test-1', 'test-2', '1  root', 'test-0']);
});

test('the ten slowest files are listed, the slowest first', () => {
  const lines = slowestLines(Array.from({ length: 12 }, (_, seconds) => ({ file: 'a', seconds, tests: [] })));
  expect(lines.map((line) => Number.parseInt(line, 10))).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3, 2]);
});

test('the audit of permissions is incomplete unless the run includes every scenario that it needs', () => {
  expect(isAuditIncomplete([...AUDIT.after, AUDIT.file])).toBe(false);
  expect(isAuditIncomplete([...AUDIT.after.slice(1), 'e2e/scenarios/gitops.e2e.test.ts', AUDIT.file])).toBe(true);
});

test('many-tenants runs alone only with its long test', () => {
  const files = filesOf('api', 'release');
  const alone = 'operator/src/many-tenants.api.test.ts';
  expect(batchesOf(files, true)).toEqual([files.filter((file) => file !== alone), [alone]]);
  expect(batchesOf(files, false)).toEqual([files]);
  expect(batchesOf([], true)).toEqual([]);
});

test('the nightly jobs run every file exactly once, and the audit in the job of its scenarios', () => {
  const workflow = parse(readFileSync(join(repository, '.github/workflows/nightly.yml'), 'utf8'));
  const projects = Object.keys(PROJECTS) as Project[];
  const jobs = (workflow.jobs['release-tier'].strategy.matrix.parts as string[]).map((line) => {
    const { parts, shard } = parseOptions(['--tier', 'release', ...line.split(' ')], {});
    return projects.flatMap((project) => (parts.includes(project) ? shardOf(filesOf(project, 'release'), shard) : []));
  });
  expect(jobs.flat().sort()).toEqual(projects.flatMap((project) => filesOf(project, 'release')).sort());
  expect(isAuditIncomplete(jobs.find((files) => files.includes(AUDIT.file))!)).toBe(false);
  const scenarios = jobs.map((files) => files.filter((file) => file.endsWith('.e2e.test.ts')).length);
  expect(Math.max(...scenarios)).toBeLessThan(filesOf('e2e', 'release').length / 3);
});

test.each(['0/4', '5/4', '2', 'all'])('refuses the shard %s', (shard) => {
  expect(() => parseOptions(['--shard', shard], {})).toThrow('--shard');
});
