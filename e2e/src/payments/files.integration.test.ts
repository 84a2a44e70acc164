import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { type PaymentFile, paymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { PricedChain } from './priced-chain.ts';
import { CHAIN, erc20, ROTATION, Treasury, type User } from './treasury.ts';

type Row = { recipient: string; amount: string; reference: string; token?: string };
type Answer = Required<PaymentFile> & { reason?: string; faults?: object; doubts?: object };

const ONE = 1_000_000n;
const units = (amount: number | string) => String(BigInt(amount) * ONE);
const payee = (at: number) => toBeHex(0x50_000 + at, 20);
const approvalAbove = (amount: number, more = {}) => ({
  approval: { above: units(amount), count: 1, roles: ['approver'], ...more },
});
const rowsOf = (amounts: (number | string)[]): Row[] =>
  amounts.map((amount, at) => ({ recipient: payee(at), amount: String(amount), reference: randomUUID() }));
const brief = ({ errors }: PaymentFile) =>
  errors.map(({ line, column, reason }) => [line, column, reason].filter(Boolean).join(' '));

let treasury: Treasury;
let token: string;

const declare = (rules: object, ...more: { address: string }[]) =>
  treasury.declare([{ name: 'pay', roles: ['payer'], tokens: [{ address: token, ...rules }, ...more] }]);

async function post(user: User, path: string, body: object, options: object): Promise<Answer> {
  const reply = await treasury.call(user, path, body, options);
  if (reply.status < 300) paymentFile.parse(reply.body);
  return reply.body;
}
const send = (rows: Row[], more = {}, user: User = 'alice', options = {}) =>
  post(user, '/v1/payment-files', { token, rows, wait: 60, ...more }, options);
const approve = (user: User, id: string | undefined) => post(user, `/v1/approvals/${id}/approve`, { wait: 60 }, {});

async function expectPaid(rows: Omit<Row, 'reference'>[], of = token) {
  const found = (await treasury.transfersOnChain(of)).map(({ to, amount }) => `${to} ${amount}`);
  expect(found.sort()).toEqual(rows.map(({ recipient, amount }) => `${recipient} ${units(amount)}`).sort());
}

async function payFile(rows: Row[], ...args: string[]) {
  const path = treasury.pki.file('invoices.csv');
  writeFileSync(path, ['Recipient;Amount;Reference', ...rows.map((row) => Object.values(row).join(';'))].join('\r\n'));
  return quorum('pay', '--file', path, '--token', token, ...(await treasury.login('alice')), ...args);
}

describe.skipIf(!postgresBinaries())(`payment files on ${CHAIN} (Postgres)`, { timeout: 240_000 }, () => {
  let tokens: string[];

  beforeAll(async () => {
    treasury = new Treasury();
    await treasury.start();
    tokens = await treasury.newTokens(18, 5_000n * ONE);
  }, 400_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.pop()!;
  });

  test('names every error by line and column, and pays nothing', async () => {
    await declare({ recipients: [0, 1, 2, 3, 4, 5, 6].map(payee), maxPerTransaction: units(100) });
    const rows = rowsOf([1, '2.144E+22', 1, 1, '0,0000001', 101, 1, 1]);
    rows[2]!.recipient = payee(2).slice(0, -1);
    rows[3]!.reference = rows[1]!.reference.replace('-', '\u2010');
    rows[6]!.reference = '';

    const { code, stdout, stderr } = await payFile(rows, '--yes', '-o', 'json');

    expect(code).toBe(1);
    expect(brief(JSON.parse(stdout))).toEqual([
      'policy_refused',
      '3 amount invalid_amount',
      '4 recipient invalid_recipient',
      '5 reference duplicate_reference',
      '6 amount invalid_amount',
      '7 amount policy_refused',
      '8 reference invalid_reference',
      '9 recipient policy_refused',
    ]);
    for (const cell of ['2.144E+22', rows[2]!.recipient, rows[3]!.reference]) expect(stderr).toContain(cell);
    await expectPaid([]);
  });

  test('prints the rows of a dry run in base units, and pays nothing unconfirmed', async () => {
    await declare({});
    const rows = rowsOf(['12,50', '1.250,00']);

    expect(JSON.parse((await payFile(rows, '--dry-run', '-o', 'json')).stdout)).toMatchObject({
      verdict: 'allowed',
      totals: [{ token, count: 2, amount: '1262500000' }],
      rows: [
        { ...rows[0]!, line: 2, amount: '12500000' },
        { ...rows[1]!, line: 3, amount: '1250000000' },
      ],
    });
    expect(await payFile(rows)).toMatchObject({ code: 1, stderr: expect.stringContaining('--yes') });
    expect((await payFile(rows, '--yes', '--units', 'base')).code).toBe(1);
    expect((await payFile(rowsOf(['0,0001']), '--yes', '--fail-on-warning')).code).toBe(1);
    const { run } = await send(rowsOf([1]), { dryRun: true });
    expect(brief(await send(rowsOf([1]), { run }))).toEqual(['file_changed']);
    expect((await send(rows, {}, 'alice', { session: false })).reason).toBe('session_required');
    expect((await send(rowsOf(Array(10_001).fill(1)))).faults).toMatchObject([{ field: 'rows' }]);
    await expectPaid([]);
  });

  test('applies funds and each limit to the total, and simulates each row', async () => {
    const rows = rowsOf([3_000, 3_000]);
    for (const rule of ['maxPerTransaction', 'maxPerDay', 'maxPerUserAndDay']) {
      await declare({ [rule]: units(100) });
      expect((await send(rowsOf([60, 41]))).errors).toMatchObject([
        { reason: 'policy_refused', message: expect.stringContaining(rule) },
      ]);
    }
    await declare({});
    expect(brief(await send(rows))).toEqual(['insufficient_funds']);
    await treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [tokenModes.answersFalse]));
    expect(brief(await send(rowsOf([1, 1])))).toEqual(['1 would_revert', '2 would_revert']);
    await expectPaid([]);
  });

  test('skips a row that another user has paid, and refuses one that was paid on other terms', async () => {
    await declare({});
    const rows = rowsOf([1, 2, 3]);
    await send(rows.slice(0, 2), {}, 'bob');

    const changed = [{ ...rows[0]!, amount: '9' }, { ...rows[1]!, recipient: payee(9) }, rows[2]!];
    expect(brief(await send(changed))).toEqual(['1 reference reference_conflict', '2 reference reference_conflict']);
    expect(brief(await send(rows.slice(0, 2), { dryRun: true }, 'carol'))).toEqual(['policy_refused']);
    await expectPaid(rows.slice(0, 2));
    expect((await send(rows)).rows.map(({ state, hash }) => [state, hash !== undefined])).toEqual([
      ['paid', false],
      ['paid', false],
      ['paid', true],
    ]);
    await expectPaid(rows);
  });

  test('pays each row once when two users run one file at two gateways', async () => {
    await declare({});
    const rows = rowsOf(Array(60).fill(1));
    const runAs = (user: User, gateway: number) =>
      until(async () => (await send(rows, {}, user, { gateway })).state === 'paid');

    await Promise.all((['alice', 'bob'] as const).map(runAs));

    await expectPaid(rows);
  });

  test('lets an approval cover exactly its rows, with the strictest rule of their tokens', async () => {
    const other = tokens.pop()!;
    const rows = rowsOf([60, 60, 7]);
    rows[2]!.token = other;
    await declare(approvalAbove(100), { address: other, ...approvalAbove(1, { roles: ['board'] }) });
    expect(brief(await send(rows))).toEqual(['policy_refused']);
    await declare(approvalAbove(100), {
      address: other,
      ...approvalAbove(1, { count: 2, roles: ['board', 'approver'] }),
    });
    const [{ approval }, twin] = await Promise.all([send(rows), send(rows, {}, 'alice', { gateway: 1 })]);
    const id = approval.id!;
    expect(twin.approval).toEqual({ id, count: 2, roles: ['approver'], approvals: 0 });

    expect((await approve('alice', id)).reason).toBe('own_request');
    expect((await approve('carol', id)).state).toBe('awaiting_approval');
    expect((await send(rows)).state).toBe('awaiting_approval');
    await treasury.call('adele', '/v1/accounts/default/freeze', {});
    expect(brief(await approve('dave', id))).toEqual(['account_frozen']);
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});
    for (const changed of [
      rows.slice(1),
      [...rows, ...rowsOf([1])],
      rows.with(0, { ...rows[0]!, recipient: payee(9) }),
    ]) {
      expect(brief(await send(changed))).toContain('1 reference reference_conflict');
    }
    expect((await send(rows, { sendReference: true })).reason).toBe('file_refused');
    expect((await send(rows, {}, 'bob')).errors).toMatchObject([{ reason: 'reference_conflict', approvalId: id }]);
    const ofBob = await treasury.call('bob', `/v1/approvals/${id}`, undefined, { roles: ['payer'] });
    expect(ofBob.body).toMatchObject({ id, state: 'pending', restricted: true });
    const part = await send([...rowsOf([1]), ...rows], { dryRun: true });
    expect(part.errors).toMatchObject([{ line: 2, approvalId: id, message: expect.stringContaining('lines 2-4') }]);
    const others = rowsOf([200]);
    const { run } = await send(others, { dryRun: true });
    expect((await send(others, { run: `${run}.${id}` })).reason).toBe('not_found');
    const single = await treasury.pay('alice', {
      token,
      receiver: payee(0),
      amount: '1',
      reference: rows[0]!.reference,
    });
    expect(single.body).toMatchObject({ reason: 'reference_conflict', approvalId: id });
    await expectPaid([]);

    const approved = await quorum('approvals', 'approve', id, '--yes', ...(await treasury.login('dave')));
    expect(approved.code, approved.stderr).toBe(0);
    for (const { reference } of rows) expect(approved.stderr).toContain(reference);
    expect((await treasury.call('alice', `/v1/approvals/${id}`)).body).toMatchObject({
      state: 'signed',
      file: { count: 3, signed: 3 },
    });
    await expectPaid(rows.slice(0, 2));
    await expectPaid(rows.slice(2), other);
  });

  test('says first that a repeated file waits or is paid, and shows its payments to an approver who did not vote', async () => {
    await declare(approvalAbove(1));
    const rows = rowsOf([2, 3]);
    const { id } = (await send(rows)).approval;
    const waiting = await payFile(rows);
    expect(waiting.stderr).toContain(`already waits for approval: kubectl quorum approvals show ${id}`);
    expect(JSON.parse((await payFile(rows, '-o', 'json')).stdout).approval.id).toBe(id);
    const paid = await approve('carol', id);
    expect((await payFile(rows)).stderr).toContain('This file is already paid');
    const { body } = await treasury.call('dave', `/v1/transactions/${paid.rows[1]!.transactionId}`);
    expect(body).toMatchObject({ amount: units(3), approvalId: id, outcome: 'moved' });
    await expectPaid(rows);
  });

  test('tries a row that moved nothing again only in a new run', async () => {
    await declare({});
    const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));
    const rows = rowsOf([1]);
    await setMode(tokenModes.movesNothing);
    const { code, stdout } = await payFile(rows, '--yes', '-o', 'json');
    const { run, ...result } = JSON.parse(stdout);
    expect([code, ...brief(result)]).toEqual([6, '2 not_moved']);

    await setMode(tokenModes.normal);
    expect((await send(rows, { run })).state).toBe('incomplete');
    expect((await send(rows)).state).toBe('paid');
    expect(brief(await send([...rows, ...rowsOf([-1])], { run }))).toEqual(['2 amount invalid_amount']);
    await expectPaid(rows);
  });

  test('reports an unconfirmed row as unknown, and never signs it again', async () => {
    token = await treasury.sendFromOutside(null, oddTokenCreation('queued', treasury.account, 5n * ONE));
    await declare({});
    const rows = rowsOf([1]);
    const nonce = await treasury.nextNonce();

    expect((await send(rows)).rows).toMatchObject([{ state: 'unknown' }]);
    expect((await payFile(rows, '--yes')).code).toBe(5);
    expect(await treasury.nextNonce()).toBe(nonce + 1);
  });

  test('refuses a row whose payment the chain has and the record lacks', async () => {
    await declare({});
    await treasury.store.query(
      `INSERT INTO statement_entries (address, token, counterparty, amount, block, ordinal, block_hash, time, kind, direction, balance, hash, alerted_at)
       VALUES ($1, $2, $3, $4, 1, 0, '0x', now(), 'transfer', 'debit', 0, '0x01', now())`,
      [treasury.account, token, payee(1), units(2)],
    );

    expect((await send(rowsOf([2, 2]))).doubts).toMatchObject([{ line: 2, reason: 'unrecorded_debit' }]);
    const single = await treasury.pay('alice', { token, receiver: payee(1), amount: String(units(2)) });
    expect(single.body.doubts).toMatchObject([{ reason: 'unrecorded_debit' }]);
    await expectPaid([]);
  });

  test("continues a file with the account's next key", async () => {
    await treasury.declare([]);
    const rows = rowsOf([1, 2]);
    await send(rows.slice(0, 1));
    await treasury.rollOut(ROTATION.declared);
    await treasury.moveFunds(token);

    expect((await send(rows)).state).toBe('paid');
    await expectPaid([...rows, { recipient: treasury.addressOf('second'), amount: '4999' }]);
  });
});

describe.skipIf(!postgresBinaries() || !process.env.GOQUORUM_BIN)(
  'payment files where gas has a price (GOQUORUM_BIN, Postgres)',
  () => {
    afterAll(() => treasury.stop(), 60_000);

    test('checks the gas of all rows, and pays coin and tokens under one approval', { timeout: 400_000 }, async () => {
      treasury = new Treasury(new PricedChain());
      await treasury.start();
      token = (await treasury.newTokens(1, 100n * ONE))[0]!;
      await treasury.declare([
        {
          name: 'pay',
          roles: ['payer'],
          tokens: [{ address: token, ...approvalAbove(5) }],
          maxValuePerTransaction: String(2n * 10n ** 14n),
        },
        { name: 'coin', roles: ['payer'], selectors: ['0x'] },
      ]);
      const rows = rowsOf(Array(20).fill(1));
      await treasury.fund(treasury.account, 5n * 10n ** 14n);
      expect(brief(await send(rows))).toEqual(['insufficient_funds']);

      await treasury.fund(treasury.account);
      const { approval } = await send([...rows, { ...rowsOf([2])[0]!, token: 'native' }]);
      expect((await send(rowsOf([1]), { token: 'native', dryRun: true })).totals).toEqual([
        { count: 1, amount: String(10n ** 18n), amountText: '1.00 coins' },
      ]);
      expect((await approve('carol', approval.id)).state).toBe('paid');

      expect((await treasury.call('alice', `/v1/approvals/${approval.id}`)).body.state).toBe('signed');
      expect(await treasury.chain.getBalance(payee(0))).toBe(2n * 10n ** 18n);
      await expectPaid(rows);
    });
  },
);
