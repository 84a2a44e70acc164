import { AbiCoder, id, MaxUint256, ParamType, ZeroHash } from 'ethers';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { RUNS, typedValue } from '../../../test/abi/arbitraries.ts';
import type { AbiValue } from '../../adapters/geth/abi.ts';
import { roleId } from '../../adapters/geth/decode-call.ts';
import type { RpcError } from '../../base/errors.ts';
import { recipientOf } from '../payees/names.ts';
import { encodeArguments, parseSignature } from './encode.ts';

const ADDRESS = '0x70997970C51812dc3A010C7d01b50e0d17dc79C8';
const encode = (types: string, ...given: unknown[]) =>
  encodeArguments(parseSignature(`f(${types})`, 'signature'), given, {
    address: (text) => recipientOf({}, text, 'arguments'),
    role: roleId,
  });

function problemOf(run: () => unknown) {
  try {
    run();
  } catch (error) {
    return (error as RpcError).data;
  }
}

test.each<[string, unknown, unknown]>([
  ['uint256', '1e18', 10n ** 18n],
  ['uint256', '0x1e2', 482n],
  ['uint256', String(MaxUint256), MaxUint256],
  ['uint8', 255, 255n],
  ['int8', '-128', -128n],
  ['bool', 'false', false],
  ['bool', true, true],
  ['address', ADDRESS, ADDRESS],
  ['bytes32', 'MINTER_ROLE', id('MINTER_ROLE')],
  ['bytes32', 'DEFAULT_ADMIN_ROLE', ZeroHash],
  ['bytes', '0x', '0x'],
  ['string', ' [a, "b"] ', ' [a, "b"] '],
  ['bytes32', 'L2_ROLE', id('L2_ROLE')],
  ['uint8[]', '[]', []],
  // The values are those of cast 1.7.1.
  ['string[]', "['north,east','west']", ['north,east', 'west']],
  ['string[]', "['C:\\temp', C:\\temp]", ['C:\\temp', 'C:\\temp']],
  ['string[]', `[O'Brien, Acme (UK) , 'say "hi"',""]`, ["O'Brien", 'Acme (UK)', 'say "hi"', '']],
  ['string[][]', "[['a]',b],[]]", [['a]', 'b'], []]],
  ['string[]', ['"a",', 'C:\\temp', ''], ['"a",', 'C:\\temp', '']],
  [
    'uint8[2][]',
    '[[1, 2],[3,4]]',
    [
      [1, 2],
      [3, 4],
    ],
  ],
  [
    '(string,bool)[]',
    '[("a,(b",true),(c, false)]',
    [
      ['a,(b', true],
      ['c', false],
    ],
  ],
  ['(string,uint8[])', ['a', '[1]'], ['a', [1]]],
])('encodes the %s %j', (type, given, value) => {
  expect(`0x${encode(type, given)}`).toBe(AbiCoder.defaultAbiCoder().encode([type], [value]));
});

test.each<[string, unknown, string?, string?]>([
  ...['1.5', '1,000', '', ' 1', '-1', '1e78', 2 ** 53, null, true].map((value): [string, unknown] => [
    'uint256',
    value,
  ]),
  ['uint8', '256'],
  ['int8', '128'],
  ['bool', 'no'],
  ['bool', ['true']],
  ['address', ADDRESS.replace('C5', 'c5')],
  ['address', 'Acme'],
  ['bytes32', '0x01'],
  ['bytes', '0x1'],
  ['bytes', 1],
  ['string', '\ud800'],
  ['uint8[]', '1,2'],
  ['uint8[2]', '[1]'],
  ...['["a,b]', "['a,b]", '[“a,b”]', '[‘a’]', '["a"b]', '["C:\\temp"]', '[a "b,c" d]', '[a(b,c)]', '[[a]]', '[,a]'].map(
    (list): [string, string, string, string] => ['string[]', list, '2[0]', 'string'],
  ),
  ['string[]', '[a,b,]', '2[2]', 'string'],
  ['string[]', '[a,b"]', '2[1]', 'string'],
  ['string[]', '[a(,b]'],
  ['string[]', '[a],[b]'],
  ['uint8[]', '[1,,2]', '2[1]', 'uint8'],
  ['(bool,string[])', '(true,["\\x"])', '2[1][0]', 'string'],
])('refuses the %s %j, and names its position and type', (type, given, argument = '2', argumentType = type) => {
  expect(problemOf(() => encode(`bool,${type}`, true, given))).toMatchObject({ argument, argumentType });
});

test('refuses a missing argument', () => {
  expect(problemOf(() => encode('bool,bool', true))?.field).toBe('arguments');
});

test.each(['f(uint)(bool)', ' f(uint256 amount) ', 'function f(uint256) external returns (bool)'])(
  'reads the signature %j',
  (text) => expect(parseSignature(text, 'signature').format()).toBe('f(uint256)'),
);

test.each(['f', 'f(', 'f(number)', '0xa9059cbb'])('refuses the signature %j', (text) => {
  expect(problemOf(() => parseSignature(text, 'signature'))?.field).toBe('signature');
});

const inBrackets = (depth: number): string => `${'['.repeat(depth)}5${']'.repeat(depth)}`;

test('accepts the deepest type, the most values and the longest text', () => {
  expect(encode(`uint8${'[1]'.repeat(16)}`, inBrackets(16))).toBe('5'.padStart(64, '0'));
  expect(encode('uint8[9999]', Array(9_999).fill(5))).toHaveLength(9_999 * 64);
  expect(encode('uint8[1]', inBrackets(1).padEnd(524_288))).toHaveLength(64);
});

test.each<[string, string, unknown[], string, number]>([
  ['17 arrays', `uint8${'[]'.repeat(17)}`, [inBrackets(17)], 'signature', 16],
  ['17 tuples', `${'('.repeat(17)}bool${')'.repeat(17)}`, [true], 'signature', 16],
  ['10,000 numbers in a list', 'uint8[]', [Array(10_000).fill(5)], 'arguments', 10_000],
  ['two lists of 5,000 as text', 'uint8[],uint8[]', Array(2).fill(`[${Array(5_000).fill(5)}]`), 'arguments', 10_000],
  ['two long strings', 'string[]', [Array(2).fill('a'.repeat(262_145))], 'arguments', 524_288],
])('refuses %s, and names the limit', (_, types, given, field, limit) => {
  expect(problemOf(() => encode(types, ...given))).toMatchObject({ field, limit });
});

const asJson = (value: AbiValue): unknown =>
  Array.isArray(value) ? value.map(asJson) : typeof value === 'bigint' ? String(value) : value;

/** Writes a value as for `cast send`. Skips a string that single quotes cannot enclose. */
function asText(type: ParamType, value: AbiValue): string {
  if (Array.isArray(value)) {
    const items = value.map((item, at) => asText(type.arrayChildren ?? type.components![at]!, item)).join(', ');
    return type.isArray() ? `[${items}]` : `(${items})`;
  }
  fc.pre(!String(value).includes("'"));
  return type.type === 'string' ? `'${value}'` : String(value);
}

test('encodes random arguments as ethers does, from JSON and from text', () => {
  const property = fc.property(typedValue, ({ type, value }) => {
    const expected = AbiCoder.defaultAbiCoder()
      .encode([`(${type})`], [[value]])
      .slice(2);
    expect(encode(`(${type})`, asJson([value]))).toBe(expected);
    expect(encode(`(${type})`, asText(ParamType.from(`(${type})`), [value]))).toBe(expected);
  });
  fc.assert(property, RUNS);
});

test('encodes or refuses damaged signatures and arguments, and never fails otherwise', () => {
  const edits = fc.tuple(fc.nat(), fc.nat(2), fc.constantFrom('', ...'[](),"\' \\-e09x\ud800', '[]', '[0]', '()'));
  const edited = (text: string, [seed, removed, added]: [number, number, string]): string =>
    text.slice(0, seed % text.length) + added + text.slice((seed % text.length) + removed);
  const property = fc.property(typedValue, edits, fc.jsonValue(), ({ type, value }, edit, other) => {
    const [tuple, text] = [`(${type})`, asText(ParamType.from(`(${type})`), [value])];
    for (const [types, given] of [
      [tuple, edited(text, edit)],
      [edited(tuple, edit), text],
      [type, other],
    ]) {
      try {
        expect(encode(types as string, given)).toMatch(/^([0-9a-f]{64})*$/);
      } catch (error) {
        expect(error).toMatchObject({ data: { reason: 'invalid_params' } });
      }
    }
  });
  fc.assert(property, RUNS);
});
