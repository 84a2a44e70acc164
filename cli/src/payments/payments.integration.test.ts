import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { post } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { answerAtTerminal } from '../../test/payments/terminal.ts';
import { faultyLink, type Name, PAYEE, quorum, startTreasury, type Treasury } from '../../test/payments/treasury.ts';
import { type Output, PLUGIN } from '../../test/plugin.ts';

const stack = new AsyncDisposableStack();
let treasury: Treasury;

beforeAll(async () => {
  treasury = await startTreasury(stack);
});
afterAll(() => stack.disposeAsync());

const as = (user: Name, ...args: string[]) => quorum(...args, ...treasury.route(user));
const session = (user: Name) => ['--session-file', treasury.pki.file(`${user}.session`)];
const password = () => ['--password-file', treasury.file('password', 'correct horse battery staple\n')];
const payment = (amount: string, units = 'base') => ['pay', amount, PAYEE, '--token', treasury.token, '--units', units];
const pay = (user: Name, amount: string, ...args: string[]) => as(user, ...payment(amount), ...session(user), ...args);
const approve = (user: Name, id: string, ...args: string[]) =>
  as(user, 'approvals', 'approve', id, ...session(user), ...args);
const JSON_OUTPUT = ['-o', 'json'];

function json({ code, stdout, stderr }: Output) {
  expect(stdout, stderr).not.toBe('');
  return { exit: code, ...JSON.parse(stdout) };
}

const request = async (...args: string[]): Promise<string> =>
  json(await pay('paula', '600', '--idempotency-key', randomUUID(), ...JSON_OUTPUT, ...args)).id;
const nonce = async () => Number(await treasury.chain.rpc('eth_getTransactionCount', [treasury.account, 'pending']));

describe('pay', () => {
  test('pays in token units with a password, and refuses the same reference from another user', async () => {
    const flags = ['--reference', 'invoice-4711', ...JSON_OUTPUT];
    const paid = await as('paula', ...payment('0.000125', 'token'), ...password(), ...flags);
    expect(json(paid)).toMatchObject({ exit: 0, state: 'mined', received: '125', reference: 'invoice-4711' });
    expect(paid.stderr).toContain(json(paid).idempotencyKey);
    expect(json(await pay('peter', '125', ...flags))).toMatchObject({
      exit: 1,
      state: 'refused',
      reason: 'reference_conflict',
    });
    expect(await treasury.paid()).toBe(125);
  });

  test.each([
    ['500', 0, { verdict: 'allowed' }],
    ['501', 3, { verdict: 'needs_approval' }],
    ['1001', 1, { verdict: 'refused', rule: 'maxPerTransaction' }],
  ])('signs nothing in a dry run of %s, needs no password, and exits with %i', async (amount, exit, expected) => {
    const before = await nonce();
    expect(json(await as('paula', ...payment(amount), '--dry-run', ...JSON_OUTPUT))).toMatchObject({
      exit,
      ...expected,
    });
    expect(await nonce()).toBe(before);
  });

  test('shows what is left of each limit in a dry run', async () => {
    expect((await as('paula', ...payment('1'), '--dry-run')).stdout).toMatch(
      /payments +maxPerDay +0.10 tokens +0.099875 tokens\n/,
    );
  });

  test('exits with 4 before the payment is mined, and with 0 when it is repeated with the printed key', async () => {
    const before = await treasury.paid();
    const sent = await pay('paula', '7', '--wait', '0');
    expect(sent.code).toBe(4);
    const [key = ''] = /--idempotency-key=\S+/.exec(sent.stdout) ?? [];
    expect((await pay('paula', '7', key)).code).toBe(0);
    expect(json(await pay('paula', '8', key, ...JSON_OUTPUT))).toMatchObject({
      exit: 1,
      reason: 'idempotency_conflict',
    });
    expect(await treasury.paid()).toBe(before + 7);
  });

  test('pays once when the response is lost', async () => {
    const [before, first] = [await treasury.paid(), await nonce()];
    let lost = 0;
    const link = await faultyLink(
      treasury.port,
      async ({ connection }) => connection === 1 && (await nonce()) > first && ++lost > 0,
    );
    const { code } = await quorum(...payment('11'), ...session('paula'), ...treasury.route('paula', link));
    expect([code, lost, await treasury.paid(), await nonce()]).toEqual([0, 1, before + 11, first + 1]);
  });

  test('exits with 5 when the gateway stays unreachable after a lost response', async () => {
    const [before, first] = [await treasury.paid(), await nonce()];
    const link = await faultyLink(treasury.port, async () => (await nonce()) > first);
    const lost = json(
      await quorum(...payment('13'), ...session('paula'), ...JSON_OUTPUT, ...treasury.route('paula', link)),
    );
    expect(lost).toMatchObject({ exit: 5, state: 'unknown' });
    expect((await pay('paula', '13', '--idempotency-key', lost.idempotencyKey)).code).toBe(0);
    expect(await treasury.paid()).toBe(before + 13);
  });

  test.each([
    [['--private'], 'private_not_available'],
    [['--private-for', Buffer.alloc(32, 1).toString('base64'), '--privacy-flag', '1'], 'private_not_available'],
    [['--privacy-flag', '1'], undefined],
    [['--private-from', Buffer.alloc(32, 1).toString('base64')], undefined],
    [['--reference', ''], 'invalid_params'],
    [['--token', 'native'], undefined],
    [['--units', 'token'], undefined],
    [['--idempotency-key', ''], undefined],
  ])('sends no public payment with %j', async (flags, reason) => {
    const before = await nonce();
    const { code, stdout } = await pay('paula', '1', ...flags, ...JSON_OUTPUT);
    expect([code, JSON.parse(stdout || '{}').reason, await nonce()]).toEqual([1, reason, before]);
  });
});

describe('approvals', () => {
  test('shows the payment to each approver, and pays after the last approval', async () => {
    const before = await treasury.paid();
    const flags = ['--reference', 'large', '--idempotency-key', 'large', ...JSON_OUTPUT];
    const { id, exit } = json(await pay('paula', '600', ...flags));
    expect([exit, json(await pay('paula', '600', ...flags)).id]).toEqual([3, id]);
    expect((await as('anna', 'approvals')).stdout).toMatch(new RegExp(`${id} +pending +0 of 2 +paula +0.0006 tokens `));

    const unconfirmed = await approve('anna', id);
    expect([unconfirmed.code, unconfirmed.stderr]).toEqual([1, expect.stringContaining('--yes')]);
    expect(json(await as('anna', 'approvals', 'show', id, ...JSON_OUTPUT)).approvers).toEqual([]);
    expect(json(await approve('paula', id, '--yes', ...JSON_OUTPUT))).toMatchObject({ exit: 1, reason: 'own_request' });

    const first = await approve('anna', id, '--yes');
    expect([first.code, await treasury.paid()]).toEqual([3, before]);
    for (const shown of ['paula', '600', PAYEE, treasury.token, treasury.account, 'large'])
      expect(first.stderr).toContain(shown);
    const last = json(await approve('peter', id, '--yes', ...JSON_OUTPUT));
    expect(last).toMatchObject({ exit: 0, state: 'mined' });

    expect(json(await approve('peter', id, '--yes', ...JSON_OUTPUT))).toMatchObject({ exit: 0, hash: last.hash });
    expect(json(await pay('paula', '600', ...flags))).toMatchObject({ exit: 0, hash: last.hash });
    expect(await treasury.paid()).toBe(before + 600);
  });

  test.each([
    [['y'], 1],
    [[''], 0],
    [[], 0],
  ])('records the answer %j at a terminal as %i approvals', async (answers, count) => {
    const id = await request();
    answerAtTerminal(...answers);
    await approve('anna', id);
    expect(json(await as('anna', 'approvals', 'show', id, ...JSON_OUTPUT)).approvers).toHaveLength(count);
  });

  test('shows what blocks a request, and the next step', async () => {
    const id = await request();
    await as('adele', 'freeze', 'default');
    onTestFinished(async () => void (await as('adele', 'unfreeze', 'default', ...session('adele'))));
    const { blocked, nextStep } = json(await as('anna', 'approvals', 'show', id, ...JSON_OUTPUT));
    expect(blocked.reason).toBe('account_frozen');
    for (const args of [['list'], ['show', id], ['approve', id, '--yes', ...session('anna')]]) {
      const { stdout, stderr } = await as('anna', 'approvals', ...args);
      expect(stdout).toContain(blocked.message);
      expect(stdout + stderr).toContain(nextStep);
    }
  });

  test("shows only the state of another user's request that has the reference", async () => {
    const { id } = json(await pay('peter', '777', '--reference', 'taken', ...JSON_OUTPUT));
    const refused = await pay('paula', '1', '--reference', 'taken');
    expect(refused.stderr).toMatch(new RegExp(`${id}.*pending`));
    const { stdout } = await as('paula', 'approvals', 'show', id);
    expect([stdout.includes('pending'), stdout.includes('peter')]).toEqual([true, false]);
    expect((await approve('paula', id, '--yes')).code).toBe(1);
  });

  test.each([
    ['anna', 'reject', 'rejected'],
    ['paula', 'withdraw', 'withdrawn'],
  ] as const)('lets %s %s a request, which can then not be approved', async (user, action, state) => {
    const id = await request();
    const closed = json(await as(user, 'approvals', action, id, '--reason', 'wrong amount', ...JSON_OUTPUT));
    expect(closed).toMatchObject({ exit: 0, state, reason: 'wrong amount', closedBy: { subject: user } });
    expect(json(await approve('peter', id, '--yes', ...JSON_OUTPUT))).toMatchObject({
      exit: 1,
      reason: 'approval_closed',
    });
    expect((await as('anna', 'approvals')).stdout).not.toContain(id);
    expect((await as('anna', 'approvals', '--state', 'any', '-o', 'csv')).stdout).toContain(`${id},${state},paula`);
  });
});

test('refuses payments between freeze and unfreeze', async () => {
  expect((await as('paula', 'freeze', 'default')).code).toBe(1);
  const frozen = await as('adele', 'freeze', 'default', '--reason', 'fraud');
  expect([frozen.code, frozen.stdout]).toEqual([0, expect.stringMatching(/adele.*fraud/)]);
  expect(json(await pay('paula', '1', ...JSON_OUTPUT))).toMatchObject({ exit: 1, reason: 'account_frozen' });
  expect((await as('adele', 'unfreeze', treasury.account, ...password())).code).toBe(0);
  expect((await pay('paula', '1')).code).toBe(0);
});

describe('payments', () => {
  const list = async (user: Name, ...flags: string[]): Promise<{ id: string; amount: string; status: string }[]> =>
    json(await as(user, 'payments', ...flags, ...JSON_OUTPUT)).payments;
  const inBaseUnits = () => ['--token', treasury.token, '--units', 'base'];
  const amounts = async (...flags: string[]) => (await list('adele', '--all', ...flags)).map(({ amount }) => amount);

  test('passes each filter to the gateway', async () => {
    await treasury.chain.rpc('anvil_setBalance', [treasury.account, '0xff']);
    expect(
      (await as('adele', 'pay', '99', `0x${'55'.repeat(20)}`, '--token=native', '--units=base', ...session('adele')))
        .code,
    ).toBe(0);
    await expect.poll(() => list('adele')).toMatchObject([{ amount: '99', status: 'paid' }]);
    expect(await amounts('--token', 'native')).toEqual(['99']);
    expect(await amounts('--recipient', PAYEE, '--account', 'default', '--since', '1h')).toEqual([
      '1',
      '600',
      '13',
      '11',
      '7',
      '125',
    ]);
    expect(await amounts('--reference', 'invoice-4711')).toEqual(['125']);
    expect(await amounts('--approver', 'anna')).toEqual(['600']);
    expect(await amounts('--amount', '7', ...inBaseUnits())).toEqual(['7']);
    expect(await amounts('--min-amount', '11', '--max-amount', '99', ...inBaseUnits())).toEqual(['13', '11']);
    for (const none of [
      ['--until', '1h'],
      ['--state', 'failed'],
      ['--policy-version', '0'.repeat(64)],
    ])
      expect(await amounts(...none)).toEqual([]);
    expect(await list('adele', '--user', 'paula', '--limit', '2')).toMatchObject([
      { amount: '1' },
      { amount: '600', status: 'paid' },
    ]);
  });

  test("lists an approver's payments without --all, and all payments for an accountant", async () => {
    expect(await list('anna', '--approver', 'anna')).toMatchObject([{ amount: '600' }]);
    const { payments } = json(await quorum('payments', ...JSON_OUTPUT, ...treasury.route('accountant')));
    expect(payments.map(({ amount }: { amount: string }) => amount)).toEqual(await amounts());
  });

  test('fails for --all without the permission, instead of listing a part', async () => {
    expect(await as('paula', 'payments', '--all', '-o', 'csv')).toMatchObject({ code: 1, stdout: '' });
  });

  test('writes a reference that looks like a formula as text', async () => {
    expect((await pay('peter', '2', '--reference', '=1+1', '--wait', '0')).code).toBe(4);
    expect((await as('peter', 'payments', '-o', 'csv')).stdout).toContain(",'=1+1,");
    expect((await as('peter', 'payments')).stdout).toMatch(
      new RegExp(`peter +0.000002 tokens +${treasury.token} +${PAYEE} +- +=1\\+1\n`),
    );
  });

  test('lists more than one page, and prints nothing if a page is lost', async () => {
    const { pki, port, token } = treasury;
    const read = (name: string) => readFileSync(pki.file(name), 'utf8');
    const send = {
      path: '/v1/transfers',
      token: read('peter.jwt'),
      headers: { 'quorum-session': read('peter.session') },
    };
    const transfer = () =>
      post(port, pki, { token, receiver: PAYEE, amount: '3', reference: randomUUID(), wait: 0 }, send);
    for (let round = 0; round < 3; round += 1) await Promise.all(Array.from({ length: 67 }, transfer));
    expect(new Set((await list('peter', '--amount', '3', ...inBaseUnits())).map(({ id }) => id)).size).toBe(201);
    expect(await list('peter', '--limit', '201')).toHaveLength(201);
    const link = await faultyLink(treasury.port, ({ bytes }) => bytes > 50_000);
    expect(await quorum('payments', '-o', 'csv', ...treasury.route('peter', link))).toMatchObject({
      code: 1,
      stdout: '',
    });
  });
});

describe('audit export', () => {
  const path = (name: string) => treasury.pki.file(name);
  const exportTo = (name: string, ...flags: string[]) =>
    as('adele', 'audit', 'export', path(name), ...flags, ...JSON_OUTPUT);
  const verify = async (name: string, ...flags: string[]) =>
    json(await quorum('audit', 'verify', path(name), '--public-key', treasury.publicKey, ...flags, ...JSON_OUTPUT));
  const filesOf = (name: string) => readdirSync(treasury.pki.directory).filter((file) => file.includes(name));

  test('writes a private file that audit verify accepts, and continues after it with --since', async () => {
    const { entries, checkpoints, uncovered } = json(await exportTo('first.jsonl'));
    expect(await verify('first.jsonl')).toMatchObject({ exit: 0, entries, checkpoints, uncovered });
    expect(readFileSync(path('first.jsonl'), 'utf8')).toContain('invoice-4711');
    expect(statSync(path('first.jsonl')).mode & 0o777).toBe(0o600);

    await pay('paula', '1', '--reference', 'later', '--wait', '0');
    const since = ['--since', path('first.jsonl')];
    expect((await exportTo('second.jsonl', ...since)).code).toBe(0);
    expect((await verify('second.jsonl', ...since)).exit).toBe(0);
    expect(readFileSync(path('second.jsonl'), 'utf8')).toContain('"later"');
    expect(json(await exportTo('signed.jsonl', '--signed-only')).uncovered).toBe(0);
  });

  test('keeps an earlier export, and writes no file for a refused request', async () => {
    const before = readFileSync(path('first.jsonl'), 'utf8');
    expect((await exportTo('first.jsonl')).code).toBe(1);
    expect(readFileSync(path('first.jsonl'), 'utf8')).toBe(before);
    const refused = await as('paula', 'audit', 'export', path('refused.jsonl'));
    expect([refused.code, refused.stderr, filesOf('refused')]).toEqual([1, expect.stringContaining('audit:read'), []]);
  });

  test('leaves no file when the connection breaks', async () => {
    const link = await faultyLink(treasury.port, ({ bytes }) => bytes > 100_000);
    const { code } = await quorum('audit', 'export', path('broken.jsonl'), ...treasury.route('adele', link));
    expect([code, filesOf('broken')]).toEqual([1, []]);
  });

  test('leaves no file when it is interrupted', async () => {
    const stalled = Promise.withResolvers<void>();
    const released = Promise.withResolvers<boolean>();
    const link = await faultyLink(treasury.port, ({ bytes }) => {
      if (bytes <= 100_000) return false;
      stalled.resolve();
      return released.promise;
    });
    const child = spawn(process.execPath, [
      PLUGIN,
      'audit',
      'export',
      path('stopped.jsonl'),
      ...treasury.route('adele', link),
    ]);
    await stalled.promise;
    expect([filesOf('stopped').length, existsSync(path('stopped.jsonl'))]).toEqual([1, false]);
    child.kill('SIGINT');
    await once(child, 'exit');
    released.resolve(true);
    expect(filesOf('stopped')).toEqual([]);
  });
});

test('exits with 5 for an unconfirmed payment, and with 0 once it is settled as paid', async () => {
  const { chain, token } = treasury;
  const code = await chain.rpc('eth_getCode', [token, 'latest']);
  onTestFinished(async () => void (await chain.rpc('anvil_setCode', [token, code])));
  // Emits an empty event and returns 1,000,000,000 for every call.
  await chain.rpc('anvil_setCode', [token, '0x60006000a0633b9aca0060005260206000f3']);
  const send = async () => json(await pay('paula', '3', '--idempotency-key', 'unconfirmed', ...JSON_OUTPUT));
  const first = await send();
  expect(first).toMatchObject({ exit: 5, state: 'unknown', outcome: 'unconfirmed' });
  const settle = (...flags: string[]) =>
    as('adele', 'settle', first.transactionId, '--reason', 'statement', ...session('adele'), ...flags);
  expect((await settle()).stderr).toContain('--as');
  expect(json(await settle('--as', 'paid', ...JSON_OUTPUT))).toMatchObject({ exit: 0, outcome: 'moved' });
  expect(await send()).toMatchObject({ exit: 0, state: 'mined' });
});
