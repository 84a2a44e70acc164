import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { bytes, encode, type RlpItem } from '@quorum-operator/common/ethereum/rlp.ts';
import { encodeRlp, keccak256 as ethersKeccak, SigningKey, Transaction } from 'ethers';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TransactionBody } from '../../base/intent.ts';
import { encodeSigned, encodeUnsigned, intrinsicGas } from './encode.ts';

const hex = (bytes: Uint8Array) => `0x${Buffer.from(bytes).toString('hex')}`;
const hexOf = (minimum: number, maximum: number) =>
  fc.uint8Array({ minLength: minimum, maxLength: maximum }).map((bytes) => hex(bytes));
const quantity = fc.bigInt({ min: 0n, max: 2n ** 96n });
const accessList = fc.array(
  fc.record({ address: hexOf(20, 20), storageKeys: fc.array(hexOf(32, 32), { maxLength: 3 }) }),
  { maxLength: 3 },
);
const common = {
  chainId: fc.integer({ min: 2, max: 2 ** 40 }),
  gas: fc.bigInt({ min: 0n, max: 2n ** 63n }),
  to: fc.option(hexOf(20, 20), { nil: undefined }),
  value: quantity,
  data: hexOf(0, 300),
};
const bodies = fc.oneof(
  fc.record({ type: fc.constant(0 as const), ...common, gasPrice: quantity }),
  fc.record({ type: fc.constant(1 as const), ...common, gasPrice: quantity, accessList }),
  fc.record({
    type: fc.constant(2 as const),
    ...common,
    maxFeePerGas: quantity,
    maxPriorityFeePerGas: fc.constant(0n),
    accessList,
  }),
) as fc.Arbitrary<TransactionBody>;

test('encodes unsigned and signed transactions exactly as ethers does', () => {
  const key = new SigningKey(`0x${'11'.repeat(32)}`);
  fc.assert(
    fc.property(bodies, fc.integer({ min: 0, max: 2 ** 50 }), (body, nonce) => {
      const { gas, to, ...rest } = body;
      const oracle = Transaction.from({ ...rest, to: to ?? null, gasLimit: gas, nonce });
      const unsigned = encodeUnsigned(body, nonce);
      expect(unsigned).toBe(oracle.unsignedSerialized);
      expect(hex(keccak256(bytes(unsigned)))).toBe(oracle.unsignedHash);
      const { r, s, yParity } = key.sign(keccak256(bytes(unsigned)));
      oracle.signature = { r, s, yParity };
      const signed = encodeSigned(body, nonce, { r: r as `0x${string}`, s: s as `0x${string}`, yParity });
      expect(signed).toBe(oracle.serialized);
      expect(hex(keccak256(bytes(signed)))).toBe(oracle.hash);
    }),
    { numRuns: 60 },
  );
});

test('encodes upper-case and lower-case hex input identically', () => {
  const of = (key: string): TransactionBody => ({
    type: 1,
    chainId: 83210,
    gas: 60_000n,
    value: 0n,
    data: '0x7f',
    gasPrice: 0n,
    accessList: [{ address: `0x${'11'.repeat(20)}`, storageKeys: [`0x${key.repeat(32)}`] }],
  });
  expect(encodeUnsigned(of('AB'), 0)).toBe(encodeUnsigned(of('ab'), 0));
});

test('strips leading zero bytes from r and s', () => {
  const body: TransactionBody = { type: 0, chainId: 83210, gas: 21000n, value: 0n, data: '0x', gasPrice: 0n };
  const r = `0x00${'ab'.repeat(31)}` as const;
  const raw = encodeSigned(body, 0, { r, s: r, yParity: 1 });
  expect(Transaction.from(raw).signature).toMatchObject({ r, s: r, yParity: 1 });
});

test('RLP matches ethers for nested lists and all length boundaries', () => {
  const { item } = fc.letrec<{ item: RlpItem }>((tie) => ({
    item: fc.oneof({ maxDepth: 4 }, fc.uint8Array({ maxLength: 70 }), fc.array(tie('item'), { maxLength: 6 })),
  }));
  fc.assert(
    fc.property(item, (value) => {
      expect(hex(encode(value))).toBe(encodeRlp(value as never));
    }),
  );
  for (const length of [0, 1, 55, 56, 255, 256, 65_535, 65_536]) {
    expect(hex(encode(new Uint8Array(length)))).toBe(encodeRlp(new Uint8Array(length)));
  }
});

test('keccak256 matches ethers for empty input and repeated calls', () => {
  for (const bytes of [new Uint8Array(0), new Uint8Array(136), new Uint8Array(0)]) {
    expect(hex(keccak256(bytes))).toBe(ethersKeccak(bytes));
  }
});

test('computes the intrinsic gas of a call and a creation', () => {
  expect(intrinsicGas({ to: `0x${'1'.repeat(40)}`, data: '0x' })).toBe(21_000n);
  expect(intrinsicGas({ data: '0x0001' })).toBe(53_020n);
});

test('signs a private transaction over six fields without a chain ID, with v 37 or 38', () => {
  const key = new SigningKey(`0x${'22'.repeat(32)}`);
  const digest = `0x${'cd'.repeat(64)}`;
  const body: TransactionBody = {
    type: 0,
    private: true,
    chainId: 83210,
    gas: 100_000n,
    to: `0x${'11'.repeat(20)}`,
    value: 0n,
    data: digest,
    gasPrice: 0n,
  };
  for (const nonce of [0, 1, 127, 128, 70_000]) {
    const word = (value: number | bigint) => (BigInt(value) === 0n ? '0x' : `0x${evenHex(BigInt(value))}`);
    const fields = [word(nonce), '0x', word(100_000), `0x${'11'.repeat(20)}`, '0x', digest];
    expect(encodeUnsigned(body, nonce)).toBe(encodeRlp(fields));
    const { r, s, yParity } = key.sign(ethersKeccak(encodeRlp(fields)));
    const signature = { r: r as `0x${string}`, s: s as `0x${string}`, yParity };
    const signed = [...fields, word(37 + yParity), word(BigInt(r)), word(BigInt(s))];
    expect(encodeSigned(body, nonce, signature)).toBe(encodeRlp(signed));
  }
});

function evenHex(value: bigint): string {
  const digits = value.toString(16);
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}
