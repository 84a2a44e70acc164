import { writeFileSync } from 'node:fs';
import { answerAtTerminal } from '@quorum-operator/cli/test/payments/terminal.ts';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { startPlugin } from '@quorum-operator/cli/test/plugin.ts';
import { until } from '@quorum-operator/common/test/until.ts';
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
    tokens = await treasury.newTokens(10, 10n ** 12n);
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

  const doubted = (reason: string) => ({
    code: 1,
    reason: 'doubtful_payment',
    doubts: [{ reason }],
    stderr: expect.stringMatching(new RegExp(`Doubt: .*add --accept ${reason}$`, 's')),
  });
  const inTokens = () => ['--token', token, '--units', 'token'];

  test('stops the second run of a payment that was killed without a reference, and finishes it with its key', async () => {
    const args = ['700', payee, ...inTokens()];
    const nonce = await treasury.nextNonce();
    const first = startPlugin(['pay', ...args, ...(await treasury.login('alice'))]);
    await until(async () => (await treasury.nextNonce()) > nonce, 'the transaction', 60_000);
    first.child.kill('SIGKILL');
    await first.code;
    const key = ['--idempotency-key', /Idempotency key: (\S+)/.exec(first.output.stderr)![1]!];

    const second = await pay(...args, '--yes');
    expect(second).toMatchObject(doubted('repeated_request'));
    expect(await pay(...args, '--idempotency-key', second.idempotencyKey)).toMatchObject(doubted('repeated_request'));
    expect(await pay(...args, '--dry-run')).toMatchObject({ ...doubted('repeated_request'), verdict: 'refused' });
    expect(await pay(...args, ...key)).toMatchObject({ code: 0 });
    answerAtTerminal('n', 'y');
    expect(await pay(...args, ...key)).toMatchObject({ code: 0 });
    expect(await pay(...args)).toMatchObject(doubted('repeated_request'));
    expect(await paid()).toEqual([700]);
    expect(await pay(...args)).toMatchObject({ code: 0, warnings: [{ reason: 'repeated_request', accepted: true }] });
    expect(await paid()).toEqual([700, 700]);
  });

  test('stops the second run of a call', async () => {
    payee = await treasury.sendFromOutside(null, TAKES_ANY_CALL);
    const call = (...flags: string[]) =>
      run('alice', 'call', payee, 'deposit()', '--value=1', '--units=token', ...flags);

    expect(await call()).toMatchObject({ code: 0 });
    expect(await call()).toMatchObject(doubted('repeated_request'));
    expect(await coins()).toBe(1);
    expect(await call('--accept', 'repeated_request')).toMatchObject({ code: 0 });
    expect(await coins()).toBe(2);
  });

  test('accepts a doubt only by its name, and shows the acceptance to the approver', async () => {
    const args = ['9000', token, ...inTokens(), '--reference', payee, '--fail-on-warning'];

    expect(await pay(...args, '--yes', '--accept', 'own_account')).toMatchObject(doubted('token_contract'));
    expect(await pay(...args, '--accept', 'all')).toMatchObject({ stderr: expect.stringContaining('token_contract') });
    const { id, code } = await pay(...args, '--accept', 'own_account', '--accept', 'token_contract');
    expect([code, await paid()]).toEqual([3, []]);
    expect(await run('carol', 'approvals', 'approve', id, '--yes')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('Accepted doubt: '),
    });
    expect(await paid()).toEqual([9000]);
  });

  test('stops a file whose reference a spreadsheet has changed, also with --yes', async () => {
    expect(await pay(...file(`${payee},480,0042`), '--token', token)).toMatchObject({ code: 0 });
    const args = [...file(`${payee},1,other`, `${payee},480,42`), '--token', token];

    expect(await pay(...args)).toMatchObject({ ...doubted('similar_reference'), doubts: [{ line: 3 }] });
    answerAtTerminal('', 'yes');
    expect(await pay(...args, '--dry-run')).toMatchObject(doubted('similar_reference'));
    expect(await pay(...args)).toMatchObject(doubted('similar_reference'));
    expect(await paid()).toEqual([480]);
    expect(await pay(...args)).toMatchObject({ code: 0 });
    expect(await paid()).toEqual([480, 1, 480]);
  });

  test.each(['payment', 'file'])('asks the approver of a %s about a doubt that arose while it waited', async (kind) => {
    const request = async (reference: string): Promise<string> => {
      const terms = kind === 'file' ? file(`${payee},1000,${reference}`) : ['1000', payee, '--reference', reference];
      return (await pay(...terms, ...inTokens(), ...(reference.endsWith('-007') ? accept : []))).approval.id;
    };
    const approve = (id: string, ...flags: string[]) => run('carol', 'approvals', 'approve', id, '--yes', ...flags);
    const accept = ['--accept', 'similar_reference'];
    const waiting = await request(`${kind}-7`);
    expect(await approve(await request(`${kind}-007`))).toMatchObject({ code: 0 });

    expect(await approve(waiting)).toMatchObject(doubted('similar_reference'));
    expect(await paid()).toEqual([1000]);
    if (kind === 'file') answerAtTerminal('y');
    expect(await approve(waiting, ...(kind === 'file' ? [] : accept))).toMatchObject({ code: 0 });
    expect(await paid()).toEqual([1000, 1000]);
  });
});
