import { randomUUID } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { ITERATIONS, KdfThread } from '../sealing/kdf.ts';
import { CredentialError, type CredentialRow, type UserRef, type WrapRow } from '../sealing/types.ts';
import type { VaultToken } from './opener.ts';
import { Vault } from './vault.ts';

const kdf = new KdfThread((error) => {
  throw error;
});
afterAll(() => kdf.stop());

class RecordingToken implements VaultToken {
  readonly token = { label: 'accounts', serial: '01' };
  readonly pins: string[] = [];
  async login({ pin }: Parameters<VaultToken['login']>[0]): Promise<undefined> {
    this.pins.push(pin.toString());
  }
  async changePin(): Promise<undefined> {}
  pinLengths() {
    return { min: 4, max: 12 };
  }
}

const user: UserRef = { organization: 'alpha', id: randomUUID(), issuer: 'i', subject: 'alice', role: 'administrator' };
const PASSWORD = 'correct horse battery';
const hold = { id: 'x', until: Number.MAX_SAFE_INTEGER };

async function bootstrapped(iterations: number) {
  const token = new RecordingToken();
  const vault = new Vault(token, kdf, { iterations });
  const request = { op: 'bootstrap' as const, user, pin: '1234', password: PASSWORD, keyVersion: 1, version: 1 };
  const { credential, wrap } = await vault.handle(request);
  return { token, credential, wrap };
}

const open = (vault: Vault, wrap: WrapRow, credentials: CredentialRow[]) =>
  vault.handle({ op: 'open', proof: { kind: 'password', user, wrap, password: PASSWORD }, credentials, hold });

it('rewraps the key at the next login after the iteration count is raised', async () => {
  const { token, credential, wrap } = await bootstrapped(1_000);
  expect(wrap).toMatchObject({ iterations: 1_000, version: 1 });
  const now = new Vault(token, kdf, { iterations: 2_000 });
  const { upgraded } = await open(now, wrap, [credential]);
  expect(upgraded).toMatchObject({ iterations: 2_000, version: 2, keyVersion: 1 });
  expect(upgraded!.salt).not.toBe(wrap.salt);
  expect((await open(now, upgraded!, [credential])).upgraded).toBeUndefined();
  expect(token.pins).toEqual(['1234', '1234', '1234']);
});

it('rejects a row with a changed iteration count, version, salt or ciphertext', async () => {
  const { token, credential, wrap } = await bootstrapped(1_000);
  const vault = new Vault(token, kdf, { iterations: 1_000 });
  const other = await bootstrapped(1_000);
  for (const changed of [
    { ...wrap, iterations: 999 },
    { ...wrap, version: 2 },
    { ...wrap, keyVersion: 2 },
    { ...wrap, salt: other.wrap.salt },
    { ...wrap, sealed: other.wrap.sealed },
  ]) {
    await expect(open(vault, changed, [credential])).rejects.toMatchObject({ code: 'WRONG_PASSWORD' });
  }
  await expect(open(vault, wrap, [other.credential])).rejects.toMatchObject({ code: 'TAMPERED' });
  expect(token.pins).toEqual(['1234']);
});

it('does the same work for a correct password, a wrong password and an unknown user', async () => {
  const { token, credential, wrap } = await bootstrapped(1_000);
  const request: { iterations: number; salt: number }[] = [];
  const counting = {
    derive: (password: string, salt: Buffer, iterations: number) => {
      request.push({ iterations, salt: salt.length });
      return kdf.derive(password, salt, iterations);
    },
  };
  const vault = new Vault(token, counting, { iterations: 1_000 });
  const opening = (proof: { wrap: WrapRow | undefined; password: string }) =>
    vault.handle({ op: 'open', proof: { kind: 'password', user, ...proof }, credentials: [credential], hold });
  await opening({ wrap, password: PASSWORD });
  for (const proof of [
    { wrap, password: 'not the password' },
    { wrap, password: '' },
    { wrap: undefined, password: PASSWORD },
  ]) {
    await expect(opening(proof)).rejects.toMatchObject({ code: 'WRONG_PASSWORD' });
  }
  expect(request).toEqual(Array(4).fill({ iterations: 1_000, salt: 16 }));
  expect(token.pins).toEqual(['1234', '1234']);
});

it("pads a wrong password's work to the current iteration count, and still rejects it when the queue is full", async () => {
  const { token, credential, wrap } = await bootstrapped(1_000);
  let spent = 0;
  let room = true;
  const counting = {
    derive: async (password: string, salt: Buffer, iterations: number) => {
      if (spent > 0 && !room) throw new CredentialError('KDF_BUSY', 'no room');
      spent += iterations;
      return kdf.derive(password, salt, iterations);
    },
  };
  const vault = new Vault(token, counting, { iterations: 3_000 });
  const cost = async (row: WrapRow | undefined) => {
    spent = 0;
    const proof = { kind: 'password' as const, user, wrap: row, password: 'not the password' };
    const opening = vault.handle({ op: 'open', proof, credentials: [credential], hold });
    await expect(opening).rejects.toMatchObject({ code: 'WRONG_PASSWORD' });
    return spent;
  };
  expect(await cost(wrap)).toBe(await cost(undefined));
  room = false;
  expect(await cost(wrap)).toBe(1_000);
});

it('generates a random PIN of the token\'s maximum length and keeps the user of "user:password"', async () => {
  const token = new RecordingToken();
  const vault = new Vault(token, kdf, { iterations: 1_000 });
  const request = { op: 'bootstrap' as const, user, pin: 'cu:old', password: PASSWORD, keyVersion: 1, version: 1 };
  const { credential, wrap } = await vault.handle(request);
  const proof = { kind: 'password' as const, user, wrap, password: PASSWORD };
  const next = await vault.handle({ op: 'prepare-pin', proof, credentials: [credential], version: 2 });
  await vault.handle({ op: 'open', proof, credentials: [next.credential], hold });
  expect(token.pins.at(-1)).toMatch(/^cu:[A-Za-z0-9]{9}$/);
});

it("wraps keys with OWASP's iteration count by default", async () => {
  const vault = new Vault(new RecordingToken(), kdf);
  const request = { op: 'bootstrap' as const, user, pin: '1234', password: PASSWORD, keyVersion: 1, version: 1 };
  expect((await vault.handle(request)).wrap.iterations).toBe(ITERATIONS);
});
