import { AbiCoder, id, MaxUint256, ZeroHash } from 'ethers';
import { expect, test } from 'vitest';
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
