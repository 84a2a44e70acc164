import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { Policy } from '@quorum-operator/common/api/policies.ts';
import { describe, expect, it } from 'vitest';
import type { Rotation } from './state.ts';
import { isComplete, rotationSteps } from './steps.ts';

const OLD = '0x1111111111111111111111111111111111111111';
const NEW = '0x2222222222222222222222222222222222222222';
const condition = (type: string, status: string, message = '') => ({ type, status, message });

interface SignerState {
  keys: { name: string; succeeds?: string; retired?: boolean; imported?: { address: string } }[];
  policies: Partial<Policy>[];
  frozen?: string[];
  accounts: string[];
  retired?: string[];
  observed: number;
  ready: string;
  doors: string[];
  /** Accounts that the gateways were started with. */
  started?: string[];
  /** Status of the new account. */
  tested: { verified?: boolean; problem?: string };
  reason?: string;
  policyDefault?: 'Allow' | undefined;
  policyDefaultIgnored?: boolean;
  anchor?: { account: string };
}

function signer(changes: Partial<SignerState> = {}): HsmSigner {
  const scenario: SignerState = {
    keys: [{ name: 'default' }],
    policies: [
      { name: 'payments', accounts: ['default'] },
      { name: 'reading', accounts: ['*'] },
    ],
    accounts: ['default'],
    observed: 3,
    ready: 'True',
    doors: ['current'],
    tested: { verified: true },
    ...changes,
  };
  return {
    metadata: { name: 'alpha-signer', namespace: 'demo-alpha', generation: 3 },
    spec: {
      keys: scenario.keys,
      policies: scenario.policies,
      policyDefault: scenario.policyDefault,
      audit: { anchor: scenario.anchor },
    },
    status: {
      observedGeneration: scenario.observed,
      policyDefaultIgnored: scenario.policyDefaultIgnored ?? false,
      conditions: [
        { ...condition('Ready', scenario.ready, 'the key is being made'), reason: scenario.reason },
        condition('SignersReady', 'True'),
      ],
      accounts: scenario.accounts.map((name) => ({
        name,
        address: name === 'default' ? OLD : NEW,
        publicKey: '0x04',
        ...(scenario.frozen?.includes(name) && { frozenSince: '2026-01-01T00:00:00Z' }),
        ...(name === 'new' && scenario.tested),
        ...(scenario.retired?.includes(name) ? { retired: true } : {}),
      })),
      policies: {
        hash: 'current',
        count: 2,
        doors: scenario.doors.map((hash, at) => ({ node: `node-${at}`, hash, accounts: scenario.started })),
      },
    },
  } as unknown as HsmSigner;
}

const policies = [
  { name: 'payments', accounts: ['default', 'new'] },
  { name: 'reading', accounts: ['*'] },
];
const both = {
  keys: [{ name: 'default' }, { name: 'new', succeeds: 'default' }],
  accounts: ['default', 'new'],
  policies,
};
const unnamed = { ...both, policies: [{ name: 'payments', accounts: ['default'] }, policies[1]!] };
const retiring = {
  ...both,
  keys: [
    { name: 'default', retired: true },
    { name: 'new', succeeds: 'default' },
  ],
};
const rotation: Rotation = { from: 'default', to: 'new', moved: false };
const nothing = { funds: [], open: 0, waiting: [], unreadable: [] };

const currentStep = (changes: Partial<SignerState>, more: Partial<Rotation> = {}) =>
  rotationSteps(signer(changes), { ...rotation, ...more }).find(({ state }) => state === 'now');

describe('the current step of an account rotation', () => {
  it.each<[string, Partial<SignerState>, Partial<Rotation>, object]>([
    [
      'declares the new key together with its policies',
      {},
      {},
      { id: 'declare', patch: { spec: { keys: both.keys, policies } } },
    ],
    [
      'waits for the key to be generated',
      { ...both, accounts: ['default'], ready: 'False' },
      {},
      { id: 'make', detail: 'the key is being made' },
    ],
    [
      'waits for the operator to observe the new key',
      { ...both, accounts: ['default'], observed: 2 },
      {},
      { id: 'make' },
    ],
    ['waits for the signer to become Ready with the new key', { ...both, ready: 'False' }, {}, { id: 'make' }],
    [
      'waits for the queried gateway to restart with the new key',
      both,
      { served: [OLD] },
      { id: 'make', detail: /restarted/ },
    ],
    [
      'first adds policies to a key that was declared without them',
      { ...unnamed, accounts: ['default'], ready: 'False' },
      {},
      { id: 'allow', patch: { spec: { policies } } },
    ],
    [
      'warns that a key without policies was open to all users',
      { ...unnamed, policies: unnamed.policies.slice(0, 1), policyDefault: 'Allow' as const },
      {},
      { id: 'allow', detail: /audit log/ },
    ],
    [
      'adds the new key to policies even if the old key is already retired',
      { ...unnamed, keys: retiring.keys },
      {},
      { id: 'allow' },
    ],
    [
      'waits until a gateway has signed with the new key',
      { ...both, tested: {} },
      { moved: true },
      { id: 'verify', detail: /signer session/ },
    ],
    [
      'waits for a gateway that lacks the new key',
      { ...both, started: ['default'] },
      {},
      { id: 'verify', detail: /node-0/ },
    ],
    [
      'reports a new key that cannot sign although the old key is already retired',
      {
        ...retiring,
        retired: ['default'],
        ready: 'False',
        reason: 'AccountCannotSign',
        tested: { problem: 'KEY_NOT_FOUND' },
      },
      {},
      { id: 'verify', detail: /KEY_NOT_FOUND/ },
    ],
    [
      'proceeds to the transfer if only the old key cannot sign',
      { ...both, ready: 'False', reason: 'AccountCannotSign' },
      {},
      { id: 'move' },
    ],
    [
      'moves audit anchors to the new account',
      { ...both, anchor: { account: 'default' } },
      { moved: true },
      { id: 'retire', patch: { spec: { audit: { anchor: { account: 'new' } } } } },
    ],
    [
      'waits for a gateway that still has the old key',
      { ...retiring, retired: ['default'], started: ['default', 'new'] },
      {},
      { id: 'kept', detail: /node-0/ },
    ],
    [
      'waits for gateways to load the policies',
      { ...both, policies, doors: ['current', 'old'] },
      {},
      { id: 'load', detail: /node-1/ },
    ],
    [
      'does not trust the policy status of an earlier generation',
      { ...both, policies, observed: 2 },
      {},
      { id: 'make' },
    ],
    ['asks the user to transfer the assets', { ...both, policies }, {}, { id: 'move' }],
    [
      'ignores --moved while the gateway reports remaining assets',
      { ...both, policies },
      { moved: true, holdings: { ...nothing, funds: [{ balance: '5' }, { token: '0xaa', balance: '7' }], open: 2 } },
      { id: 'move', detail: new RegExp(`^${OLD} .* 5 wei, 7 .*0xaa, 2 pending`) },
    ],
    [
      'requires --moved even with an empty balance, because the account may own contracts',
      { ...both, policies },
      { holdings: nothing },
      { id: 'move' },
    ],
    [
      'retires the old key after the transfer',
      { ...both, policies },
      { moved: true, holdings: nothing },
      { id: 'retire', patch: { spec: { keys: retiring.keys } } },
    ],
    ['waits for the operator to retire the old key', retiring, {}, { id: 'kept', detail: /not retired/ }],
  ])('%s', (_, scenario, more, expected) => {
    const step = currentStep(scenario, more);
    const { detail, ...rest } = expected as { detail?: string | RegExp };
    expect(step).toMatchObject(rest);
    if (detail !== undefined) expect(step?.detail).toMatch(detail);
  });
});

it('completes when the old key is retired and no longer signs', () => {
  const steps = rotationSteps(signer({ ...retiring, retired: ['default'] }), rotation);
  expect(isComplete(steps)).toBe(true);
  expect(steps.at(-1)?.detail).toContain(OLD);
  expect(isComplete(rotationSteps(signer(retiring), rotation))).toBe(false);
});

it('retiring leaves the policies unchanged', () => {
  expect(currentStep(both, { moved: true })?.patch).toEqual({ spec: { keys: retiring.keys } });
});

it('does not add policies to an account that has its own', () => {
  const own = { name: 'treasurers', accounts: ['new'] };
  expect(() => currentStep({ ...unnamed, policies: [...unnamed.policies, own] })).toThrow(/treasurers.*payments/);
  const steps = rotationSteps(signer({ ...both, policies: [...policies, own] }), rotation);
  expect(steps.find(({ id }) => id === 'allow')).toMatchObject({
    state: 'done',
    detail: expect.stringContaining(own.name),
  });
});

it('an account without policies needs none', () => {
  expect(currentStep({ ...both, policies: [] })).toMatchObject({ id: 'move' });
  expect(currentStep({ ...both, policies: [] }, { moved: true })?.patch).toEqual({ spec: { keys: retiring.keys } });
});

it('refuses identical names, an unknown old key and a retired new key', () => {
  expect(() => rotationSteps(signer(), { ...rotation, to: 'default' })).toThrow(/different names/);
  expect(() => rotationSteps(signer(), { ...rotation, from: 'treasury' })).toThrow(/spec\.keys .*default/);
  expect(() => rotationSteps(signer(retiring), { ...rotation, from: 'new', to: 'default' })).toThrow(/retired/);
});

describe('imported keys', () => {
  const imported = { address: OLD };

  it('retiring an imported key keeps its imported field, and the last step warns about copies', () => {
    const keys = [
      { name: 'default', imported },
      { name: 'new', succeeds: 'default' },
    ];
    const retired = [
      { name: 'default', imported, retired: true },
      { name: 'new', succeeds: 'default' },
    ];
    expect(currentStep({ ...both, keys, policies }, { moved: true })?.patch?.spec.keys).toEqual(retired);
    const steps = rotationSteps(signer({ ...retiring, keys: retired, retired: ['default'] }), rotation);
    expect(steps.at(-1)).toMatchObject({ state: 'done', detail: expect.stringContaining('copies') });
  });

  it('does not describe an imported new key as generated in the HSM', () => {
    const keys = [{ name: 'default' }, { name: 'new', succeeds: 'default', imported: { address: NEW } }];
    expect(currentStep({ keys, policies })).toMatchObject({ id: 'make', title: expect.stringContaining('imported') });
  });
});

describe('succession', () => {
  const unlinked = { ...retiring, keys: [{ name: 'new' }, { name: 'default', retired: true }] };

  it('declares the successor of a completed rotation that lacks one', () => {
    expect(currentStep(unlinked)?.patch).toEqual({ spec: { keys: retiring.keys } });
  });

  it('does not let the freeze of a retired key stop an account in use', () => {
    const step = currentStep({ ...unlinked, frozen: ['default'] });
    expect([step?.id, step?.patch]).toEqual(['declare', undefined]);
  });

  it.each([
    ['a fork', 'default', 'third', /Rotate new/],
    ['a cycle', 'new', 'default', /predecessor/],
    ['a second predecessor', 'other', 'new', /succeeds default/],
  ])('refuses %s', (_, from, to, message) => {
    expect(() => currentStep({ keys: [...both.keys, { name: 'other' }] }, { from, to })).toThrow(message);
  });
});

describe('moving tokens', () => {
  const token = `0x${'aa'.repeat(20)}`;
  const under = (rules: Partial<Policy>, state = both) => ({ ...state, policies: [{ ...policies[0], ...rules }] });
  const ruled = under({ tokens: [{ address: token }] });
  const funded = { ...nothing, funds: [{ token, balance: '900' }] };

  it.each<[string, Partial<SignerState>, Partial<Rotation>]>([
    ['no gateway was asked', ruled, {}],
    ['a token among the receivers was not checked', under({ receivers: [token], selectors: ['0xa9059cbb'] }), {}],
    ['a balance is unreadable', ruled, { holdings: { ...nothing, unreadable: [token] } }],
    ['the move waits for approval', ruled, { holdings: { ...nothing, waiting: [{ id: '1', recipient: NEW }] } }],
    ['a retired key has tokens', retiring, { holdings: funded }],
  ])('does not accept --moved if %s', (_, state, more) => {
    expect(currentStep(state, { moved: true, ...more })?.id).toBe('move');
  });

  it('adds no policy to an account that every user may use', () => {
    expect(currentStep({ ...both, policies: [] }, { mover: 'adele' })?.patch).toBeUndefined();
  });

  it.each([
    [undefined, false, ['other', 'rotate-default-coin']],
    ['Allow', true, ['other', 'rotate-default-coin']],
    ['Allow', false, undefined],
  ] as const)('lets the mover empty an unnamed account with policyDefault %s, ignored: %s', (value, ignored, names) => {
    const policies = [{ name: 'other', accounts: ['treasury'] }];
    const state = { ...both, policies, policyDefault: value, policyDefaultIgnored: ignored };
    const { patch } = currentStep(state, { mover: 'adele' })!;
    expect(patch?.spec.policies?.map(({ name }) => name)).toEqual(names);
  });

  it('splits more tokens than a policy can hold', () => {
    const erc20 = Array.from({ length: 16 }, (_, at) => `0x${String(at).padStart(40, '0')}`);
    const added = currentStep(ruled, { mover: 'adele', erc20 })?.patch?.spec.policies?.slice(1);
    expect(added?.map(({ tokens }) => tokens?.length)).toEqual([undefined, 16, 1]);
  });

  it("keeps a private token's parties", () => {
    const party = `${'A'.repeat(43)}=`;
    const state = under({ privateTransactions: true, tokens: [{ address: token, privateFor: [party] }] });
    const more = { mover: 'adele', holdings: { ...nothing, funds: [{ token, balance: '900', private: true }] } };
    const added = currentStep(state, more)!.patch!.spec.policies!;
    expect(added.at(-1)).toMatchObject({
      privateTransactions: true,
      tokens: [{ recipients: [NEW], privateFor: [party] }],
    });
    expect(currentStep({ ...state, policies: added }, more)?.detail).toContain(`--private-for ${party}`);
  });
});
