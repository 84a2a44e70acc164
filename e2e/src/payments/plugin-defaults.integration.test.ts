import { writeFileSync } from 'node:fs';
import { answerAtTerminal } from '@quorum-operator/cli/test/payments/terminal.ts';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { parseEther, toBeHex } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { PricedChain } from './priced-chain.ts';
import { CHAIN, Treasury, type User } from './treasury.ts';

/** Creates a contract whose code is STOP. */
const TAKES_ANY_CALL = '0x60016000f3';

describe.skipIf(!postgresBinaries())(`the plugin's defaults on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury(process.env.GOQUORUM_BIN ? new PricedChain() : undefined);
  let tokens: string[];
  let token: string;
  /** Each test has its own payee and token. */
  let payee = toBeHex(0x5000, 20);

  beforeAll(async () => {
    await treasury.start();
    const { account, chain, priced } = treasury;
    const coins = parseEther('100');
    await (priced ? treasury.fund(account, coins) : chain.send('anvil_setBalance', [account, toBeHex(coins)]));
    tokens = await treasury.newTokens(12, 10n ** 12n);
    const approval = { above: '900000000', roles: ['approver'] };
    const valueApproval = { above: String(parseEther('5')), roles: ['approver'] };
    await treasury.declare([
      { name: 'tokens', roles: ['payer'], tokens: tokens.map((address) => ({ address, approval })) },
      { name: 'coins', roles: ['payer'], selectors: ['0x', 'deposit()'], valueApproval },
    ]);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.pop()!;
    payee = toBeHex(BigInt(payee) + 1n, 20);
  });

  async function run(user: User, ...args: string[]) {
    const { code, stdout, stderr } = await quorum(...args, '-o', 'json', ...(await treasury.login(user)));
    return { ...JSON.parse(stdout || '{}'), code, stderr };
  }
  const pay = (...args: string[]) => run('alice', 'pay', ...args);
  function file(...lines: string[]) {
    const path = treasury.pki.file('invoices.csv');
    writeFileSync(path, ['recipient,amount,reference', ...lines].join('\n'));
    return ['--yes', '--file', path];
  }
  const paid = async () => (await treasury.transfersOnChain(token)).map(({ amount }) => Number(amount) / 1e6);
  const coins = async () => Number(await treasury.chain.send('eth_getBalance', [payee, 'latest'])) / 1e18;

  test('pays only what the command or the terminal names', async () => {
    expect(await pay('48.25', payee, '--units', 'token')).toMatchObject({ code: 1 });
    expect(await pay('825', payee, '--token', token)).toMatchObject({ code: 1 });
    expect(await pay('825', payee, '--token', '', '--units', 'token')).toMatchObject({ reason: 'invalid_params' });
    answerAtTerminal('', '', token, 'token');
    expect(await pay('825', payee)).toMatchObject({ code: 1 });
    expect([await paid(), await coins()]).toEqual([[], 0]);

    expect(await pay('825', payee)).toMatchObject({ code: 0 });
    expect(await pay('1,5', payee, '--token', 'native', '--units', 'token')).toMatchObject({ code: 0 });
    expect([await paid(), await coins()]).toEqual([[825], 1.5]);
  });

  test("sends a call's value in its stated unit", async () => {
    payee = await treasury.sendFromOutside(null, TAKES_ANY_CALL);
    const call = (...flags: string[]) => run('alice', 'call', payee, 'deposit()', '--value', ...flags);

    expect(await call('2')).toMatchObject({ code: 1 });
    expect(await call('0,5', '--units', 'token')).toMatchObject({ code: 0 });
    expect(await call('250,000,000,000,000,000', '--units', 'base')).toMatchObject({ code: 0 });
    expect(await coins()).toBe(0.75);
  });

  test('refuses a file without an asset, and asks for one at a terminal', async () => {
    const args = file(`${payee},2,${payee}/1`, `${payee},1,${payee}/2`);
    const errors = [{ reason: 'no_asset', action: expect.stringContaining('--token native') }];
    const row = { recipient: payee, amount: '1', reference: payee };
    const post = async (...rows: object[]) => (await treasury.call('alice', '/v1/payment-files', { rows })).body;

    expect(await pay(...args)).toMatchObject({ code: 1, errors });
    expect(await post(row)).toMatchObject({ status: 422, errors });
    expect(await post({ ...row, reference: 'other', token }, row)).toMatchObject({
      errors: [{ ...errors[0], line: 2 }],
    });
    answerAtTerminal(token);
    expect(await pay(...args)).toMatchObject({ code: 0 });
    expect([await paid(), await coins()]).toEqual([[2, 1], 0]);
  });

  test('pays a waiting file that was stored with warnings which are errors now', async () => {
    const { approval } = await pay(...file(`${payee},6.125,${payee}`), '--token=native', '--decimal-mark=point');
    const stored = [
      { reason: 'no_asset', message: 'The file names no token' },
      { line: 2, column: 'amount', reason: 'ambiguous_amount', message: 'It was read as 6.1250' },
    ];
    for (const [at, warning] of stored.entries())
      await treasury.store.query('INSERT INTO approval_warnings VALUES ($1, $2, $3)', [
        approval.id,
        at + 1,
        JSON.stringify(warning),
      ]);

    expect(await run('carol', 'approvals', 'approve', approval.id, '--yes')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/names no token.*6\.1250/s),
    });
    expect(await coins()).toBe(6.125);
  });
});
