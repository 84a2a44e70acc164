import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkJson } from './json-text.ts';

const refused = (text: string): string => {
  try {
    checkJson(text);
    return '';
  } catch (error) {
    return (error as Error).message;
  }
};

describe('duplicate keys', () => {
  test.each([
    '{"a":1,"a":2}',
    '{"a":1,"b":{"c":[{"d":1 , "d" :2}]}}',
    '{"a":{"a":1},"b":1,"a":2}',
    '[{"method":"eth_chainId","method":"eth_sendTransaction"}]',
    '{"a":1,"\\u0061":2}',
    '{"\\"":1,"\\"":2}',
    '{"x\\\\":1,"x\\\\":2}',
  ])('refuses %s', (text) => expect(refused(text)).toContain('duplicate key'));

  test.each([
    '{"a":"a","b":"a"}',
    '{"a":{"a":{"a":1}}}',
    '[{"a":1},{"a":2}]',
    '{"a":["a","a"],"b":"{\\"a\\":1,\\"a\\":2}"}',
    '{"a\\\\":1,"a\\"":2}',
  ])('accepts %s', (text) => expect(refused(text)).toBe(''));
});

test('refuses more than 50,000 keys, counted over all objects', () => {
  const objects = (count: number): string => JSON.stringify(Array(count).fill({ a: 1 }));
  expect([refused(objects(50_000)), refused(objects(50_001))]).toEqual(['', expect.stringContaining('50000 keys')]);
});

test.each([
  ['9007199254740991', ''],
  ['-9007199254740991', ''],
  ['9007199254740992', 'number'],
  ['[1e999]', 'number'],
  [`{"a":-${'9'.repeat(400)}}`, 'number'],
  ['[1.5, 2e10, -0.25E-3]', ''],
  [`"${'9'.repeat(100)}"`, ''],
])('checks that the numbers in %s are exact', (text, part) =>
  expect(refused(text).includes(part) && (refused(text) === '') === (part === '')).toBe(true),
);

/** Counts the characters that checkJson reads, singly or by searching. */
function charactersRead(text: string): number {
  let read = 0;
  const counting = Object.assign(Object(text) as object, {
    charCodeAt(at: number) {
      read += 1;
      return text.charCodeAt(at);
    },
    indexOf(search: string, from = 0) {
      const found = text.indexOf(search, from);
      read += (found === -1 ? text.length : found + 1) - from;
      return found;
    },
  });
  checkJson(counting as unknown as string);
  return read;
}

test('limits the nesting depth and runs in linear time', () => {
  const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`;
  expect(refused(nested(64))).toBe('');
  expect(refused(nested(65))).toContain('64 levels');
  const length = 10_000;
  for (const text of [`"${'\\'.repeat(length)}`, `["${'\\\\'.repeat(length)}",1]`, `["${'\\"'.repeat(length)}",1]`]) {
    const read = charactersRead(text);
    expect(read).toBeGreaterThanOrEqual(text.length);
    expect(read).toBeLessThanOrEqual(3 * text.length);
  }
});

test('accepts the output of JSON.stringify and terminates on any input', () => {
  fc.assert(
    fc.property(fc.json({ maxDepth: 6 }), (text) => {
      const value = JSON.parse(text) as unknown;
      // Numbers beyond 2^53 are refused in any position.
      const large = JSON.stringify(value).match(/(?<![\w"\\])-?[0-9]{16,}/) !== null;
      return large || refused(JSON.stringify(value)) === '';
    }),
    { numRuns: 2_000 },
  );
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom('{', '}', '[', ']', '"', '\\', ',', ':', '1', '-', 'a'), maxLength: 60 }),
      (text) => {
        refused(text);
        return true;
      },
    ),
    { numRuns: 2_000 },
  );
});
