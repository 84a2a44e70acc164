import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { REPOSITORY } from '../demo/install.ts';
import { needsOf } from './needs.ts';
import { AUDIT } from './plan.ts';
import { PROJECTS } from './projects.ts';
import { blockerOf, excuseFor, type Need } from './skips.ts';
import { type Tally, tallyOf } from './tally.ts';

const present = (): boolean => false;
const geth: Need = { name: 'geth', present, titles: /GOQUORUM_BIN/ };
const root: Need = { name: 'root', present, files: ['a/mount.test.ts', 'b/'] };
const etcd: Need = { name: 'etcd', present, blocks: ['api', 'a/store.test.ts'] };

function skip(file: string, title: string, absent: Need[], error?: string): Tally {
  return tallyOf({ file, seconds: 1, error, tests: [{ title, state: 'skipped' }] }, absent);
}

test.each([
  ['a/chain.test.ts', 'seals (GOQUORUM_BIN)', 'missing geth'],
  ['a/mount.test.ts', 'mounts', 'missing root'],
  ['b/any.test.ts', 'mounts', 'missing root'],
])('a missing prerequisite excuses a skip in %s', (file, title, reason) => {
  const skipped = [{ name: `${file}: ${title}`, reason }];
  expect(skip(file, title, [etcd, geth, root])).toEqual({ passed: 0, failed: [], skipped });
});

test.each([
  ['its prerequisite is present', 'seals (GOQUORUM_BIN)', [root]],
  ["only other tests' prerequisites are missing", 'stores', [etcd, geth, root]],
])('a skip fails the run and names the test when %s', (_, title, absent) => {
  const failed = [expect.stringContaining(`a/chain.test.ts: ${title}: skipped`)];
  expect(skip('a/chain.test.ts', title, absent)).toEqual({ passed: 0, failed, skipped: [] });
});

test('a failed hook counts as one failure, however many tests it skips', () => {
  expect(skip('a/chain.test.ts', 'signs', [], 'no token').failed).toEqual(['a/chain.test.ts: no token']);
});

test('a missing prerequisite blocks only its own projects and files', () => {
  expect(blockerOf('api', 'a/any.test.ts', [geth, etcd])).toBe(etcd);
  expect(blockerOf('unit', 'a/store.test.ts', [etcd])).toBe(etcd);
  expect(blockerOf('unit', 'a/mount.test.ts', [etcd, root])).toBeUndefined();
});

test('the declared prerequisites name projects and paths that exist', () => {
  const paths = needsOf({ projects: [], named: false }).flatMap(({ files = [], blocks = [] }) => [...files, ...blocks]);
  expect(paths).toContain('api');
  expect(paths.filter((path) => !(path in PROJECTS) && !existsSync(join(REPOSITORY, path)))).toEqual([]);
});

test.each([false, true])('outside the release tier, the cert-manager file runs only if it is named: %s', (named) => {
  const absent = needsOf({ projects: ['api'], named }).filter(({ name }) => name.includes('test:release'));
  expect(absent).toHaveLength(1);
  expect(blockerOf('api', 'e2e/src/cert-manager/cert-manager.api.test.ts', absent)).toBe(named ? undefined : absent[0]);
});

test.each([
  ['0', false, true],
  ['1', true, true],
  ['1', false, false],
])(
  'with QUORUM_NIGHTLY=%s and named files: %s, the audit of unused permissions may be skipped: %s',
  (nightly, named, may) => {
    vi.stubEnv('QUORUM_NIGHTLY', nightly);
    onTestFinished(() => void vi.unstubAllEnvs());
    const needs = needsOf({ projects: ['e2e'], named });
    const need = excuseFor({ file: AUDIT.file, title: 'permissions are granted to no more than is used' }, needs);
    expect(need?.present()).toBe(!may);
  },
);
