import type { TokenRules } from '@quorum-operator/common/api/token-rules.ts';
import { expect, test } from 'vitest';
import { claimAt, userOf } from './claims.ts';

const user = (claims: object, rules: TokenRules = {}) =>
  userOf({ aud: 'quorum', sub: 'alice', ...claims }, { audience: 'quorum', ...rules });

test.each([
  ['realm_access.roles', { realm_access: { roles: 1 } }, 1],
  ['cognito:groups', { 'cognito:groups': 1 }, 1],
  ['https://example.com/roles', { 'https://example.com/roles': 1 }, 1],
  ['https://example.com/app.roles', { 'https://example.com/app': { roles: 1 } }, 1],
  ['kubernetes.io.pod.name', { 'kubernetes.io': { pod: { name: 1 } } }, 1],
  ['resource_access.my.app.roles', { resource_access: { my: {}, 'my.app': { roles: 1 } } }, 1],
  ['a.b', { 'a.b': 1, a: { b: 2 } }, 1],
  ['a.b.c', { 'a.b': {}, a: { b: { c: 1 } } }, 1],
  ['a.b', { a: null }, undefined],
  ['a.0', { a: ['x'] }, undefined],
  ['a.length', { a: 'text' }, undefined],
  ['constructor.name', {}, undefined],
  ['.', {}, undefined],
])('resolves the path %s in %j to %s', (path, claims, expected) => {
  expect(claimAt(claims, path)).toBe(expected);
});

test.each<[object, TokenRules, string[]]>([
  [{ scope: 'openid rpc://eth', scp: ['signer:admin'] }, {}, ['openid', 'rpc://eth', 'signer:admin']],
  [{ roles: ['rpc://eth'], groups: ['rpc://eth'] }, {}, []],
  [{ roles: ['rpc://eth'], scope: 'rpc://net' }, { claims: { scopes: ['roles'] } }, ['rpc://eth']],
  [{ scope: 'signer:admin' }, { claims: { scopes: [] } }, []],
  [
    { scope: 'q/eth_* q/rpc://net q/signer:admin other/web3_* rpc://txpool' },
    { scopePrefix: 'q/' },
    ['rpc://eth_*', 'rpc://net', 'signer:admin'],
  ],
  [{ scope: 'rpc://net' }, { grants: [{ subjects: ['alice'], scopes: ['rpc://eth'] }] }, ['rpc://net', 'rpc://eth']],
  [{}, { grants: [{ subjects: ['Alice', '*', 'ali'], scopes: ['rpc://eth'] }] }, []],
  [
    { groups: 'Pay Team' },
    { grants: [{ subjects: ['bob'], groups: ['Pay Team'], scopes: ['rpc://eth'] }] },
    ['rpc://eth'],
  ],
  [{ groups: ['payer'] }, { grants: [{ roles: ['payer'], subjects: ['payer'], scopes: ['rpc://eth'] }] }, []],
  [{ roles: ['payer'] }, { rolePrefix: 'a:', grants: [{ roles: ['payer'], scopes: ['rpc://eth'] }] }, ['rpc://eth']],
])('maps the claims %j under the rules %j to the scopes %j', (claims, rules, expected) => {
  expect(user(claims, rules).scopes.granted).toEqual(expected);
});

test.each<[object, TokenRules, string[]]>([
  [{ roles: ['payer', 7], groups: ['staff'] }, {}, ['payer']],
  [{ roles: 'payer' }, {}, []],
  [{ roles: 'payer' }, { claims: { roles: ['roles'] } }, ['payer']],
  [{ roles: ['payer'] }, { claims: { roles: [] } }, []],
  [{ roles: ['payer'], groups: ['staff'] }, { claims: { roles: ['groups'] }, rolePrefix: 'okta:' }, ['okta:staff']],
])('maps the claims %j under the rules %j to the roles %j', (claims, rules, expected) => {
  expect(user(claims, rules).roles).toEqual(expected);
});

test.each<[object, TokenRules, string]>([
  [{ aud: undefined, client_id: 'quorum' }, {}, '"aud" is missing'],
  [{ aud: [] }, {}, 'another audience'],
  [{ aud: 'quorum2' }, { additionalAudiences: ['web'] }, 'another audience'],
  [{}, { claims: { audience: 'client_id' } }, '"client_id" is missing'],
  [{}, { claims: { subject: 'oid' } }, '"oid" is missing'],
  [{ oid: ['alice'] }, { claims: { subject: 'oid' } }, 'not a string'],
  [{ email: 'a@b.example', email_verified: false }, { claims: { subject: 'email' } }, 'not verified'],
  [{ email: 'a@b.example', email_verified: 'false' }, { claims: { subject: 'email' } }, 'not verified'],
])('refuses the claims %j under the rules %j: %s', (claims, rules, message) => {
  expect(() => user(claims, rules)).toThrow(message);
});

test("flags omitted groups only if the issuer's rules use groups", () => {
  const byGroup = { grants: [{ groups: ['staff'], scopes: ['rpc://eth'] }] };
  const overage = { _claim_names: { groups: 'src1' } };
  expect(user(overage, byGroup)).toMatchObject({ groupsOmitted: true, scopes: { granted: [] } });
  expect(user({ hasgroups: true }, { claims: { roles: ['groups'] } }).groupsOmitted).toBe(true);
  expect(user(overage).groupsOmitted).toBeUndefined();
  expect(user({}, byGroup).groupsOmitted).toBeUndefined();
});
