/** Random ABI types with values, for comparisons with ethers. */
import fc from 'fast-check';
import type { AbiValue } from '../../src/adapters/geth/abi.ts';

export const RUNS: { numRuns: number } = { numRuns: process.env.QUORUM_NIGHTLY === '1' ? 20_000 : 500 };

interface Type {
  readonly type: string;
  readonly values: fc.Arbitrary<AbiValue>;
}

const hex = (minLength: number, maxLength = minLength): fc.Arbitrary<string> =>
  fc.uint8Array({ minLength, maxLength, size: 'max' }).map((bytes) => `0x${Buffer.from(bytes).toString('hex')}`);

const bits = fc.integer({ min: 1, max: 32 }).map((bytes) => BigInt(8 * bytes));
const character = fc.oneof(fc.constantFrom(...'[](),"\' \\\ufeff'), fc.string({ unit: 'binary', maxLength: 1 }));

const elementary = fc.oneof<fc.Arbitrary<Type>[]>(
  bits.map((size) => ({ type: `uint${size}`, values: fc.bigInt(0n, 2n ** size - 1n) })),
  bits.map((size) => ({ type: `int${size}`, values: fc.bigInt(-(2n ** (size - 1n)), 2n ** (size - 1n) - 1n) })),
  bits.map((size) => ({ type: `bytes${size / 8n}`, values: hex(Number(size / 8n)) })),
  fc.constant({ type: 'bool', values: fc.boolean() }),
  fc.constant({ type: 'address', values: hex(20) }),
  fc.constant({ type: 'bytes', values: hex(0, 70) }),
  fc.constant({ type: 'string', values: fc.string({ unit: character, maxLength: 40 }) }),
);

function typesOf(depth: number): fc.Arbitrary<Type> {
  if (depth === 0) return elementary;
  const inner = typesOf(depth - 1);
  const arrays = fc.tuple(inner, fc.constantFrom(undefined, undefined, 1, 2)).map(([{ type, values }, length]) => ({
    type: `${type}[${length ?? ''}]`,
    values: fc.array(values, { minLength: length ?? 0, maxLength: length ?? 3 }),
  }));
  const tuples = fc.array(inner, { minLength: 1, maxLength: 3 }).map((parts) => ({
    type: `(${parts.map(({ type }) => type)})`,
    values: fc.tuple(...parts.map(({ values }) => values)),
  }));
  return fc.oneof(elementary, arrays, tuples);
}

export const typedValue: fc.Arbitrary<{ type: string; value: AbiValue }> = typesOf(4).chain(({ type, values }) =>
  values.map((value) => ({ type, value })),
);
