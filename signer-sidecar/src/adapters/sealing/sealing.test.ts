import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import {
  type Credential,
  context,
  decodeFields,
  encodeFields,
  open,
  openCredential,
  openSession,
  randomSecret,
  seal,
  sealCredential,
  sealSession,
  secretHash,
  secretKey,
} from './sealing.ts';
import type { UserRef } from './types.ts';

const alice: UserRef = {
  organization: 'alpha',
  id: '11111111-1111-4111-8111-111111111111',
  issuer: 'https://login.alpha.example',
  subject: 'alice',
  role: 'user',
};
const key = randomBytes(32);
const credential = (pin = '48151623'): Credential => ({
  pin: Buffer.from(pin),
  tokenLabel: 'accounts',
  tokenSerial: '0123456789abcdef',
  archiveKey: randomBytes(32),
});
const wrap = { keyVersion: 1, version: 1, iterations: 600_000, salt: 'c2FsdA==' };
const session = { id: '22222222-2222-4222-8222-222222222222', keyVersion: 1, credentialVersion: 1, expiresAt: 1_000 };

/** Contexts for each kind of ciphertext, each differing from the first in one field. */
const contextVariants: [string, (readonly (string | number)[])[]][] = [
  [
    'a credential',
    [
      context.credential('alpha', 1, 1),
      context.credential('bravo', 1, 1),
      context.credential('alpha', 2, 1),
      context.credential('alpha', 1, 2),
      context.archive('alpha', 1),
    ],
  ],
  [
    'a wrapped key',
    [
      context.wrap(alice, wrap),
      context.wrap({ ...alice, organization: 'bravo' }, wrap),
      context.wrap({ ...alice, id: '33333333-3333-4333-8333-333333333333' }, wrap),
      context.wrap({ ...alice, issuer: 'https://login.bravo.example' }, wrap),
      context.wrap({ ...alice, subject: 'bob' }, wrap),
      context.wrap({ ...alice, role: 'administrator' }, wrap),
      context.wrap(alice, { ...wrap, keyVersion: 2 }),
      context.wrap(alice, { ...wrap, version: 2 }),
      context.wrap(alice, { ...wrap, iterations: 1 }),
      context.wrap(alice, { ...wrap, salt: 'c2FsdB==' }),
      context.invitation(alice, 1, 1),
    ],
  ],
  [
    'a session',
    [
      context.session(alice, session),
      context.session({ ...alice, organization: 'bravo' }, session),
      context.session({ ...alice, subject: 'bob' }, session),
      context.session({ ...alice, role: 'administrator' }, session),
      context.session(alice, { ...session, id: alice.id }),
      context.session(alice, { ...session, keyVersion: 2 }),
      context.session(alice, { ...session, credentialVersion: 2 }),
      context.session(alice, { ...session, expiresAt: 1_001 }),
      context.resealing(alice, session),
    ],
  ],
  [
    'an invitation',
    [
      context.invitation(alice, 1, 1_000),
      context.invitation({ ...alice, subject: 'bob' }, 1, 1_000),
      context.invitation({ ...alice, role: 'administrator' }, 1, 1_000),
      context.invitation(alice, 2, 1_000),
      context.invitation(alice, 1, 1_001),
    ],
  ],
];

describe('sealed data', () => {
  it.each(contextVariants)('%s decrypts only in its own context', (_, contexts) => {
    const plain = randomBytes(40);
    for (const bound of contexts) {
      const sealed = seal(key, bound, plain);
      for (const other of contexts) {
        if (other === bound) expect(open(key, other, sealed)).toEqual(plain);
        else expect(() => open(key, other, sealed)).toThrow(expect.objectContaining({ code: 'TAMPERED' }));
      }
    }
  });

  it('fails to decrypt when a bit is flipped or the length changes', () => {
    const bound = context.credential('alpha', 1, 1);
    const bytes = Buffer.from(sealCredential(key, bound, credential()), 'base64');
    const fails = (changed: Buffer) => {
      expect(() => openCredential(key, bound, changed.toString('base64'))).toThrow(
        expect.objectContaining({ code: 'TAMPERED' }),
      );
    };
    for (let bit = 0; bit < bytes.length * 8; bit += 1) {
      const changed = Buffer.from(bytes);
      changed[bit >> 3]! ^= 1 << (bit & 7);
      fails(changed);
    }
    for (let length = 0; length < bytes.length; length += 1) fails(bytes.subarray(0, length));
    fails(Buffer.concat([bytes, Buffer.alloc(1)]));
  });

  it('rejects non-canonical base64', () => {
    const bound = context.credential('alpha', 1, 1);
    const sealed = seal(key, bound, randomBytes(40));
    expect(sealed.endsWith('=')).toBe(true);
    for (const same of [sealed.replace(/=+$/, ''), `${sealed}\n`, ` ${sealed}`]) {
      expect(Buffer.from(same, 'base64')).toEqual(Buffer.from(sealed, 'base64'));
      expect(() => open(key, bound, same)).toThrow(/decryption failed/);
    }
  });

  it('fails to decrypt with another key', () => {
    const bound = context.credential('alpha', 1, 1);
    const sealed = sealCredential(key, bound, credential());
    for (let bit = 0; bit < 256; bit += 1) {
      const other = Buffer.from(key);
      other[bit >> 3]! ^= 1 << (bit & 7);
      expect(() => openCredential(other, bound, sealed)).toThrow(expect.objectContaining({ code: 'TAMPERED' }));
    }
  });

  it('round-trips 500 random contents with distinct nonces', () => {
    const bound = context.session(alice, session);
    const nonces = new Set<string>();
    for (let index = 0; index < 500; index += 1) {
      const content = {
        credential: { ...credential(), pin: randomBytes(1 + (index % 255)), tokenLabel: 'ключ '.repeat(index % 6) },
        organizationKey: index % 2 === 0 ? Buffer.alloc(0) : randomBytes(32),
      };
      const sealed = sealSession(key, bound, content);
      expect(openSession(key, bound, sealed)).toEqual(content);
      nonces.add(sealed.slice(0, 16));
    }
    expect(nonces.size).toBe(500);
  });

  it('hides the length of the PIN', () => {
    const bound = context.credential('alpha', 1, 1);
    const lengths = ['1234', '12345678', '1'.repeat(30)].map(
      (pin) => sealCredential(key, bound, credential(pin)).length,
    );
    expect(new Set(lengths).size).toBe(1);
  });

  it('rejects malformed fields without reading past their end', () => {
    for (let index = 0; index < 2_000; index += 1) {
      const bytes = randomBytes(1 + (index % 64));
      try {
        for (const field of decodeFields(bytes, 4)) expect(field.length).toBeLessThanOrEqual(bytes.length);
      } catch (error) {
        expect(error).toMatchObject({ code: 'TAMPERED' });
      }
    }
    expect(() => decodeFields(encodeFields([Buffer.from('a')]), 2)).toThrow(
      expect.objectContaining({ code: 'TAMPERED' }),
    );
  });
});

it("a secret's hash differs from its key, and both depend on the use", () => {
  const secret = randomSecret();
  expect(secret).toMatch(/^[A-Za-z0-9_-]{43}$/);
  expect(secretHash('session', secret)).not.toBe(secretHash('invitation', secret));
  expect(secretKey('session', secret)).not.toEqual(secretKey('invitation', secret));
  expect(secretKey('session', secret).toString('hex')).not.toBe(secretHash('session', secret));
});
