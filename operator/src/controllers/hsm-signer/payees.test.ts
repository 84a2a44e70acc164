import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { parsePayees, parsePolicies, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { expect, test } from 'vitest';
import { signer } from '../../../test/hsm-signer/fixtures.ts';
import { policiesCondition, policiesProblem, policyFiles, policyStatus } from './policies.ts';

const address = (number: number) => `0x${number.toString(16).padStart(40, '0')}`;
const named = (...names: string[]) => names.map((name, index) => ({ name, address: address(index + 1) }));
const paying = (recipients: string[], name = 'payments') => [
  { name, everyone: true, tokens: [{ address: address(99), recipients, mint: { recipients } }] },
];
const CHECKSUMMED = '0x70997970C51812dc3A010C7d01b50e0d17dc79C8';
const byName = signer({ payees: named('Acme'), policies: paying(['ACME', address(1), CHECKSUMMED]) });
const byAddress = signer({ policies: paying([address(1), CHECKSUMMED]) });

test('policies.json lists the addresses of named recipients', () => {
  const { 'payees.json': _, ...files } = policyFiles(byName.spec);
  expect(files).toEqual(policyFiles(byAddress.spec));
});

test('the gateway and the operator compute one version, which covers the payees', () => {
  const files = policyFiles(byName.spec);
  const payees = parsePayees(files['payees.json']!);
  const { hash, document } = compilePolicies(parsePolicies(files['policies.json']!).policies, { payees });
  expect(hash).toBe(policyStatus(byName, []).hash);
  expect(JSON.parse(document).payees).toEqual(named('Acme'));
});

const forPayees = (rules = {}) => [
  { name: 'payments', everyone: true, tokens: [{ address: address(99), confirmedPayees: true, ...rules }] },
];

function allowedBy(document: string, payees?: ReturnType<typeof named>) {
  const rules = compilePolicies(parsePolicies(document).policies, { payees }).policies[0]!.tokens!.get(address(99))!;
  return [rules, rules.mint, rules.allowance].map((each) => each?.recipients && [...each.recipients]);
}

test.each([
  [{}, undefined, [[], undefined, undefined]],
  [
    { recipients: [address(7)], mint: {} },
    named('Acme'),
    [[address(7), address(1)], [address(7), address(1)], undefined],
  ],
  [
    { mint: { recipients: [address(7)] }, spenders: [address(8)] },
    named('Acme'),
    [[address(1)], [address(7)], [address(8)]],
  ],
])(
  'confirmedPayees with %j and the payees %j allows these transfers, mints and allowances',
  (rules, payees, allowed) => {
    const files = policyFiles(signer({ payees, policies: forPayees(rules) }).spec);
    expect(allowedBy(files['policies.json']!, payees)).toEqual(allowed);
  },
);

test("reports an entry that conflicts with the organization's own payees", () => {
  const declared = signer({ selfServicePayees: true, payees: named('Acme') });
  const policies = { hash: policyStatus(declared, []).hash, count: 0, conflictingPayees: ['Acme'] };
  const gateways = [{ node: 'a', policies }];
  expect(policiesCondition(declared, policyStatus(declared, gateways), gateways)).toMatchObject({
    status: 'False',
    reason: 'PoliciesInvalid',
    message: expect.stringContaining('"Acme"'),
  });
});

test('an empty list of payees changes neither the version nor the files', () => {
  expect(policyStatus(signer({ payees: [] }), []).hash).toBe(policiesHash([]));
  expect(policyFiles(signer({ payees: [] }).spec)).toEqual(policyFiles(signer({}).spec));
});

test.each([
  ['Initech', 'initech'],
  ['Acme S.A.', 'Acme  SA'],
  ['Müller', 'Muller'],
  ['Acme', '\u0410cme'],
  ['Acme', 'Acrne'],
  ['Globex', 'GI0bex'],
  ['Acme', 'Ａｃｍｅ'],
])('refuses the names %s and %s together', (one, other) => {
  expect(policiesProblem(signer({ payees: named(one, other) }))).toContain(`"${one}" and "${other}" look alike`);
});

test.each<[Record<string, unknown>, string]>([
  [{ payees: named('Acme\u3164') }, 'has an invisible character'],
  [{ payees: named('--') }, 'has no letter or digit'],
  [{ payees: named('０ｘ1234') }, 'looks like an address'],
  [{ payees: [{ name: 'A', address: CHECKSUMMED.replace('C', 'c') }] }, '"A" has an invalid EIP-55 checksum'],
  [{ payees: [...named('A'), ...named('B')] }, '"A" and "B" have the same address'],
  [{ policies: paying(['Acme']) }, 'policy payments: recipients lists "Acme", which is not in spec.payees'],
])('reports the mistake in %j', (spec, message) => {
  expect(policiesProblem(signer(spec))).toContain(message);
});

test('accepts distinct names in any script', () => {
  const names = ['Unit 1-12', 'Unit 11-2', 'Müller & Söhne', '株式会社山田', 'ООО Ромашка', 'राम', 'रमा', '3M', '007'];
  expect(policiesProblem(signer({ payees: named(...names), policies: paying(names) }))).toBeUndefined();
});

test('accepts 2,000 payees, but not policies that outgrow the ConfigMap with their addresses', () => {
  const names = Array.from({ length: 2_000 }, (_, index) => `Supplier ${index}`);
  const payees = named(...names);
  expect(policiesProblem(signer({ payees }))).toBeUndefined();
  const policies = [...'abcdefghijkl'].flatMap((name) => paying(names.slice(0, 1_000), name));
  expect(policiesProblem(signer({ payees, policies }))).toMatch(/need \d{7} bytes, and their ConfigMap holds/);
});
