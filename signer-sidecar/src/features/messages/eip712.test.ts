import { hexlify, TypedDataEncoder } from 'ethers';
import fc from 'fast-check';
import { hashTypedData } from 'viem';
import { describe, expect, test } from 'vitest';
import { type TypedData, typedDataDigest } from './eip712.ts';
import { parseTypedData } from './messages.ts';

const address = `0x${'5a'.repeat(20)}`;
const mail: TypedData = {
  types: {
    Mail: [
      { name: 'from', type: 'Person' },
      { name: 'to', type: 'Person[]' },
      { name: 'text', type: 'string' },
    ],
    Person: [
      { name: 'name', type: 'string' },
      { name: 'wallet', type: 'address' },
    ],
  },
  primaryType: 'Mail',
  domain: { name: 'Mail', chainId: 83210, verifyingContract: address },
  message: { from: { name: 'a', wallet: address }, to: [{ name: 'b', wallet: address }], text: 'hello' },
};
const digest = (typed: TypedData) => hexlify(typedDataDigest(typed));
const byViem = (typed: TypedData) => hashTypedData(typed as unknown as Parameters<typeof hashTypedData>[0]);

type Typed = { type: string; value: unknown };
const hex = (bytes: number) => fc.uint8Array({ minLength: bytes, maxLength: bytes }).map((value) => hexlify(value));
const integers = fc
  .tuple(fc.boolean(), fc.integer({ min: 1, max: 32 }))
  .chain(([signed, bytes]): fc.Arbitrary<Typed> => {
    const bits = BigInt(8 * bytes);
    const [min, max] = signed ? [-(1n << (bits - 1n)), (1n << (bits - 1n)) - 1n] : [0n, (1n << bits) - 1n];
    const type = `${signed ? 'int' : 'uint'}${bits}`;
    return fc.bigInt({ min, max }).chain((value) => {
      const forms = [String(value), value < 0n ? `-0x${(-value).toString(16)}` : `0x${value.toString(16)}`];
      return fc.constantFrom(...forms).map((form) => ({ type, value: form }));
    });
  });
const elementary: fc.Arbitrary<Typed> = fc.oneof(
  integers,
  fc.boolean().map((value) => ({ type: 'bool', value })),
  fc.string({ unit: 'grapheme' }).map((value) => ({ type: 'string', value })),
  hex(20).map((value) => ({ type: 'address', value })),
  fc.integer({ min: 0, max: 70 }).chain((length) => hex(length).map((value) => ({ type: 'bytes', value }))),
  fc.integer({ min: 1, max: 32 }).chain((length) => hex(length).map((value) => ({ type: `bytes${length}`, value }))),
);

/** Generates structs `T0`, `T1`, … with one value each. Later structs contain earlier ones, singly and in arrays. */
const structs = fc
  .array(fc.array(fc.tuple(elementary, fc.nat(), fc.constantFrom('one', '[]', '[2]', '[][1]')), { maxLength: 4 }), {
    minLength: 1,
    maxLength: 6,
  })
  .map((generated) => {
    const types: Record<string, { name: string; type: string }[]> = {};
    const values: Record<string, unknown>[] = [];
    for (const [index, fields] of generated.entries()) {
      const contents = fields.map(([plain, pick, form], at) => {
        const inner = pick % 3 === 0 || index === 0 ? plain : { type: `T${pick % index}`, value: values[pick % index] };
        const { type, value } = inner;
        if (form === 'one') return { name: `f${at}`, type, value };
        return { name: `f${at}`, type: `${type}${form}`, value: form === '[][1]' ? [[value]] : [value, value] };
      });
      types[`T${index}`] = contents.map(({ name, type }) => ({ name, type }));
      values.push(Object.fromEntries(contents.map(({ name, value }) => [name, value])));
    }
    return { types, primaryType: `T${generated.length - 1}`, message: values.at(-1)! };
  });
const domains = fc.record(
  {
    name: fc.string(),
    version: fc.string(),
    chainId: fc.oneof(fc.nat(), fc.constant('0x1450a')),
    verifyingContract: hex(20),
    salt: hex(32),
  },
  { requiredKeys: [] },
);

/** ethers refuses unused types. */
function usedOnly(
  types: TypedData['types'],
  name: string,
  used: Record<string, { name: string; type: string }[]> = {},
) {
  if (types[name] === undefined || used[name] !== undefined) return used;
  used[name] = [...types[name]];
  for (const { type } of types[name]) usedOnly(types, type.replace(/\[.*/, ''), used);
  return used;
}

describe('the digest', () => {
  test('matches ethers for any types, values and domain', () => {
    fc.assert(
      fc.property(structs, domains, ({ types, primaryType, message }, domain) => {
        const expected = TypedDataEncoder.hash(domain, usedOnly(types, primaryType), message);
        expect(digest({ types, primaryType, domain, message })).toBe(expected);
      }),
      { numRuns: 200 },
    );
  });

  test('matches viem for unused types and a nested primary type, which ethers refuses', () => {
    const typed = { ...mail, primaryType: 'Person', message: { name: 'a', wallet: address } };
    expect(() => TypedDataEncoder.hash(typed.domain, usedOnly(typed.types, 'Mail'), typed.message)).toThrow(TypeError);
    expect(digest(typed)).toBe(byViem(typed));
    expect(digest(typed)).not.toBe(digest(mail));
  });

  test('covers only the declared domain fields, as viem does', () => {
    const types = { ...mail.types, EIP712Domain: [{ name: 'name', type: 'string' }] };
    expect(digest({ ...mail, types })).toBe(byViem({ ...mail, types }));
    expect(digest({ ...mail, types })).toBe(digest({ ...mail, domain: { name: 'Mail' } }));
  });

  test.each([undefined, {}, mail.message])(
    'signs only the domain if it is the primary type, as viem does: %j',
    (message) => {
      const typed = { ...mail, primaryType: 'EIP712Domain', message };
      expect(digest(parseTypedData([address, JSON.stringify(typed)], 83210).typed)).toBe(hashTypedData(typed as never));
    },
  );

  test('treats uint and int as 256 bits wide, as ethers does', () => {
    const types = { A: ['uint', 'int[]'].map((type, at) => ({ name: `f${at}`, type })) };
    const message = { f0: 1, f1: [-1] };
    const expected = TypedDataEncoder.hash({}, types, message);
    expect(digest({ types, primaryType: 'A', domain: {}, message })).toBe(expected);
  });
});

test('visits each type once despite exponentially many paths', () => {
  const types: Record<string, { name: string; type: string }[]> = { A30: [], B30: [] };
  const walked = new Set<string>();
  for (let layer = 29; layer >= 0; layer -= 1) {
    for (const name of ['A', 'B']) {
      types[name + layer] = ['A', 'B'].map((next) => ({
        name: next,
        // There are 2^30 paths. Walking them would block the test's timeout, so a second visit throws.
        get type() {
          const field = `${name}${layer}.${next}`;
          if (walked.has(field)) throw new Error(`${field} was visited twice`);
          walked.add(field);
          return `${next}${layer + 1}[]`;
        },
      }));
    }
  }
  const typed = { types, primaryType: 'A0', domain: {}, message: { A: [], B: [] } };
  expect(digest(typed)).toMatch(/^0x[0-9a-f]{64}$/);
  // Both fields of A0, and of the two types in each of the layers 1 to 29.
  expect(walked.size).toBe(2 + 29 * 4);
});

const one = (type: string, value: unknown, more: TypedData['types'] = {}): TypedData => ({
  types: { A: [{ name: 'a', type }], ...more },
  primaryType: 'A',
  domain: {},
  message: { a: value },
});
const many = Object.fromEntries(Array.from({ length: 70 }, (_, at) => [`T${at}`, [{ name: 'a', type: `T${at + 1}` }]]));

test.each([
  ['a type that contains itself', one('B[]', [], { B: [{ name: 'a', type: 'A' }] }), /"A" .*itself/],
  ['an unknown type', one('B', {}), 'type "B"'],
  ['an inherited property name as a type', one('constructor', {}), 'type "constructor"'],
  ['an unknown primary type', { ...mail, primaryType: 'Post' }, 'type "Post"'],
  ['a missing message', { ...mail, message: undefined }, '"message"'],
  ['an invalid integer width', one('uint7', 1), 'type "uint7"'],
  ['an invalid array length', one('uint8[-1]', []), 'type "uint8[-1]"'],
  [
    'a duplicate field name',
    { ...mail, types: { Mail: [0, 0].map(() => ({ name: 'a', type: 'bool' })) } },
    /"Mail" .*duplicate/,
  ],
  ['too many types', one('T0', {}, many), '64 types'],
  [
    'an oversized type definition',
    one('B', {}, { B: [{ name: 'b'.repeat(17_000), type: 'bool' }] }),
    '16384 characters',
  ],
  ['too many values', one('bool[]', Array(10_000).fill(true)), '10000 values'],
  ['a number out of bounds', one('uint8', 256), /"a" .*\buint8/],
  ['a negative unsigned number', one('uint8', -1), /"a" .*\buint8/],
  ['a fraction', one('int8', 0.5), /"a" .*\bint8/],
  ['a malformed number', one('int8', ' 1'), /"a" .*\bint8/],
  ['text for a boolean', one('bool', 'false'), /"a" .*true.*false/],
  ['a lone surrogate', one('string', '\ud800'), /"a" .*Unicode/],
  ['an odd number of hex digits', one('bytes', '0x123'), /"a" \D*bytes/],
  ['a non-hex digit', one('bytes', '0x12zz'), /"a" \D*bytes/],
  ['too few bytes', one('bytes4', '0x1234'), /"a" .*4 bytes/],
  ['a short address', one('address', '0x12'), /"a" .*address/],
  ['a wrong address checksum', one('address', '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD'), 'checksum'],
  ['an array of the wrong length', one('bool[2]', [true]), '"a" must be an array of 2'],
  ['an object for an array', one('bool[]', { length: 0 }), /"a" .*array/],
  ['an array for a struct', one('B', [], { B: [] }), /"a" .*object/],
  ['null for a struct', one('B', null, { B: [] }), /"a" .*object/],
  ['a missing field', { ...mail, message: {} }, /"message" .*"from"/],
  ['an unknown domain field', { ...mail, domain: { colour: 'red' } }, /"colour" .*domain/],
  [
    'a domain field of the wrong type',
    { ...mail, types: { ...mail.types, EIP712Domain: [{ name: 'chainId', type: 'string' }] } },
    /"string chainId" .*domain/,
  ],
] as const)('%s is refused', (_, typed, why) => {
  expect(() => typedDataDigest(typed as TypedData)).toThrow(why);
});

test('accepts an address with a valid checksum', () => {
  const right = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed';
  expect(digest(one('address', right))).toBe(digest(one('address', right.toLowerCase())));
});
