import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { parseOptions } from './options.ts';
import { PROJECTS, type Project } from './projects.ts';
import { filesOf, QUICK, releasesOf, type Tier } from './tiers.ts';

const projects = Object.keys(PROJECTS) as Project[];
const allOf = (tier: Tier): string[] => projects.flatMap((project) => filesOf(project, tier));
const quick = allOf('quick');

test('the quick tier and the rest run every test file once, but both run those that they split by release', () => {
  const all = globSync('*/**/*.test.ts', { cwd: repository, exclude: ['**/node_modules/**'] }).sort();
  expect(all.length).toBeGreaterThan(500);
  const split = globSync('e2e/compatibility/*.test.ts', { cwd: repository }).filter((file) =>
    readFileSync(join(repository, file), 'utf8').includes('RELEASES_OF_TIER'),
  );
  expect([...quick, ...allOf('rest')].sort()).toEqual([...all, ...split].sort());
  expect(allOf('full').sort()).toEqual(all);
});

test.each([
  ['quick', [1, 4]],
  ['rest', [2, 3]],
  ['full', [1, 2, 3, 4]],
  [undefined, [1, 2, 3, 4]],
])('tier %s has the releases %j of four', (tier, releases) => {
  expect(releasesOf([1, 2, 3, 4], tier)).toEqual(releases);
});

test.each(QUICK)('the quick tier finds %s', (pattern) => {
  expect(globSync(pattern, { cwd: repository })).not.toEqual([]);
});

test('the quick tier needs no cluster and none of the programs that are compiled', () => {
  expect([...filesOf('e2e', 'quick'), ...filesOf('production', 'quick')]).toEqual([]);
  const compiles = (file: string) =>
    /(ensureKstatus|findCertManager)\(|programForTests\('(?!weed)/.test(readFileSync(join(repository, file), 'utf8'));
  expect(allOf('rest').filter(compiles)).not.toEqual([]);
  expect(quick.filter(compiles)).toEqual([]);
});

test.each([
  [[], {}, 'quick', ['check', ...projects]],
  [['--skips'], {}, 'quick', ['check', ...projects]],
  [[], { QUORUM_NIGHTLY: '1' }, 'full', ['check', ...projects]],
  [['e2e'], {}, 'full', ['e2e']],
  [['integration', 'a.integration.test.ts'], {}, 'full', ['integration']],
  [['--tier=full', '--rest'], {}, 'rest', projects],
  [['--tier=release', 'api'], {}, 'release', ['api']],
])('arguments %j with %j select tier %s', (args, env, tier, parts) => {
  expect(parseOptions(args, env)).toMatchObject({ tier, parts });
});

test.each([
  [['units'], 'units'],
  [['a.test.ts'], 'part'],
  [['--rest'], 'test:full'],
  [['--tier=full', '--status'], 'test:release'],
  [['--skip'], '--skip'],
])('arguments %j are refused', (args, named) => {
  expect(() => parseOptions(args, {})).toThrow(named);
});
