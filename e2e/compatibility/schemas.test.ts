import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { PREVIOUS_RELEASE, recorded } from './release-fixture.ts';
import { REMOVED } from './released-interfaces.ts';
import { type Keywords, schemaFields } from './schema-fields.ts';

const current = schemaFields();

const list = (value: unknown): unknown[] => [value ?? []].flat();
const added = (before: unknown, now: unknown): unknown[] => list(now).filter((one) => !list(before).includes(one));

/** Whether a keyword still accepts every value that it accepted before. Patterns and CEL rules have their own test. */
function accepts(keyword: string, before: unknown, now: unknown): boolean {
  if (isDeepStrictEqual(before, now) || keyword === 'pattern' || keyword === 'rules') return true;
  if (keyword === 'required') return added(before, now).length === 0;
  if (keyword === 'shortNames' || keyword === 'categories') return added(now, before).length === 0;
  if (keyword === 'enum' || keyword === 'type')
    return now === undefined || (!!before && added(now, before).length === 0);
  if (keyword.startsWith('min')) return now === undefined || Number(now) <= Number(before);
  if (keyword.startsWith('max')) return now === undefined || Number(now) >= Number(before);
  return false;
}

const released = [
  ...gunzipSync(readFileSync(recorded(PREVIOUS_RELEASE, 'schemas.txt.gz')))
    .toString()
    .matchAll(/^(\S+) (.+)$/gm),
].map(([, path, keywords]): [string, Keywords] => [path!, JSON.parse(keywords!)]);

test('the recording has the CRD fields and chart values', () => {
  expect(released.length).toBeGreaterThan(900);
});

test('every released CRD field and chart value keeps its default and accepts the same values', () => {
  const broken = released.flatMap(([path, before]) => {
    const now = current.get(path);
    if (now === undefined) return REMOVED.includes(path) ? [] : [`${path} is gone`];
    return Object.keys({ ...before, ...now })
      .filter((keyword) => !REMOVED.includes(`${path} ${keyword}`))
      .filter((keyword) => !accepts(keyword, before[keyword], now[keyword]))
      .map((keyword) => `${path} ${keyword}: ${JSON.stringify(before[keyword])} -> ${JSON.stringify(now[keyword])}`);
  });
  expect(broken).toEqual([]);
});

// No program can tell whether a regular expression or CEL rule is stricter than another. Before you update the
// snapshot, check that each new line accepts every resource that worked with the release.
test('new patterns and CEL rules on released fields have been reviewed', async () => {
  const changes = released.flatMap(([path, before]) =>
    ['pattern', 'rules'].flatMap((keyword) =>
      added(before[keyword], current.get(path)?.[keyword]).map((one) => `${path}: ${one}\n`),
    ),
  );
  await expect(changes.join('')).toMatchFileSnapshot(recorded(PREVIOUS_RELEASE, 'rules-added-since.txt'));
});
