import fc from 'fast-check';
import { expect, it } from 'vitest';
import { sortedJson } from './canonical-json.ts';

it('sortedJson parses back to the same value as JSON.stringify', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      expect(JSON.parse(sortedJson(value))).toEqual(JSON.parse(JSON.stringify(value)));
    }),
  );
});

it('sortedJson does not depend on the order of keys', () => {
  const reversed = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.map(reversed)
      : typeof value === 'object' && value !== null
        ? Object.fromEntries(
            Object.entries(value)
              .reverse()
              .map(([key, member]) => [key, reversed(member)]),
          )
        : value;
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      expect(sortedJson(reversed(value))).toBe(sortedJson(value));
    }),
  );
});

it.each([
  [{ b: undefined, a: 1 }, '{"a":1}'],
  [[undefined, Number.NaN], '[null,null]'],
  [{ at: new Date(0) }, '{"at":"1970-01-01T00:00:00.000Z"}'],
  [{ 'a"b\\': 'ü\n"' }, '{"a\\"b\\\\":"ü\\n\\""}'],
  [[], '[]'],
  [{}, '{}'],
  [['', ''], '["",""]'],
  [undefined, 'null'],
])('sortedJson of %j is %s', (value, text) => {
  expect(sortedJson(value)).toBe(text);
});
