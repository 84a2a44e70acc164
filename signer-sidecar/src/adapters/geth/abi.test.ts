import { AbiCoder, ParamType, toBeHex } from 'ethers';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { RUNS, typedValue } from '../../../test/abi/arbitraries.ts';
import { decodeExactly, encodeValues } from './abi.ts';
import { decodeCall } from './decode-call.ts';
import { KNOWN_FUNCTIONS } from './known-functions.ts';

const coder = AbiCoder.defaultAbiCoder();
const word = (value: bigint | number): string => toBeHex(value, 32).slice(2);

const calls = fc.array(typedValue, { maxLength: 3 }).map((parts) => {
  const [types, values] = [parts.map(({ type }) => ParamType.from(type)), parts.map(({ value }) => value)];
  return { types, values, digits: coder.encode(types, values).slice(2) };
});

/** Words that read as offsets, lengths or the edges of a range. */
const words = fc.oneof(
  fc.nat(12).map((count) => word(32 * count)),
  fc.nat(3).map(word),
  fc.nat(255).map((bit) => word(1n << BigInt(bit))),
  fc.constant('f'.repeat(64)),
);

const damages = fc.oneof(
  fc.tuple(fc.nat(), fc.nat(1), fc.oneof(words, fc.constant(''))).map(([seed, removed, added]) => (digits: string) => {
    const at = 64 * (seed % (Math.floor(digits.length / 64) + 1));
    return digits.slice(0, at) + added + digits.slice(at + 64 * removed);
  }),
  fc.tuple(fc.nat(), fc.constantFrom('', '01', '80', 'ff')).map(([seed, byte]) => (digits: string) => {
    const at = 2 * (seed % (digits.length / 2 + 1));
    return digits.slice(0, at) + byte + digits.slice(at + 2);
  }),
);

function isExactForEthers(types: readonly ParamType[], digits: string): boolean {
  try {
    return coder.encode(types, coder.decode(types, `0x${digits}`)) === `0x${digits}`;
  } catch {
    return false;
  }
}

test('encodes as ethers does, and decodes the same values', () => {
  const property = fc.property(calls, ({ types, values, digits }) => {
    expect(encodeValues(types, values)).toBe(digits);
    expect(decodeExactly(types, digits)).toEqual(values);
  });
  fc.assert(property, RUNS);
});

test('decodes damaged data only if ethers encodes its values back to the same bytes', () => {
  const property = fc.property(calls, damages, ({ types, digits }, damage) => {
    const damaged = damage(digits);
    const values = decodeExactly(types, damaged);
    expect(values && coder.encode(types, values).slice(2)).toBe(isExactForEthers(types, damaged) ? damaged : undefined);
  });
  fc.assert(property, RUNS);
});

test.each([
  ['uint8[4000000000]', word(1)],
  ['uint8[]', word(32) + 'f'.repeat(64)],
  ['()[1][1]', word(1)],
  ['uint8[0][]', word(32) + word(1) + word(0)],
  ['bytes[]', [32, 2, 64, 64, 0].map(word).join('')],
])('does not decode a %s that has more values than its data', (type, digits) => {
  expect(decodeExactly([ParamType.from(type)], digits)).toBeUndefined();
});

test('reports each call of a batch as decoded or as undecoded', () => {
  const selectors = [...KNOWN_FUNCTIONS.keys()];
  const call = fc.tuple(fc.constantFrom(...selectors), fc.array(words, { maxLength: 5 }));
  const [multicall] = [...KNOWN_FUNCTIONS].find(([, { fragment }]) => fragment.name === 'multicall')!;
  const property = fc.property(fc.array(call, { maxLength: 4 }), (parts) => {
    const batch = parts.map(([selector, given]) => selector + given.join(''));
    const { values, undecoded } = decodeCall(multicall + coder.encode(['bytes[]'], [batch]).slice(2), new Map());
    for (const [at, [selector, given]] of parts.entries()) {
      const isExact = isExactForEthers(KNOWN_FUNCTIONS.get(selector)!.fragment.inputs, given.join(''));
      expect(values.find(({ name }) => name === `data[${at}]`)?.type).toBe(isExact ? 'call' : 'bytes');
      expect(undecoded.includes(`data[${at}]`)).toBe(!isExact);
    }
  });
  fc.assert(property, RUNS);
});
