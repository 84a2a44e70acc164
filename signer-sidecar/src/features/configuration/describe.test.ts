import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { policy } from '@quorum-operator/common/api/policies.ts';
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { COIN } from '@quorum-operator/common/ethereum/amounts.ts';
import { canonicalPolicies } from '@quorum-operator/common/policies/document.ts';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { arranged, isWarning } from '../../base/change-lines.ts';
import { type Configuration, NO_CONFIGURATION } from './configuration.ts';
import { describeDifference, type OwnPayeeVersions } from './describe.ts';

const [TOKEN, PAYEE, OTHER, REGISTRY] = ['70', 'ac', '66', '12'].map((byte) => `0x${byte.repeat(20)}`) as [
  string,
  string,
  string,
  string,
];
const ACCOUNT = `0x${'77'.repeat(20)}`;

/** Each letter is a key. All keys have the same kid. */
const entry = (keys: string, more = {}): LoadedIssuer => ({
  issuer: 'sso',
  audience: 'alpha',
  jwks: { keys: [...keys].map((x) => ({ kty: 'EC', kid: 'one', x })) },
  ...more,
});
const approval = { above: '100000', count: 1, roles: ['approver'] };
const pay = (token = {}, more = {}) => ({
  name: 'pay',
  roles: ['payer'],
  tokens: [{ address: TOKEN, approval, ...token }],
  ...more,
});
const ops = (more = {}) => ({ name: 'ops', roles: ['ops'], receivers: [REGISTRY], ...more });
const configured = (list: object[], settings = {}, issuer = entry('a')): Configuration => ({
  issuers: { sso: issuer },
  accounts: [{ name: 'default', address: ACCOUNT }],
  policies: canonicalPolicies(
    list.map((each) => policy.parse(each)),
    settings,
  ),
});
const withPayees = (payees: Record<string, string>, list = [pay()]) =>
  configured(list, { payees: Object.entries(payees).map(([name, address]) => ({ name, address })) });

function review(before: Configuration, after: Configuration, history: Payee[] = [], own?: OwnPayeeVersions) {
  const read = async (token?: string) => (token === TOKEN ? { symbol: 'EURT', decimals: 2 } : token ? {} : COIN);
  return describeDifference(
    { units: { read }, gasHasPrice: () => false, formerPayees: async () => history, isToken: () => false },
    before,
    after,
    own,
  );
}

const describe = async (...versions: Parameters<typeof review>) =>
  arranged((await review(...versions)).lines).description;
const warnings = async (...versions: Parameters<typeof review>) =>
  arranged((await review(...versions)).lines)
    .groups.map(([group]) => group)
    .filter(isWarning);

test.each<[string, Configuration, RegExp]>([
  [
    'a threshold',
    configured([pay({ approval: { ...approval, above: '5000000' } })]),
    /1,000.00 EURT to 50,000.00 EURT/,
  ],
  ['a removed rule', configured([pay({ approval: undefined })]), /approval: removed.*1,000.00 EURT/],
  ['a mint without limits', configured([pay({ mint: {} })]), /mint: added.*approval none/],
  [
    'a policy that loses its token rules',
    configured([pay({}, { tokens: undefined })]),
    /to "without limits or approval/,
  ],
  ['a limit of the coin', configured([pay({}, { maxValuePerDay: '7' })]), /max value per day: added.* 7 wei/],
  ['a role', configured([pay({}, { roles: ['payer', 'a, b'] })]), /roles: adds "a, b"/],
  ['the default', configured([pay()], { policyDefault: 'Allow' }), /Deny to Allow/],
  ['an account that loses its last policy', configured([]), /Account default.*sign anything/],
  ['a payee', configured([pay()], { payees: [{ name: 'A "B"', address: PAYEE }] }), /"A \\"B\\"": added.*0xacac/],
  ['another key with the same kid', configured([pay()], {}, entry('b')), /keys: adds .* removes/],
  [
    'a grant',
    configured([pay()], {}, entry('a', { grants: [{ subjects: ['eve'], scopes: ['signer:admin'] }] })),
    /eve.*signer:admin/,
  ],
])('names %s', async (_, after, line) => {
  expect(await describe(configured([pay()]), after)).toContainEqual(expect.stringMatching(line));
});

test('says that a removed list of recipients allows all', async () => {
  const lines = await describe(configured([pay({ recipients: [PAYEE] })]), configured([pay()]));
  expect(lines).toContainEqual(expect.stringContaining('recipients: no longer restricted'));
});

test('names a new order of policies, and nothing if they are the same', async () => {
  const list = [pay(), pay({}, { name: 'other' })];
  expect(await describe(configured(list), configured(list))).toEqual([]);
  expect(await describe(configured(list), configured(list.toReversed()))).toEqual([
    expect.stringContaining('"other, pay"'),
  ]);
});

test('puts one changed address before 500 new payees, also if they become recipients', async () => {
  const added = Object.fromEntries(
    Array.from({ length: 500 }, (_, n) => [`Supplier ${n}`, `0x${String(n + 1).padStart(40, '0')}`]),
  );
  const version = (payees: Record<string, string>) => withPayees(payees, [pay({ recipients: Object.keys(payees) })]);
  const { summary, lines } = await review(version({ Acme: PAYEE }), version({ ...added, Acme: OTHER }));
  const { description, groups } = arranged(lines);
  expect(groups).toEqual([
    ['payee_changed', 1],
    ['permissions', 1],
    ['policies', 1],
    ['payees', 500],
  ]);
  expect(description[0]).toMatch(new RegExp(`"Acme".*${PAYEE} to ${OTHER}`));
  expect(summary).toMatch(/1 policy.*1 payee.*500 payees/);
});

test.each<[string, Record<string, string>, Payee[], boolean]>([
  ['a new payee', { Acme: PAYEE, Bolt: OTHER }, [], false],
  ['a removed payee', {}, [], false],
  ['another letter case of an address', { Acme: PAYEE.toUpperCase().replace('X', 'x') }, [], false],
  ['a look-alike name with another address', { 'Аcme.': OTHER }, [], true],
  ['a new name for an address', { Bolt: PAYEE }, [], true],
  ['a payee that an earlier change removed', { Acme: PAYEE, BOLT: OTHER }, [{ name: 'Bolt', address: REGISTRY }], true],
  ['a former address under another name', { Acme: PAYEE, Cargo: OTHER }, [{ name: 'Bolt', address: OTHER }], true],
  ['a payee that returns with its address', { Acme: PAYEE, Bolt: OTHER }, [{ name: 'Bolt', address: OTHER }], false],
])('warns of a payee only if users could mistake it: %s', async (_, payees, history, isWarned) => {
  expect(await warnings(withPayees({ Acme: PAYEE }), withPayees(payees), history)).toEqual(
    isWarned ? ['payee_changed'] : [],
  );
});

const imitation = (address: string): string => address.slice(0, 8) + '5'.repeat(28) + address.slice(-6);

test.each<[string, string, string, string]>([
  ['the zero address', `0x${'0'.repeat(40)}`, 'mistaken_payee', 'zero address'],
  ['a token', TOKEN, 'mistaken_payee', 'token contract'],
  ['an own account', ACCOUNT, 'mistaken_payee', '"default"'],
  ["an imitation of a payee's address", imitation(PAYEE), 'similar_address', '"Acme"'],
  ["an imitation of a removed payee's address", imitation(OTHER), 'similar_address', '"Bolt"'],
  ['an imitation of an own account', imitation(ACCOUNT), 'similar_address', '"default"'],
])('warns of a new payee at %s', async (_, address, group, named) => {
  const after = withPayees({ Acme: PAYEE, Cargo: address });
  const { lines } = await review(withPayees({ Acme: PAYEE }), after, [{ name: 'Bolt', address: OTHER }]);
  expect(lines.filter((line) => isWarning(line.group))).toMatchObject([
    { group, text: expect.stringContaining(named) },
  ]);
});

const daily = { maxPerDay: '500000', approval: { ...approval, above: '0' } };

test.each<[string, object[], string, RegExp]>([
  [
    "a token in another role's receivers",
    [pay(daily), ops({ receivers: [REGISTRY, TOKEN] })],
    'unlimited_access',
    /Role ops can newly move any amount of EURT.*without approval/,
  ],
  [
    'receivers that are removed',
    [pay(daily), ops({ receivers: undefined })],
    'unlimited_access',
    /Role ops can newly move any amount of EURT.*any other token/,
  ],
  [
    'permits for another role',
    [pay(daily), ops({ methods: ['eth_sendTransaction', 'eth_signTypedData_v4'] })],
    'unlimited_access',
    /Role ops can newly sign typed data/,
  ],
  ['an account without policies', [], 'unlimited_access', /Every user can newly sign anything/],
  [
    'a mint',
    [pay({ ...daily, mint: {} }), ops()],
    'unlimited_access',
    /Role payer can newly mint EURT.*any amount, without approval/,
  ],
  [
    'a higher limit',
    [pay({ ...daily, maxPerDay: '900000' }), ops()],
    'new_permission',
    /9,000.00 EURT per day, with 1 approval.*Until now.*5,000.00 EURT per day/,
  ],
  [
    'another role',
    [pay(daily, { roles: ['payer', 'intern'] }), ops()],
    'new_permission',
    /^Warning: Role intern can newly pay EURT/,
  ],
  [
    'other approvers',
    [pay({ ...daily, approval: { count: 1, roles: ['approver', 'payer'] } }), ops()],
    'new_permission',
    /by role approver or payer/,
  ],
  [
    'a copy of a policy, whose daily limit adds up',
    [pay(daily), pay(daily, { name: 'again' }), ops()],
    'new_permission',
    /Policy again/,
  ],
  [
    'two copies in place of a policy',
    [pay(daily, { name: 'one' }), pay(daily, { name: 'two' }), ops()],
    'new_permission',
    /Policy two/,
  ],
  [
    'a contract that is no token',
    [pay(daily), ops({ receivers: [REGISTRY, OTHER] })],
    'new_permission',
    new RegExp(`to ${OTHER}`),
  ],
  ['a way around the approval', [pay(daily, { contractCreation: true }), ops()], 'policy_bypass', /contract creation/],
])('begins with the effect of %s', async (_, list, reason, text) => {
  const versions = [configured([pay(daily), ops()]), configured(list)] as const;
  expect([(await warnings(...versions))[0], (await describe(...versions))[0]]).toEqual([
    reason,
    expect.stringMatching(text),
  ]);
});

test.each<[string, object[]]>([
  ['a lower limit', [pay({ ...daily, maxPerDay: '1' }), ops()]],
  ['more approvals', [pay({ ...daily, approval: { count: 2, roles: ['approver'] } }), ops()]],
  ['listed recipients', [pay({ ...daily, recipients: [OTHER] }), ops()]],
  ['hours', [pay(daily, { hours: [{ from: '09:00', to: '17:00' }] }), ops()]],
  ['a renamed policy without daily limits', [pay(daily), ops({ name: 'operations' })]],
  ['a renamed policy with daily limits', [pay(daily, { name: 'renamed' }), ops()]],
  ['a removed policy', [pay(daily)]],
])('has no warning for %s', async (_, list) => {
  expect(await warnings(configured([pay(daily), ops()]), configured(list))).toEqual([]);
});

test('warns of a new recipient that is no payee', async () => {
  const version = (...recipients: string[]) => withPayees({ Acme: PAYEE, Bolt: OTHER }, [pay({ recipients })]);
  expect(await warnings(version('Acme'), version('Acme', 'Bolt'))).toEqual([]);
  expect(await warnings(version('Acme'), version('Acme', 'Bolt', REGISTRY))).toEqual(['new_permission']);
});

test('follows the funds when two accounts swap their names', async () => {
  const list = [pay(daily, { accounts: ['vault'] }), ops({ accounts: ['petty'], receivers: undefined })];
  const named = (vault: string, petty: string) => ({
    ...configured(list),
    accounts: [
      { name: 'vault', address: vault },
      { name: 'petty', address: petty },
    ],
  });
  expect(await warnings(named(PAYEE, OTHER), named(OTHER, PAYEE))).toEqual([
    'unlimited_access',
    'account_changed',
    'new_permission',
  ]);
});

test.each<[string, LoadedIssuer, LoadedIssuer, boolean]>([
  ['a new key', entry('a'), entry('ab'), true],
  ['a grant', entry('a'), entry('a', { grants: [{ subjects: ['eve'], scopes: ['signer:admin'] }] }), true],
  ['a removed key', entry('ab'), entry('a'), false],
  [
    "a provider's own rotation",
    entry('a', { keySource: { from: 'idp' } }),
    entry('b', { keySource: { from: 'idp' } }),
    false,
  ],
])('warns of an issuer only if it gives access: %s', async (_, before, after, isWarned) => {
  expect(await warnings(configured([pay()], {}, before), configured([pay()], {}, after))).toEqual(
    isWarned ? ['issuer_changed'] : [],
  );
});

test('lists the permissions of a whole configuration, and warns only of those without limits', async () => {
  expect(await warnings(NO_CONFIGURATION, configured([pay(daily), ops()]))).toEqual([]);
  expect(await warnings(NO_CONFIGURATION, configured([pay(daily), ops({ receivers: [TOKEN] })]))).toEqual([
    'unlimited_access',
  ]);
});

test.each<[string, Configuration, Configuration, boolean]>([
  ['an address under another name', withPayees({ Acme: OTHER }), withPayees({ Acme: PAYEE, Bolt: OTHER }), true],
  [
    'a key under another issuer',
    configured([pay()], {}, entry('ab')),
    { ...configured([pay()]), issuers: { sso: entry('a'), own: entry('b', { issuer: 'own' }) } },
    true,
  ],
  [
    'a permission from another policy',
    configured([pay(), ops({ receivers: [TOKEN] })]),
    configured([pay(), ops({ name: 'other', receivers: undefined })]),
    true,
  ],
  ['an unrelated payee', withPayees({ Acme: OTHER }), withPayees({ Acme: PAYEE, Bolt: REGISTRY }), false],
])('two edits share content only if a veto applies to both: %s', async (_, one, other, isShared) => {
  const base = one.policies!.includes('payees') ? withPayees({ Acme: PAYEE }) : configured([pay()]);
  const [first, second] = await Promise.all(
    [one, other].map(async (each) => (await review(base, each)).lines.flatMap(({ content = [] }) => content)),
  );
  expect(first!.some((key) => second!.includes(key))).toBe(isShared);
});

const optedIn = (payees: Payee[] = [], list = [pay()]) =>
  configured(list, { selfServicePayees: true, ...(payees.length > 0 && { payees }) });
const BOLT = { name: 'Bolt', address: OTHER };

test.each<[string, Configuration, Configuration, string[]]>([
  ['the opt-in', configured([pay()]), optedIn(), ['new_permission']],
  ["another address for an own payee's name", optedIn(), optedIn([{ ...BOLT, address: PAYEE }]), ['payee_conflict']],
  ['a copy of an own payee, which a proposal then cannot remove', optedIn(), optedIn([BOLT]), ['payee_conflict']],
  ['a removal that leaves the own copy', optedIn([BOLT]), optedIn(), ['payee_conflict']],
  ['an unrelated payee', optedIn(), optedIn([{ name: 'Acme', address: PAYEE }]), []],
  [
    'a rule for all payees that lists no new address yet',
    optedIn([], [pay({ recipients: [OTHER] })]),
    optedIn([], [pay({ confirmedPayees: true })]),
    ['new_permission'],
  ],
  ['a rule that is narrowed to the payees', optedIn(), optedIn([], [pay({ confirmedPayees: true })]), []],
  ['a rule that loses confirmedPayees', optedIn([], [pay({ confirmedPayees: true })]), optedIn(), ['new_permission']],
])("with the organization's own payee, warns of %s", async (_, before, after, reasons) => {
  const sources = {
    units: { read: async () => COIN },
    gasHasPrice: () => false,
    formerPayees: async () => [],
    isToken: () => false,
  };
  const { lines } = await describeDifference(sources, before, after, { before: [BOLT], after: [BOLT] });
  expect([...new Set(lines.map(({ group }) => group))].filter(isWarning)).toEqual(reasons);
});

test.each<[string, object[], object[], object, RegExp, string[]]>([
  ['the first policy closes', [], [pay()], {}, /from "every user can sign anything" to "no user can sign"/, []],
  ['removing the last policy opens', [pay()], [], {}, /from "no user can sign" to "every user/, ['unlimited_access']],
  ['Allow opens', [pay()], [pay()], { policyDefault: 'Allow' }, /to "every user can sign/, ['unlimited_access']],
])('says that %s an account that no policy names', async (_, earlier, later, settings, line, warned) => {
  const accounts = [
    { name: 'default', address: PAYEE },
    { name: 'reserve', address: REGISTRY },
  ];
  const version = (list: object[], more = {}) => ({
    ...configured(
      list.map((each) => ({ ...each, accounts: ['default'] })),
      more,
    ),
    accounts,
  });
  const [before, after] = [version(earlier), version(later, settings)];
  expect((await describe(before, after)).find((text) => text.startsWith('Account reserve'))).toMatch(line);
  expect((await warnings(before, after)).filter((group) => group !== 'policy_bypass')).toEqual(warned);
});

test('describes a proposal of payees as a comparison of the whole lists would', async () => {
  const names = ['Acme', 'ACME.', 'Beta', 'Gamma', 'Delta', 'Omega'];
  const addresses = [PAYEE, OTHER, REGISTRY, TOKEN, `0xacac${'0'.repeat(32)}acac`, `0x${'5e'.repeat(20)}`];
  const lists = fc
    .tuple(fc.shuffledSubarray(names), fc.shuffledSubarray(addresses, { minLength: addresses.length }))
    .map(([some, order]) => some.map((name, at) => ({ name, address: order[at]! })));
  const rules = fc.subarray([
    pay({ confirmedPayees: true, mint: {} }),
    pay({ confirmedPayees: true, recipients: [OTHER], maxPerDay: '5' }, { name: 'small' }),
    pay({ recipients: [PAYEE], spenders: [REGISTRY] }, { name: 'listed', roles: ['ops'] }),
    ops(),
  ]);
  const property = fc.asyncProperty(
    rules,
    lists,
    lists,
    fc.nat(6),
    fc.nat(2),
    async (list, before, other, kept, declared) => {
      const staying = before.slice(0, kept);
      const isNew = (payee: Payee) =>
        !staying.some(({ name, address }) => name === payee.name || address === payee.address);
      const own = { before, after: [...staying, ...other.filter(isNew)] };
      const configuration = configured(list, {
        selfServicePayees: true,
        payees: declared ? other.slice(-declared) : undefined,
      });
      const whole = await review(configuration, { ...configuration }, other, own);
      // A proposal always changes a payee.
      fc.pre(!whole.summary.includes('Only the order'));
      expect(await review(configuration, configuration, other, own)).toEqual(whole);
    },
  );
  await fc.assert(property, { numRuns: 300 });
});
