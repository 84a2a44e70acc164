import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { canonicalPolicies } from '@quorum-operator/common/policies/document.ts';
import { describe, expect, test } from 'vitest';
import { acceptedIssuersAt } from './accepted-issuers.ts';
import {
  type Configuration,
  hasAccount,
  issuerName,
  NO_CONFIGURATION,
  type Report,
  versionOf,
  withReport,
} from './configuration.ts';

const [TOKEN, PAYEE] = [`0x${'70'.repeat(20)}`, `0x${'ac'.repeat(20)}`];
const provider = { keySource: { from: 'provider' } };

/** Each letter is a key. All keys have the same kid. */
const entry = (keys: string, more = {}): LoadedIssuer => ({
  issuer: 'sso',
  audience: 'alpha',
  jwks: { keys: [...keys].map((x) => ({ kty: 'EC', kid: 'one', x })) },
  ...more,
});
const keysOf = (entries: readonly LoadedIssuer[]) =>
  entries.flatMap(({ jwks }) => jwks.keys.map(({ x }) => x)).join('');
const withIssuers = (...entries: LoadedIssuer[]): Configuration => ({
  issuers: Object.fromEntries(entries.map((each) => [issuerName(each), each])),
});

describe("the gateways' reports", () => {
  const from = (node: string, at: number, ...value: LoadedIssuer[]): Report => ({ part: 'issuers', node, at, value });

  test.each<[string, Report[], string]>([
    ['a later report replaces an entry', [from('two', 5, entry('b'))], 'b'],
    ['a lagging gateway does not undo a change', [from('one', 5, entry('b')), from('two', 2, entry('a'))], 'b'],
    ['a lagging gateway does not undo a removal', [from('one', 5), from('two', 2, entry('a'))], ''],
    ["a node's entry leaves the signer's", [from('two', 5, entry('b', { node: 'two' }))], 'ab'],
    ["a gateway leaves another node's entry", [from('two', 5, entry('b', { node: 'two' })), from('one', 6)], 'b'],
    ['keys that are yet to be read remove none', [from('two', 5, entry(''))], 'a'],
  ])('%s', (_, reports, keys) => {
    const { configuration } = [from('one', 1, entry('a')), ...reports].reduce(withReport, {
      configuration: NO_CONFIGURATION,
      times: {},
    });
    expect(keysOf(Object.values(configuration.issuers))).toBe(keys);
  });

  const whole = canonicalPolicies([], { selfServicePayees: true, payees: [{ name: 'Acme', address: PAYEE }] });
  const stricter = canonicalPolicies([]);
  const policies = (at: number, value: string): Report => ({ part: 'policies', at, value });
  const first = withReport({ configuration: NO_CONFIGURATION, times: {} }, policies(1, whole));

  test('a lagging gateway does not undo an edit', () => {
    const { configuration } = [policies(5, stricter), policies(2, whole)].reduce(withReport, first);
    expect(configuration.policies).toBe(stricter);
  });
});

describe('with the quorum on', () => {
  test.each<[string, LoadedIssuer, LoadedIssuer, string, boolean]>([
    ['an added key', entry('a'), entry('ab'), 'a', true],
    ['a removed key', entry('ab'), entry('a'), 'a', true],
    ["a provider's rotation", entry('a', provider), entry('b', provider), 'b', false],
    ['another CA', entry('a', provider), entry('ab', { keySource: { from: 'provider', sha256: '1' } }), 'a', true],
    ['a supplied key instead of fetched ones', entry('a', provider), entry('b'), '', true],
    ['fetched keys without a source', entry('a', { fetched: true }), entry('ab', { fetched: true }), 'a', true],
    ["a node's override", entry('a'), entry('ab', { node: 'one' }), 'a', true],
    ['a key that is confirmed for another node', entry('a', { node: 'two' }), entry('a', { node: 'one' }), '', true],
  ])('%s', (_, confirmed, declared, trusted, needsConfirmation) => {
    expect(keysOf(acceptedIssuersAt('one', withIssuers(confirmed), [declared], true).all)).toBe(trusted);
    expect(versionOf(withIssuers(confirmed)) !== versionOf(withIssuers(declared))).toBe(needsConfirmation);
  });

  test.each([{}, provider])('unconfirmed claims and grants do not apply to keys of %j', (source) => {
    const edited = entry('a', {
      ...source,
      claims: { subject: 'nickname' },
      grants: [{ subjects: ['eve'], scopes: ['signer:admin'] }],
    });
    const { all, votes } = acceptedIssuersAt('one', withIssuers(entry('a', source)), [edited], true);
    expect([...all, ...votes].filter(({ claims, grants }) => claims ?? grants)).toEqual([]);
    expect(keysOf(all)).toBe('a');
  });

  test.each([
    [{}, {}, true],
    [{}, { address: TOKEN }, false],
    [{}, { name: 'petty-cash' }, false],
    [{}, { succeeds: 'other' }, false],
    [{ succeeds: 'other' }, {}, true],
    [{ retired: true }, {}, false],
    [{}, { usedElsewhere: true }, false],
    [{ usedElsewhere: true }, {}, true],
  ])('an account that was confirmed as %j and is declared as %j may sign: %s', (confirmed, declared, result) => {
    const account = { name: 'treasury', address: PAYEE };
    expect(hasAccount({ issuers: {}, accounts: [{ ...account, ...confirmed }] }, { ...account, ...declared })).toBe(
      result,
    );
  });
});
