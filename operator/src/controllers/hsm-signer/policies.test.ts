import {
  parseAccounts,
  parsePolicies,
  parseStatementTokens,
  policiesHash,
} from '@quorum-operator/common/policies/document.ts';
import { describe, expect, test } from 'vitest';
import { signer } from '../../../test/hsm-signer/fixtures.ts';
import { policiesConfigMap } from './build/policies.ts';
import { parentOf } from './parent.ts';
import { policiesCondition, policiesProblem, policyFiles, policyStatus } from './policies.ts';

const policies = [{ name: 'payments', roles: ['payer'], maxValuePerDay: '1000', timeZone: 'Europe/Berlin' }];
const declared = signer({ policies });
const hash = policiesHash(declared.spec.policies);
const other = policiesHash([]);

test('the ConfigMap holds the policies with defaults, in the format that the gateway reads', () => {
  const { metadata, data } = policiesConfigMap(parentOf(declared), policyFiles(declared.spec), {
    create: true,
    closed: false,
  });
  expect(metadata.name).toBe('alpha-signer-policies');
  expect(parsePolicies(data!['policies.json']!).policies).toEqual(declared.spec.policies);
  expect(policiesHash(parsePolicies(data!['policies.json']!).policies)).toBe(hash);
});

test('the ConfigMap lists the active and the retired accounts beside the policies', () => {
  const rotated = signer({ keys: [{ name: 'default', retired: true }, { name: 'second' }] });
  expect(parseAccounts(policyFiles(rotated.spec)['accounts.json']!)).toEqual({
    active: ['second'],
    retired: ['default'],
  });
});

test('statement tokens add a file to the ConfigMap, and change no other', () => {
  const tokens = [`0x${'ab'.repeat(20)}`];
  const { 'statement-tokens.json': added, ...others } = policyFiles(signer({ statements: { tokens } }).spec);
  expect(parseStatementTokens(added!)).toEqual(tokens);
  expect(others).toEqual(policyFiles(signer({}).spec));
});

test('status lists a successor only for the gateways that know its predecessor', () => {
  const rotated = signer({
    keys: [
      { name: 'default', retired: true },
      { name: 'second', succeeds: 'default' },
    ],
  });
  const gateway = (node: string, more: object) => ({
    node,
    signing: { hsmReady: true, accounts: [{ name: 'second', address: '0x02', keyId: '02', ready: true, ...more }] },
  });
  const { doors } = policyStatus(rotated, [gateway('a', {}), gateway('b', { succeeds: 'default' })]);
  expect(doors?.map(({ accounts }) => accounts)).toEqual([[], ['second']]);
});

test('the operator rejects a time zone that does not exist', () => {
  expect(policiesProblem(declared)).toBeUndefined();
  expect(policiesProblem(signer({ policies: [{ ...policies[0], timeZone: 'Europe/Berlinn' }] }))).toMatch(
    /^spec\.policies: .*payments.*timeZone Europe\/Berlinn.*IANA/,
  );
});

describe('condition PoliciesLoaded', () => {
  const of = (...gateways: Parameters<typeof policyStatus>[1]) =>
    policiesCondition(declared, policyStatus(declared, gateways));

  test('reports True when every gateway enforces the policies in the spec', () => {
    const gateways = ['b', 'a'].map((node) => ({ node, policies: { hash, count: 1 } }));
    expect(policyStatus(declared, gateways)).toEqual({
      hash,
      count: 1,
      doors: [
        { node: 'a', hash },
        { node: 'b', hash },
      ],
    });
    expect(of(...gateways)).toMatchObject({ status: 'True', reason: 'PoliciesLoaded' });
  });

  test.each([
    ['a gateway with other policies', { policies: { hash: other, count: 0 } }, 'loaded'],
    [
      'a gateway with an invalid policies file',
      { policies: { hash: other, count: 0, error: 'policies.json is not JSON' } },
      'policies.json is not JSON',
    ],
    [
      'a gateway with the current policies whose file became unreadable',
      { policies: { hash, count: 1, error: 'cannot read it' } },
      'cannot read it',
    ],
    ['an unreachable gateway', { error: 'no answer' }, 'no answer'],
    ['a gateway that reports no policies', {}, 'loaded'],
  ])('reports False for %s, and names it', (_name, gateway, message) => {
    const result = of({ node: 'good', policies: { hash, count: 1 } }, { node: 'late', ...gateway });
    expect(result).toMatchObject({ status: 'False', reason: 'PoliciesPending' });
    expect(result.message).toMatch(new RegExp(`spec\\.policies: late \\(.*${message}`));
    expect(result.message).not.toContain('good');
  });

  test('reports Unknown without a signing gateway, and False for invalid policies', () => {
    expect(of()).toMatchObject({ status: 'Unknown', reason: 'PoliciesPending' });
    const wrong = signer({ policies: [{ ...policies[0], timeZone: 'Mars/Base' }] });
    expect(policiesCondition(wrong, policyStatus(wrong, []))).toMatchObject({
      status: 'False',
      reason: 'PoliciesInvalid',
      message: expect.stringMatching(/Mars\/Base.*previous/),
    });
  });
});
