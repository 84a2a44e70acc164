import fc from 'fast-check';
import { expect, it } from 'vitest';
import { expired } from './retention.ts';

const now = new Date('2026-03-31T00:00:00Z');
const day = (days: number, restored = true, verified = restored) => ({
  name: `b${days}${restored ? '' : '-unproved'}`,
  time: new Date(now.getTime() - days * 86_400_000).toISOString(),
  restored,
  verified,
});
const names = (list: readonly { name: string }[]) => list.map(({ name }) => name);

it('keeps the newest verified backups', () => {
  expect(names(expired([day(3), day(1), day(2), day(4)], { count: 2 }, now))).toEqual(['b3', 'b4']);
});

it('never deletes the last verified backup or anything newer', () => {
  const stored = [day(0, false), day(1, false), day(2, false), day(90), day(91)];
  expect(names(expired(stored, { count: 1 }, now))).toEqual(['b91']);
  expect(expired([day(1, false), day(500, false)], { count: 1 }, now)).toEqual([]);
});

it('does not count unverified backups towards the limit', () => {
  const stored = [day(1), day(2, false), day(3, false), day(4)];
  expect(names(expired(stored, { count: 2 }, now))).toEqual([]);
  expect(names(expired([...stored, day(5, false), day(6)], { count: 2 }, now))).toEqual(['b5-unproved', 'b6']);
});

it('without restore tests, keeps the newest backups in addition to earlier verified ones', () => {
  const stored = Array.from({ length: 2000 }, (_, age) => day(age, false));
  const gone = new Set(names(expired(stored, { count: 14 }, now, false)));
  expect(stored.filter(({ name }) => !gone.has(name))).toEqual(stored.slice(0, 14));
  const mixed = [day(0, false), day(1, false), day(2, false), day(90), day(91), day(92)];
  expect(names(expired(mixed, { count: 2 }, now, false)).sort()).toEqual(['b2-unproved', 'b92']);
  expect(names(expired(mixed, { count: 2, days: 7 }, now, false))).toEqual(['b92']);
});

it('keeps the newest restored backups and also the last fully verified one', () => {
  const stored = [day(1, true, false), day(2, true, false), day(3, true, false), day(4), day(5)];
  expect(names(expired(stored, { count: 2 }, now))).toEqual(['b3', 'b5']);
  expect(names(expired(stored, { count: 2 }, now, false))).toEqual(['b3', 'b5']);
});

it('keeps backups younger than the configured days', () => {
  expect(names(expired([day(1), day(2), day(8)], { count: 1, days: 7 }, now))).toEqual(['b8']);
});

it('can delete one of two backups with the same time', () => {
  const twins = [day(82), { ...day(82), name: 'twin' }];
  expect(names(expired(twins, { count: 1 }, now))).toEqual(['twin']);
  expect(names(expired(twins, { count: 2 }, now))).toEqual([]);
});

it('keeps the configured number of newest verified backups for any input', () => {
  const backup = fc.record({ age: fc.integer({ min: 0, max: 400 }), verified: fc.boolean() });
  fc.assert(
    fc.property(fc.array(backup, { maxLength: 40 }), fc.integer({ min: 1, max: 9 }), (list, count) => {
      const stored = list.map(({ age, verified }, index) => ({ ...day(age, verified), name: `b${index}` }));
      const gone = new Set(names(expired(stored, { count }, now)));
      const verified = stored.filter((each) => each.verified);
      const kept = verified.filter(({ name }) => !gone.has(name));
      expect(kept).toHaveLength(Math.min(count, verified.length));
      const oldestKept = Math.min(...kept.map(({ time }) => Date.parse(time)));
      for (const each of verified)
        if (gone.has(each.name)) expect(Date.parse(each.time)).toBeLessThanOrEqual(oldestKept);
    }),
  );
});
