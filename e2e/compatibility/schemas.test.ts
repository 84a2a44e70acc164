import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { RELEASES, recorded } from './release-fixture.ts';
import { type Keywords, schemaFields } from './schema-fields.ts';

const current = schemaFields();

const list = (value: unknown): unknown[] => [value ?? []].flat();
const added = (before: unknown, now: unknown): unknown[] => list(now).filter((one) => !list(before).includes(one));
const INT_OR_STRING = 'x-kubernetes-int-or-string';
/** Keywords that apply only to the integers of an int-or-string field. */
const INTEGER_KEYWORDS = [INT_OR_STRING, 'type', 'minimum', 'maximum', 'allOf'];

/**
 * Accepted changes of defaults, by release. In 0.1.0 the images were empty, so a Development resource without an image
 * never started. `validators` was required, so no stored Consortium lacks it. See docs/compatibility.md.
 */
const NEW_DEFAULTS: Record<string, string[]> = {
  '0.2.0': ['v1alpha1/Consortium.spec.validators default: undefined -> []'],
  '0.1.0': [
    'v1alpha1/Consortium.spec.validators default: undefined -> []',
    'values.images.postgres default: "" -> "docker.io/library/postgres:15-bookworm"',
    'values.images.quorum default: "" -> "docker.io/quorumengineering/quorum:24.4.1"',
    'values.images.tessera default: "" -> "docker.io/quorumengineering/tessera:24.4.2"',
  ],
};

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

describe.each(RELEASES)('release $name', (release) => {
  const released = [
    ...gunzipSync(readFileSync(recorded(release, 'schemas.txt.gz')))
      .toString()
      .matchAll(/^(\S+) (.+)$/gm),
  ].map(([, path, keywords]): [string, Keywords] => [path!, JSON.parse(keywords!)]);

  test('the recording has the CRD fields and chart values', () => {
    expect(released.length).toBeGreaterThan(900);
  });

  test('every released CRD field and chart value keeps its default and accepts the same values', () => {
    const broken = released.flatMap(([path, before]) => {
      const now = current.get(path);
      if (now === undefined) return [`${path} is gone`];
      const widened = before.type === 'string' && now[INT_OR_STRING] === true;
      return Object.keys({ ...before, ...now })
        .filter((keyword) => !(widened && INTEGER_KEYWORDS.includes(keyword)))
        .filter((keyword) => !accepts(keyword, before[keyword], now[keyword]))
        .map((keyword) => `${path} ${keyword}: ${JSON.stringify(before[keyword])} -> ${JSON.stringify(now[keyword])}`);
    });
    expect(broken.sort()).toEqual(NEW_DEFAULTS[release.name] ?? []);
  });

  // No program can tell whether a regular expression or CEL rule is stricter than another. Before you update the
  // snapshot, check that each new line accepts every resource that worked with the release.
  test('new patterns and CEL rules on released fields have been reviewed', async () => {
    const changes = released.flatMap(([path, before]) =>
      ['pattern', 'rules'].flatMap((keyword) =>
        added(before[keyword], current.get(path)?.[keyword]).map((one) => `${path}: ${one}\n`),
      ),
    );
    await expect(changes.join('')).toMatchFileSnapshot(recorded(release, 'rules-added-since.txt'));
  });
});
