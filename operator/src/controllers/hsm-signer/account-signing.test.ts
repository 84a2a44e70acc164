import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { expect, test } from 'vitest';
import { account, createdToken, knownStatus, observation, pins, signer } from '../../../test/hsm-signer/fixtures.ts';
import { withSigning } from './account-signing.ts';
import type { GatewayPolicies } from './policies.ts';
import { status } from './status.ts';

const { name, keyId } = account;
const address = account.address.toLowerCase();

function gateway(reported: object, hsmReady = true): GatewayPolicies {
  return {
    node: 'alpha-member',
    signing: { hsmReady, accounts: [{ name, address, keyId, ready: true, ...reported }] },
  };
}

const signs = gateway({ verified: true });
const fails = gateway({ ready: false, problem: 'SIGNATURE_WRONG' });
const known = signer({ database: { embedded: {} } }, knownStatus);
const verifiedBefore = { ...known, status: { ...knownStatus, accounts: [{ ...account, verified: true }] } };

test.each<[string, HsmSigner, GatewayPolicies[], boolean | undefined, string | undefined]>([
  ['no user has logged in', known, [gateway({})], undefined, undefined],
  ['one gateway has signed', known, [gateway({}), signs], true, undefined],
  ['the gateways restarted after one had signed', verifiedBefore, [gateway({})], true, undefined],
  ['the HSM process is restarting', verifiedBefore, [gateway({ ready: false }, false)], true, undefined],
  ['a gateway is unreachable', known, [{ node: 'alpha-member', error: 'refused' }], undefined, undefined],
  ['another account has signed', known, [gateway({ address: '0x01', verified: true })], undefined, undefined],
  ['one of two gateways fails', verifiedBefore, [signs, fails], undefined, 'SIGNATURE_WRONG'],
  ['the key has another address', known, [gateway({ ready: false })], undefined, 'KEY_NOT_FOUND'],
])('reports whether an account can sign when %s', (_, declared, gateways, verified, code) => {
  const found = status(
    observation({ signer: declared, token: createdToken, pin: pins, postgres: undefined, gateways }),
    [],
    { kind: 'none' },
    new Date(0),
  );
  expect(found.accounts?.[0]?.verified).toBe(verified);
  expect(found.accounts?.[0]?.problem).toEqual(code && expect.stringContaining(code));
  expect(found.conditions?.find(({ type }) => type === 'Ready')).toMatchObject(
    code ? { status: 'False', reason: 'AccountCannotSign' } : { status: 'True' },
  );
});

test('a retired account has no problem', () => {
  expect(withSigning({ ...account, retired: true }, known, [fails]).problem).toBeUndefined();
});

test('an imported key that became exportable cannot sign', () => {
  const keys = [{ id: keyId, address, attributes: { ...account.attributes, extractable: true } }];
  const gateways = [{ ...signs, signing: { ...signs.signing!, keys } }];
  expect(withSigning({ ...account, imported: true }, known, gateways).problem).toContain('KEY_EXPORTABLE');
});
