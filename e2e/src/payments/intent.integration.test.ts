import { writeFileSync } from 'node:fs';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { CHAIN, erc20, Treasury, type User } from './treasury.ts';

const [ACME, OBRIEN] = ['11', '22'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];
const payees = [
  { name: 'Acme GmbH', address: ACME },
  { name: "O'Brien Ltd", address: OBRIEN },
];
const containing = (...texts: string[]) =>
  expect.toSatisfy((text) => texts.every((each) => text.includes(each)), texts.join());

describe.skipIf(!postgresBinaries())(`doubtful payments on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  let tokens: string[];
  let token: string;

  beforeAll(async () => {
    await treasury.start();
    tokens = await treasury.newTokens(7, 10n ** 12n);
    const approval = { above: '900000000', count: 1, roles: ['approver'] };
    await treasury.declare(
      [{ name: 'pay', roles: ['payer'], tokens: tokens.map((address) => ({ address, approval })) }],
      { payees },
    );
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.pop()!;
  });

  async function pay(...args: string[]) {
    const { code, stdout } = await quorum('pay', ...args, '-o', 'json', ...(await treasury.login('alice')));
    return { ...JSON.parse(stdout), code };
  }
  function file(...lines: string[]) {
    const path = treasury.pki.file('invoices.csv');
    writeFileSync(path, ['Payee;Amount;Reference;Currency', ...lines].join('\n'));
    return ['--yes', '--file', path];
  }
  const transfer = async (amount: string, reference: string, more = {}, user: User = 'alice') =>
    (await treasury.pay(user, { token, receiver: ACME, amountUnits: 'token', amount, reference, wait: 30, ...more }))
      .body;
  const asApprover = async (id: string) =>
    (await treasury.call('carol', `/v1/approvals/${id}`, undefined, { gateway: 1 })).body;
  const paid = async () => (await treasury.transfersOnChain(token)).map(({ amount }) => Number(amount) / 1e6);

  test("shows a file's doubts with payee and amount to the payer and the approver", async () => {
    const args = [...file('Acme GmbH;1.250;a', 'O’Brien Ltd;12,50;b;points'), '--token', token];
    const doubts = [{ line: 3, reason: 'asset_mismatch', message: containing('12.50', OBRIEN, 'points') }];

    expect(await pay(...args)).toMatchObject({
      code: 1,
      errors: [{ line: 2, reason: 'ambiguous_amount', message: containing('1.25 or 1250') }],
    });
    args.push('--decimal-mark', 'comma');
    expect(await pay(...args)).toMatchObject({ code: 1, doubts });
    const { approval } = await pay(...args, '--accept', 'asset_mismatch');
    expect((await asApprover(approval.id)).file.warnings).toMatchObject([{ ...doubts[0], accepted: true }]);
    expect(await paid()).toEqual([]);
  });

  test('refuses a file in another asset, and a misspelt payee', async () => {
    const mismatch = expect.objectContaining({ line: 2, reason: 'asset_mismatch' });

    expect((await pay(...file('Acme GmbH;8;c;JPY', 'Acme GmbH;1;d;EUR'), '--token', token)).errors).toContainEqual(
      mismatch,
    );
    expect((await pay(...file('Acme;1;c', 'OBrian Ltd;1;d', 'Globex;1;e'), '--token', token)).errors).toMatchObject([
      { action: containing('"Acme GmbH"') },
      { action: containing("O'Brien Ltd") },
      { action: expect.not.stringContaining('"') },
    ]);
    expect(await paid()).toEqual([]);
  });

  test("refuses a typed amount with two readings, but not a program's", async () => {
    const args = ['12.500', ACME, '--token', token, '--units', 'token', '--fail-on-warning'];

    expect(await quorum('pay', ...args)).toMatchObject({ code: 1, stderr: containing('12.50 or 12500') });
    expect(await pay(...args, '--decimal-mark', 'comma')).toMatchObject({ code: 3, amount: '12500000000' });
    expect((await transfer('12.500', 'f')).warnings).toEqual([]);
    expect((await transfer('1,250', 'g')).action).toBe('Write 1250 or 1,25.');
    expect((await transfer('999.999', 'h', { amountTyped: true })).reason).toBe('invalid_params');
    expect(await paid()).toEqual([12.5]);
  });

  test('stops at a reference that resembles a paid one with the same terms', async () => {
    const { id } = await transfer('2000', '0042');
    const first = (await treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 30 })).body;
    const warning = { reason: 'similar_reference', message: containing(first.id, '"0042"', 'paid 2,000.00', ACME) };
    const rows = ['2000;42', '2000;0043', '2001;042', '5;INV-7', '5;inv 007'].map((row) => `Acme GmbH;${row}`);

    expect(await pay(...file(...rows), '--token', token)).toMatchObject({
      code: 1,
      doubts: [
        { line: 2, ...warning },
        { line: 6, reason: 'similar_reference' },
      ],
    });
    expect((await transfer('2000', '42', { dryRun: true }, 'carol')).doubts).toBeUndefined();
    expect((await transfer('2000', '42', { dryRun: true, receiver: OBRIEN })).verdict).toBe('needs_approval');
    const again = await transfer('2000', '42', { accept: ['similar_reference'] }, 'bob');
    expect([again, await asApprover(again.id)]).toMatchObject([{ warnings: [warning] }, { warnings: [warning] }]);
    expect(await paid()).toEqual([2000]);
  });

  test('finds a similar reference among many equal payments, but not that of one that moved nothing', async () => {
    const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));
    const rows = Array.from({ length: 120 }, (_, at) => `Acme GmbH;1;0${100 + at}`);
    expect((await pay(...file(...rows), '--token', token, '--fail-on-warning')).code).toBe(0);
    await setMode(tokenModes.movesNothing);
    expect((await transfer('1', '0999')).reason).toBe('not_moved');
    await setMode(tokenModes.normal);

    expect((await transfer('1', '100', { dryRun: true })).doubts).toMatchObject([{ message: containing('"0100"') }]);
    expect((await transfer('1', '999', { dryRun: true })).verdict).toBe('allowed');
  });

  test('tells only its payer what a corrected row has paid, and to whom', async () => {
    await transfer('100', 'acme/1');
    const payment = containing('is paid: 100.00', `${ACME} (Acme GmbH)`, 'UTC');

    expect((await pay(...file("O'Brien Ltd;100;acme/1"), '--token', token)).errors).toMatchObject([
      { reason: 'reference_conflict', message: payment, action: containing('Do not pay this invoice again') },
    ]);
    expect((await transfer('110', 'acme/1', { dryRun: true })).message).toEqual(payment);
    expect((await transfer('110', 'acme/1')).title).toEqual(payment);
    expect((await transfer('110', 'acme/1', {}, 'bob')).title).not.toContain(ACME);
    expect(await paid()).toEqual([100]);
  });

  test('refuses a blank reference and a formula error, and shortens a long field name', async () => {
    for (const reference of ['\ufe0f', '\u3164', '\u2800 \u034f', 'Err:502', '#NV']) {
      expect((await transfer('1', reference)).faults).toMatchObject([{ field: 'reference' }]);
      const rows = [{ recipient: ACME, amount: '1', reference }];
      expect((await treasury.call('alice', '/v1/payment-files', { token, rows })).body.errors).toMatchObject([
        { column: 'reference' },
      ]);
    }
    const refusal = await transfer('1', 'i', { ['x'.repeat(200_000)]: 1 });
    expect([refusal.reason, JSON.stringify(refusal).length < 2_000]).toEqual(['invalid_params', true]);
  });
});
