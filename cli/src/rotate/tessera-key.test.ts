import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { expect, test } from 'vitest';
import { newKeys, renderKeys, rotationValue } from './tessera-key.ts';

const now = new Date('2026-03-01T12:00:00Z');
const tessera = (...keys: object[]) =>
  ({ metadata: { name: 'alpha-tessera' }, spec: { keys } }) as unknown as TesseraNode;
const sealed = { name: 'default', hsmSealed: { signerRef: { name: 's' } } };
const inVault = { name: 'other', vault: {} };
const key = (name: string, current: boolean, createdAt?: string) => ({
  name,
  publicKey: `${name}=`,
  source: 'hsmSealed' as const,
  current,
  ...(createdAt ? { createdAt } : {}),
});

test('builds a timestamped request for all keys or for one key', () => {
  expect(rotationValue(tessera(sealed, inVault), undefined, now)).toBe('2026-03-01T12:00:00.000Z');
  expect(rotationValue(tessera(sealed, inVault), 'default', now)).toBe('default@2026-03-01T12:00:00.000Z');
});

test('refuses unknown keys and keys that the operator does not manage', () => {
  expect(() => rotationValue(tessera(sealed), 'nope', now)).toThrow(/\bnope\b.*spec\.keys .*default/);
  expect(() => rotationValue(tessera(sealed, inVault), 'other', now)).toThrow(/\bother: .*vault/);
  expect(() =>
    rotationValue(tessera({ name: 'own', secretRef: { name: 'x', generate: false } }), undefined, now),
  ).toThrow(/\bown: .*Secret/);
});

test('lists keys with status and age, and a dash for an unknown age', () => {
  const keys = [key('default-g2', true, '2026-02-01T12:00:00Z'), key('default', false)];
  expect(renderKeys(keys, now)).toMatchInlineSnapshot(`
    "KEY         STATUS        SOURCE     AGE (DAYS)  PUBLIC KEY
    default-g2  in use        hsmSealed  28          default-g2=
    default     decrypt only  hsmSealed  -           default=
    "
  `);
  expect(renderKeys([], now)).toBe('The TesseraNode reports no keys yet.\n');
});

test('treats a key as new only if it is in use and was not listed before', () => {
  const before = [key('default', true)];
  expect(newKeys(before, [key('default', true)])).toEqual([]);
  expect(newKeys(before, [key('default-g2', true), key('default', false)])).toEqual(['default-g2']);
});
