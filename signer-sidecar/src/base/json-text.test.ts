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

describe('a key that stands twice', () => {
  test.each([
    '{"a":1,"a":2}',
    '{"a":1,"b":{"c":[{"d":1 , "d" :2}]}}',
    '{"a":{"a":1},"b":1,"a":2}',
    '[{"method":"eth_chainId","method":"eth_sendTransaction"}]',
    '{"a":1,"\\u0061":2}',
    '{"\\"":1,"\\"":2}',
    '{"x\\\\":1,"x\\\\":2}',
  ])('%s', (text) => expect(refused(text)).toContain('duplicate key'));

  test.each([
    '{"a":"a","b":"a"}',
    '{"a":{"a":{"a":1}}}',
    '[{"a":1},{"a":2}]',
    '{"a":["a","a"],"b":"{\\"a\\":1,\\"a\\":2}"}',
    '{"a\\\\":1,"a\\"":2}',
  ])('none in %s', (text) => expect(refused(text)).toBe(''));
});

test.each([
  ['9007199254740991', ''],
  ['-9007199254740991', ''],
  ['9007199254740992', 'number'],
  ['[1e999]', 'number'],
  [`{"a":-${'9'.repeat(400)}}`, 'number'],
  ['[1.5, 2e10, -0.25E-3]', ''],
  [`"${'9'.repeat(100)}"`, ''],
])('numbers: %s', (text, part) =>
  expect(refused(text).includes(part) && (refused(text) === '') === (part === '')).toBe(true),
);

/** How many characters checkJson examines, singly or by searching. */
function charactersRead(text: string): number {
  let read = 0;
  const counting = Object.assign(Object(text) as object, {
    charCodeAt(at: number) {
      read += 1;
      return text.charCodeAt(at);
    },
    indexOf(wanted: string, from = 0) {
      const found = text.indexOf(wanted, from);
      read += (found === -1 ? text.length : found + 1) - from;
      return found;
    },
  });
  checkJson(counting as unknown as string);
  return read;
}

test('depth is bounded, in time that is linear', () => {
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

test('what JSON.stringify writes passes, and any text ends', () => {
  fc.assert(
    fc.property(fc.json({ maxDepth: 6 }), (text) => {
      const value = JSON.parse(text) as unknown;
      // numbers beyond 2^53 are refused, wherever they stand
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
