import { createHash, randomBytes } from 'node:crypto';
import secp256k1 from 'secp256k1/bindings.js';
import { expect, it } from 'vitest';
import { finishSignature } from './signature.ts';

const ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
const bytesOf = (value: bigint) => Buffer.from(value.toString(16).padStart(64, '0'), 'hex');
const numberOf = (bytes: Uint8Array) => BigInt(`0x${Buffer.from(bytes).toString('hex')}`);

const secret = createHash('sha256').update('key').digest();
const publicKey = Buffer.from(secp256k1.publicKeyCreate(secret, false));

/** Signs like an HSM, with a high s half of the time. */
function signed(digest: Uint8Array, key = secret): { raw: Buffer; low: Buffer; parity: number } {
  const { signature, recid } = secp256k1.ecdsaSign(digest, key);
  const low = Buffer.from(signature);
  const high = Buffer.concat([low.subarray(0, 32), bytesOf(ORDER - numberOf(low.subarray(32)))]);
  return { raw: randomBytes(1)[0]! % 2 === 0 ? Buffer.from(low) : high, low, parity: recid };
}

const finish = (signature: Buffer, digest: Uint8Array) => finishSignature(signature, digest, publicKey);

it('normalizes signatures to low-s and returns the parity that recovers the key', () => {
  for (let index = 0; index < 1_000; index++) {
    const digest = createHash('sha256').update(`${index}`).digest();
    const { raw, low, parity } = signed(digest);
    expect(finish(raw, digest)).toBe(parity);
    expect(raw.equals(low)).toBe(true);
  }
});

it('handles boundary digest values', () => {
  for (const value of [0n, 1n, ORDER - 1n, ORDER, ORDER + 1n, (1n << 256n) - 1n]) {
    const digest = bytesOf(value);
    const { raw, parity } = signed(digest);
    expect(finish(raw, digest)).toBe(parity);
  }
});

it('rejects a signature with a different digest, key, r or s', () => {
  for (let index = 0; index < 200; index++) {
    const digest = randomBytes(32);
    const other = Buffer.from(digest);
    other[index % 32]! ^= 1 << (index % 8);
    expect(() => finish(signed(digest).raw, other)).toThrow(
      expect.objectContaining({ code: 'SIGNATURE_WRONG', message: expect.stringContaining('digest') }),
    );
    expect(() => finish(signed(digest, randomBytes(32)).raw, digest)).toThrow(
      expect.objectContaining({ code: 'SIGNATURE_WRONG', message: expect.stringContaining('digest') }),
    );
    const { raw } = signed(digest);
    raw[index % 64]! ^= 1 << (index % 8);
    expect(() => finish(raw, digest)).toThrow(expect.objectContaining({ code: 'SIGNATURE_WRONG' }));
  }
});

it('rejects out-of-range values and wrong lengths', () => {
  const digest = randomBytes(32);
  const { low } = signed(digest);
  const with_ = (at: number, value: bigint) => {
    const changed = Buffer.from(low);
    bytesOf(value).copy(changed, at);
    return changed;
  };
  const wrong = [0, 32].flatMap((at) => [0n, ORDER, ORDER + 1n, (1n << 256n) - 1n].map((value) => with_(at, value)));
  for (const signature of [...wrong, Buffer.alloc(64), Buffer.alloc(63), Buffer.alloc(65)]) {
    expect(() => finish(signature, digest)).toThrow(expect.objectContaining({ code: 'SIGNATURE_WRONG' }));
  }
});
