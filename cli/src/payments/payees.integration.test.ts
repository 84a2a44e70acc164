import { randomUUID } from 'node:crypto';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { PAYEES_FILE, policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type Name, PAYEE, quorum, startTreasury, type Treasury } from '../../test/payments/treasury.ts';

const stack = new AsyncDisposableStack();
const NAME = 'Müller, Söhne';
const SHOWN = `${PAYEE} (${NAME})`;
const [GLOBEX, OTHER] = [`0x${'55'.repeat(20)}`, `0x${'66'.repeat(20)}`];
const [SMALL, LARGE] = [100_000, 900_000];
let treasury: Treasury;

const as = (user: Name, ...args: string[]) => quorum(...args, ...treasury.route(user));
const text = async (user: Name, ...args: string[]) => (await as(user, ...args)).stdout;
const json = async (user: Name, ...args: string[]) => JSON.parse(await text(user, ...args, '-o', 'json'));
const session = (user: Name) => ['--session-file', treasury.pki.file(`${user}.session`)];
const pay = (amount: number, to: string) => [
  'pay',
  `${amount}`,
  to,
  '--units=base',
  '--token',
  treasury.token,
  ...session('paula'),
];
const dryRun = (to: string) => json('paula', ...pay(SMALL, to), '--dry-run');
const approve = (id: string, ...flags: string[]) =>
  as('anna', 'approvals', 'approve', id, '--yes', ...flags, ...session('anna'));

async function declare(addresses: Record<string, string>, recipients?: string[]): Promise<void> {
  const payees = Object.entries({ ...addresses, Globex: GLOBEX }).map(([name, address]) => ({ name, address }));
  const tokens = [{ address: treasury.token, recipients, approval: { above: `${SMALL}`, roles: ['approver'] } }];
  const policies = [policy.parse({ name: 'payments', roles: ['payer'], tokens })];
  treasury.file(PAYEES_FILE, JSON.stringify(payees));
  treasury.file('policies.json', policiesDocument(policies, { payees }));
  await until(async () => (await dryRun(PAYEE)).policyVersion === policiesHash(policies, { payees }));
}

beforeAll(async () => {
  treasury = await startTreasury(stack, { statements: true });
});
beforeEach(() => declare({ [NAME]: PAYEE }));
afterAll(() => stack.disposeAsync());

test('pays a name, and shows it with the address from the dry run to the statement', async () => {
  const statement = ['statement', '--token', treasury.token];
  // Blocks before the token is followed get no events.
  await as('adele', ...statement);
  expect(await text('paula', 'payees', '-o', 'csv')).toBe(`address,name\n${PAYEE},"${NAME}"\n${GLOBEX},Globex\n`);
  expect(await text('paula', ...pay(LARGE, NAME), '--dry-run')).toContain(SHOWN);
  const { id, ...requested } = await json('paula', ...pay(LARGE, ' MU\u0308LLER,  söhne'));
  expect(requested).toMatchObject({ receiver: PAYEE, recipientName: NAME, warnings: [] });
  expect(await text('anna', 'approvals')).toContain(SHOWN);
  const { stdout, stderr } = await approve(id);
  for (const output of [stdout, stderr, await text('paula', 'payments', '--recipient', NAME)])
    expect(output).toContain(SHOWN);
  expect(await treasury.paid()).toBe(LARGE);
  expect(await json('paula', 'payments', '--recipient', 'globex')).toEqual({ payments: [] });
  expect(await text('paula', 'payments', '-o', 'csv')).toMatch(/,replaced_by,recipient_name.*\n.*,"Müller, Söhne"/);

  await until(async () => (await json('adele', ...statement)).complete);
  expect(await text('adele', ...statement)).toMatch(new RegExp(`${PAYEE}\n +${NAME}\n`));
  expect(await text('adele', ...statement, '-o', 'csv')).toContain(`,"${NAME}",`);
  const events = (await text('adele', 'events')).split('\n');
  for (const type of ['approval.requested', 'payment.signed', 'funds.debited'])
    expect(events.find((line) => line.includes(type))).toContain(SHOWN);
});

test('warns of another address, and refuses it only if a policy lists recipients', async () => {
  expect(await dryRun(OTHER)).toMatchObject({ verdict: 'allowed', warnings: [{ reason: 'unknown_payee' }] });
  await declare({ [NAME]: PAYEE }, [NAME]);
  expect(await dryRun(PAYEE)).toMatchObject({ verdict: 'allowed', recipientName: NAME, warnings: [] });
  expect(await dryRun('Globex')).toMatchObject({ verdict: 'refused', rule: 'recipients' });
});

test.each([
  ['Muller, Sohne', /or the name of a declared payee$/],
  [PAYEE.slice(0, -1), /0x and 40 hex digits$/],
  [PAYEE.slice(2), /0x and 40 hex digits$/],
  [`0x${'aB'.repeat(20)}`, /checksum$/],
])('refuses the recipient %s', async (to, title) => {
  expect(await dryRun(to)).toMatchObject({
    reason: 'invalid_params',
    field: 'receiver',
    title: expect.stringMatching(title),
  });
});

test.each([
  ['a payment', SMALL],
  ['an approval request', LARGE],
])('%s and its retries keep the address after the payee is changed and removed', async (_, amount) => {
  const before = await treasury.paid();
  const key = ['--idempotency-key', randomUUID()];
  const send = (to = NAME, sum = amount) => json('paula', ...pay(sum, to), ...key);
  const { id } = await send();
  for (const payees of [{ [NAME]: OTHER }, {}] as Record<string, string>[]) {
    await declare(payees);
    const repeated = await send();
    expect(repeated).toMatchObject({ id, receiver: PAYEE });
    // A payment keeps its payee, and a waiting request says whose address it was.
    expect([repeated.recipientName, repeated.formerPayee?.name, repeated.warnings[0]?.reason]).toEqual(
      amount === LARGE ? [undefined, NAME, 'former_address'] : [NAME, undefined, undefined],
    );
    expect((await send('Globex')).reason).toBe('idempotency_conflict');
    expect((await send(NAME, amount - 1)).reason).toBe('idempotency_conflict');
    expect((await dryRun(NAME)).receiver).toBe(payees[NAME]);
  }
  if (amount === LARGE)
    expect((await approve(id, '--accept', 'former_address')).stdout).toContain(`Former address of ${NAME}`);
  expect((await treasury.paid()) - before).toBe(amount);
});

test('a payment file takes names, and its request keeps their addresses', async () => {
  const unknown = `0x${'99'.repeat(20)}`;
  const file = treasury.file('invoices.csv', `recipient;amount;reference\n${NAME};0,90;file-1\n${unknown};0,10;file-2`);
  const before = await treasury.paid();
  const requested = await json('paula', 'pay', '--file', file, '--yes', '--token', treasury.token, ...session('paula'));
  expect(requested).toMatchObject({
    rows: [{ recipient: PAYEE, recipientName: NAME }, { recipient: unknown }],
    warnings: [{ line: 3, reason: 'unknown_payee' }],
  });

  await declare({ [NAME]: unknown });

  expect((await approve(requested.approval.id)).stderr).toContain('--accept former_address --accept payee_changed');
  expect((await approve(requested.approval.id, '--accept', 'former_address', '--accept', 'payee_changed')).code).toBe(
    0,
  );
  expect(await treasury.paid()).toBe(before + LARGE);
});
