import { readFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { PAYEES_FILE, policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { post } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { getAddress, id } from 'ethers';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Name, PAYEE, quorum, startTreasury, type Treasury } from '../../test/payments/treasury.ts';
import { GatewayClient, GatewayError } from '../gateway/client.ts';

const stack = new AsyncDisposableStack();
let treasury: Treasury;

const addressOf = (name: string): string => getAddress(id(name).slice(0, 42));
const as = (user: Name, ...args: string[]) => quorum(...args, ...treasury.route(user));
const signed = (user: Name, ...args: string[]) =>
  as(user, ...args, '--session-file', treasury.pki.file(`${user}.session`));
const json = async (...args: string[]) => JSON.parse((await signed('paula', ...args, '-o', 'json')).stdout);
const pay = (...args: string[]) =>
  signed('paula', 'pay', ...args, '--token', treasury.token, '--units', args[0] === '--file' ? 'token' : 'base');
const waiting = async () =>
  (await json('payees', 'proposals')).proposals.filter(({ state }: { state: string }) => state === 'pending');
const confirm = (change: string) => signed('adele', 'signer', 'confirm', change, '--yes');
const sheet = (...rows: string[]): string => treasury.file('payees.csv', ['name,address,action', ...rows].join('\n'));

async function add(name: string, address = addressOf(name)): Promise<void> {
  const { proposal } = await json('payees', 'propose', name, address, '--yes');
  expect((await confirm(proposal.id)).code).toBe(0);
}

/** Declares the payee Globex with `others`, and waits until the gateway has loaded them. */
async function declare({ selfService = true, onlyPayees = false, others = [] as object[] } = {}): Promise<void> {
  const name = `payments-${id(JSON.stringify([selfService, onlyPayees, others])).slice(2, 10)}`;
  const tokens = [{ address: treasury.token, confirmedPayees: onlyPayees || undefined }];
  const settings = { selfServicePayees: selfService || undefined };
  treasury.file(PAYEES_FILE, JSON.stringify([{ name: 'Globex', address: PAYEE }, ...others]));
  treasury.file(
    'policies.json',
    policiesDocument([policy.parse({ name, roles: ['payer'], users: [{ subject: 'adele' }], tokens })], settings),
  );
  await expect.poll(async () => (await pay('1', 'Globex', '--dry-run')).stdout, { timeout: 20_000 }).toContain(name);
}

/** Answers the next question at a terminal, after `meanwhile` has run. */
function answer(text: string, meanwhile?: () => Promise<unknown>): void {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  terminal.once('resume', () => void Promise.resolve(meanwhile?.()).then(() => terminal.end(`${text}\n`)));
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as never);
  onTestFinished(() => spy.mockRestore());
}

beforeAll(async () => {
  treasury = await startTreasury(stack);
});
afterAll(() => stack.disposeAsync());

test('without the opt-in, lists as before, refuses a proposal, and names no command for it', async () => {
  await declare({ selfService: false });
  expect((await as('paula', 'payees')).stdout).toMatch(new RegExp(`^ADDRESS +NAME\n${PAYEE}  Globex\n$`));
  expect(await json('payees')).toEqual({ payees: [{ name: 'Globex', address: PAYEE }] });
  expect((await json('payees', 'propose', 'Acme', addressOf('Acme'))).reason).toBe('self_service_off');
  expect((await pay('1', addressOf('Acme'), '--dry-run')).stderr).not.toContain('payees propose');
});

test('a proposed payee can be paid by name once an administrator has confirmed it', async () => {
  await declare();
  const args = ['payees', 'propose', 'Acme GmbH', addressOf('Acme')];
  expect((await as('paula', ...args, '--dry-run')).stdout).toMatch(`New payee        ${addressOf('Acme')}  Acme GmbH`);
  expect(await waiting()).toEqual([]);

  const { proposal } = await json(...args);
  expect((await signed('paula', ...args)).stdout).toContain(`signer confirm ${proposal.id}`);
  expect((await pay('1', 'Acme GmbH')).code).toBe(1);
  expect((await as('adele', 'signer', 'changes')).stdout).toMatch(new RegExp(`${proposal.id}.*Acme GmbH`, 's'));
  await confirm(proposal.id);

  expect((await pay('1', 'Acme GmbH')).code).toBe(0);
  expect((await as('paula', 'payees')).stdout).toMatch(/Acme GmbH +organization\n/);
});

test('asks before it changes the address of a name that exists', async () => {
  await add('Initech');
  const args = ['payees', 'propose', 'initech', addressOf('moved')];
  const unasked = await signed('paula', ...args);
  expect(unasked.stderr).toContain(`CHANGED ADDRESS  from ${addressOf('Initech')} to ${addressOf('moved')}`);
  expect(unasked).toMatchObject({ code: 1, stderr: expect.stringContaining('add --yes') });
  expect(await json(...args, '--yes', '--fail-on-warning')).toMatchObject({ state: 'refused', reason: 'warning' });
  answer('n');
  expect((await signed('paula', ...args)).code).toBe(1);
  expect(await waiting()).toEqual([]);
});

test('does not ask an administrator to confirm their own proposal', async () => {
  const { stdout } = await signed('adele', 'payees', 'propose', 'Own', addressOf('Own'), '-o', 'json');
  const { proposal } = JSON.parse(stdout);
  expect((await as('adele', 'signer', 'confirm', proposal.id)).stderr).toContain('cannot confirm your own proposal');
  expect((await as('adele', 'payees', 'withdraw', proposal.id)).code).toBe(0);
});

test('withdraws a removal, and lists a rejected one with its reason', async () => {
  await add('Hooli');
  const first = (await json('payees', 'remove', 'Hooli')).proposal;
  expect(first.edits).toEqual([{ name: 'Hooli', formerAddress: addressOf('Hooli') }]);
  expect((await as('paula', 'payees', 'withdraw', first.id)).stdout).toContain('is withdrawn');
  const second = (await json('payees', 'remove', 'Hooli')).proposal;
  await signed('adele', 'signer', 'reject', second.id, '--reason', 'Invoices are open');
  expect((await as('paula', 'payees', 'proposals')).stdout).toMatch(
    new RegExp(`^Proposal ${second.id} is rejected.*Removal.*Rejected by adele.*"Invoices are open"`, 's'),
  );
});

test("lists a file's errors by line, and accepts its own export again", async () => {
  const rows = [`"=Müller, Söhne; +Co",${addressOf('formula')},`, 'Hooli,,remove'];
  const refused = await signed('paula', 'payees', 'propose', '--file', sheet(...rows, 'Short,0x12,'), '--yes');
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('line 4, column address') });
  expect((await signed('paula', 'payees', 'propose', '--file', sheet(...rows))).stderr).toContain('add --yes');
  await confirm((await json('payees', 'propose', '--file', sheet(...rows), '--yes')).proposal.id);

  const { stdout } = await as('paula', 'payees', '-o', 'csv');
  expect(stdout).toMatch(/^address,name\n.*"'=Müller, Söhne;' \+Co"/s);
  expect(await json('payees', 'propose', '--file', treasury.file('export.csv', stdout))).toEqual({
    edits: [],
    warnings: [],
    unchanged: (await json('payees')).payees.length,
  });
});

test('proposes only the edits that it showed, although another row of the file has become an edit', async () => {
  await add('Umbrella');
  const { proposal: move } = await json('payees', 'propose', 'Umbrella', addressOf('Umbrella 2'), '--yes');
  // Not the plugin, whose output this process can capture only for one command at a time.
  const read = (name: string): string => readFileSync(treasury.pki.file(name), 'utf8');
  const headers = { 'quorum-session': read('adele.session') };
  const request = { path: `/v1/changes/${move.id}/confirm`, token: read('adele.jwt'), headers };
  answer('y', () => post(treasury.port, treasury.pki, {}, request));
  const file = sheet(`Umbrella,${addressOf('Umbrella')},`, `Stark,${addressOf('Stark')},`);
  await signed('paula', 'payees', 'propose', '--file', file);
  expect(await waiting()).toMatchObject([{ count: 1, edits: [{ name: 'Stark' }] }]);
});

test.each([false, true])('pay names the command for an unknown address (only payees: %s)', async (onlyPayees) => {
  await declare({ onlyPayees });
  const address = addressOf('unknown');
  for (const flags of [[], ['--dry-run'], ['--fail-on-warning']])
    expect((await pay('100', address, ...flags)).stderr).toContain(`kubectl quorum payees propose NAME ${address}`);
  const file = treasury.file('invoices.csv', `recipient,amount,reference\n${address},1,invoice-1`);
  expect((await pay('--file', file, '--dry-run')).stderr).toContain('kubectl quorum payees propose --file');
  expect((await pay('100', 'Globex')).stderr).not.toContain('payees propose');
});

test('shows a conflict with spec.payees beside the list', async () => {
  await add('Wayne');
  const spec = { name: 'Wayne', address: addressOf('other Wayne') };
  await declare({ others: [spec] });
  const { stdout, stderr } = await as('paula', 'payees', '-o', 'csv');
  expect(stdout).not.toContain('Wayne');
  expect(stderr).toMatch(new RegExp(`${addressOf('Wayne')}.*${spec.address}`, 'i'));
  expect((await json('payees')).conflicts).toMatchObject([{ spec: { name: 'Wayne' } }]);
});

test.each([
  [['propose', 'Acme'], 'Usage'],
  [['propose', 'Acme', 'GmbH', PAYEE], 'too many arguments'],
  [['remove', 'Acme', 'GmbH'], 'quotation marks'],
  [['remove', '--file', 'payees.csv'], '--file does not fit'],
  [['withdraw', crypto.randomUUID(), '--dry-run'], '--dry-run does not fit'],
  [['withdraw', '../x'], 'payees proposals'],
  [['proposals', '-o', 'csv'], 'only for payees list'],
])('refuses payees %j', async (args, message) => {
  expect(await as('paula', 'payees', ...args)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});

test('explains a gateway without the route for proposals', async () => {
  const spy = vi.spyOn(GatewayClient.prototype, 'call').mockRejectedValue(new GatewayError(404, { reason: 'http' }));
  onTestFinished(() => spy.mockRestore());
  for (const args of [['proposals'], ['remove', 'Acme'], ['withdraw', crypto.randomUUID()]])
    expect((await as('paula', 'payees', ...args)).stderr).toContain('does not serve proposals of payees');
});
