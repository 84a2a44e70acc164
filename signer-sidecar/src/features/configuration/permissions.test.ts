/** The policy engine is the oracle: whatever it newly allows must be reported as a gain. */
import { policy, SIGNING_METHODS } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies, selectorOf } from '@quorum-operator/common/policies/compile.ts';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { tokenCallData } from '../../adapters/geth/erc20.ts';
import type { Intent } from '../../base/intent.ts';
import { checkPolicies } from '../policies/check.ts';
import { ANY, findGains, type Version } from './permissions.ts';

const [ONE, TWO, UNLISTED] = ['11', '22', '33'].map((byte) => `0x${byte.repeat(20)}`) as [string, string, string];
const ACCOUNTS = [
  { name: 'a', address: `0x${'aa'.repeat(20)}` },
  { name: 'b', address: `0x${'bb'.repeat(20)}` },
];
const ROLES = ['payer', 'ops'];
const TRANSFER = 'transfer(address,uint256)';

const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 });
const some = (...values: string[]) => fc.subarray(values, { minLength: 1 });
const limit = maybe(fc.constantFrom('10', '100'));
const approval = maybe(
  fc.record({ above: fc.constantFrom('0', '10'), count: fc.constantFrom(1, 2), roles: fc.constant(['approver']) }),
);
const limits = { recipients: maybe(some(ONE, TWO)), maxPerTransaction: limit, maxPerDay: limit, approval };
const fields = {
  accounts: some('a', 'b'),
  roles: maybe(some(...ROLES)),
  methods: some('eth_signTransaction', 'eth_signTypedData_v4', 'personal_sign').map((more) => [
    'eth_sendTransaction',
    ...more.slice(1),
  ]),
  receivers: maybe(some(ONE, TWO)),
  selectors: maybe(some('0x', TRANSFER, 'pause()')),
  tokens: maybe(
    fc.tuple(
      fc.record({
        address: fc.constantFrom(ONE, TWO),
        ...limits,
        spenders: maybe(some(ONE, TWO)),
        mint: maybe(fc.record(limits)),
      }),
    ),
  ),
  contractCreation: fc.boolean(),
  privateTransactions: fc.boolean(),
  maxValuePerTransaction: limit,
  valueApproval: approval,
  callApproval: maybe(fc.record({ count: fc.constantFrom(1, 2), roles: fc.constant(['approver']) })),
  hours: maybe(
    fc.constantFrom(
      [{ from: '08:00', to: '12:00' }],
      [{ from: '08:00', to: '18:00' }],
      [{ from: '22:00', to: '10:00' }],
    ),
  ),
};
type Fields = {
  [Name in keyof typeof fields]: (typeof fields)[Name] extends fc.Arbitrary<infer Value> ? Value : never;
};

function versionOf(list: readonly Fields[]): Version {
  const policies = list.map((each, n) =>
    policy.parse({
      ...each,
      name: `p${n}`,
      everyone: each.roles ? undefined : true,
      ...(each.tokens && { valueApproval: undefined, callApproval: undefined }),
    }),
  );
  return { snapshot: compilePolicies(policies), accounts: ACCOUNTS };
}

const intents: Intent[] = SIGNING_METHODS.flatMap((method): Intent[] => {
  if (method.endsWith('_sign')) return [{ kind: 'message', method }];
  if (!method.endsWith('Transaction'))
    return [ONE, TWO, UNLISTED].map((verifyingContract) => ({
      kind: 'typed-data',
      method,
      primaryType: 'Permit',
      verifyingContract,
    }));
  const calls = [5n, 50n, 500n].flatMap((amount) => [
    ...[ONE, TWO].flatMap((recipient) =>
      [undefined, 'mint' as const].map((operation) => ({
        value: 0n,
        data: tokenCallData({ operation, recipient, amount }),
      })),
    ),
    {
      value: 0n,
      data: tokenCallData({ recipient: ONE, amount }).replace(/^.{10}/, selectorOf('approve(address,uint256)')),
    },
    { value: amount, data: '0x' },
    { value: amount, data: selectorOf('pause()') },
  ]);
  return [ONE, TWO, UNLISTED, undefined].flatMap((to) =>
    [...calls, { value: 0n, data: selectorOf('pause()') }].flatMap((call) =>
      [false, true].map((isPrivate): Intent => ({ kind: 'transaction', method, to, ...call, private: isPrivate })),
    ),
  );
});

/** Infinite if the request is refused. */
function approvalsNeeded(
  { snapshot }: Version,
  roles: string[],
  account: (typeof ACCOUNTS)[number],
  intent: Intent,
  at: Date,
): number {
  const verdict = checkPolicies(snapshot, { identity: { issuer: 'sso', subject: 'eve', roles } }, account, intent, at);
  return Math.min(...(verdict.kind === 'allowed' ? verdict.permits : []).map(({ approval }) => approval?.count ?? 0));
}

test('reports every request that an edit allows newly, or with fewer approvals', () => {
  const edit = fc
    .record(fields, { requiredKeys: [] })
    .map((changed) => Object.fromEntries(Object.entries(changed).slice(0, 2)));
  const single = fc.oneof(...Object.entries(fields).map(([name, value]) => value.map((each) => ({ [name]: each }))));
  let gained = 0;
  const property = fc.property(
    fc.array(fc.record(fields), { minLength: 1, maxLength: 2 }),
    fc.oneof(single, edit),
    fc.subarray(ROLES, { maxLength: 1 }),
    fc.constantFrom(...ACCOUNTS),
    fc.constantFrom(9, 15, 23),
    (list, changed, roles, account, hour) => {
      const [before, after] = [list, list.with(0, { ...list[0]!, ...changed })].map(versionOf) as [Version, Version];
      const gains = findGains(before, after)
        .filter(
          ({ accounts, principals }) =>
            accounts.includes(account.name) && principals.some(({ role }) => !role || roles.includes(role)),
        )
        .flatMap((found) => found.gains);
      const at = new Date(Date.UTC(2027, 0, 4, hour));
      for (const intent of intents) {
        if (approvalsNeeded(after, roles, account, intent, at) >= approvalsNeeded(before, roles, account, intent, at))
          continue;
        gained += 1;
        const target =
          intent.kind === 'transaction'
            ? intent.to
            : intent.kind === 'typed-data'
              ? intent.verifyingContract
              : undefined;
        expect(
          gains.some(({ contract }) => contract === target || contract === ANY),
          JSON.stringify(intent, (_, value) => (typeof value === 'bigint' ? String(value) : value)),
        ).toBe(true);
      }
    },
  );
  fc.assert(property, {
    seed: Number(process.env.QUORUM_SEED ?? 4711),
    numRuns: Number(process.env.QUORUM_RUNS ?? 600),
  });
  expect(gained).toBeGreaterThan(0);
});

test('reports nothing for the same policies', () => {
  fc.assert(
    fc.property(
      fc.array(fc.record(fields), { maxLength: 3 }),
      (list) => findGains(versionOf(list), versionOf(list)).length === 0,
    ),
    { seed: 4711 },
  );
});
