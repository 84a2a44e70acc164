import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import { CHAIN_ID } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { getCreateAddress, parseEther, toBeHex, Wallet, ZeroAddress } from 'ethers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { answerAtTerminal } from '../../test/payments/terminal.ts';
import { type Name, PAYEE, quorum, startTreasury, type Treasury } from '../../test/payments/treasury.ts';

const stack = new AsyncDisposableStack();
const NO_CONTRACT = `0x${'77'.repeat(20)}`;
let treasury: Treasury;
let eurt: string;
/** Has no decimals. */
let bare: string;
/** Has a symbol that would continue the number. */
let odd: string;

const as = (user: Name, ...args: string[]) => quorum(...args, ...treasury.route(user));
const json = async (user: Name, ...args: string[]) => JSON.parse((await as(user, ...args, '-o', 'json')).stdout);
const session = (user: Name) => ['--session-file', treasury.pki.file(`${user}.session`)];
const pay = (amount: string, token = eurt, to = PAYEE) => ['pay', amount, to, '--token', token, ...session('paula')];
const TOKENS = ['--units', 'token'];
const BASE = ['--units', 'base'];

async function deploy(supply: bigint, unit: { symbol: string; decimals?: number }): Promise<string> {
  const wallet = Wallet.createRandom();
  const data = namedTokenCreation(treasury.account, supply, unit);
  const raw = await wallet.signTransaction({ chainId: CHAIN_ID, gasLimit: 3_000_000, gasPrice: 0, type: 0, data });
  const hash = await treasury.chain.rpc('eth_sendRawTransaction', [raw]);
  await until(async () => (await treasury.chain.rpc('eth_getTransactionReceipt', [hash])) !== null);
  return getCreateAddress({ from: wallet.address, nonce: 0 }).toLowerCase();
}

beforeAll(async () => {
  treasury = await startTreasury(stack);
  [eurt, bare, odd] = await Promise.all([
    deploy(parseEther('9000000'), { symbol: 'EURT', decimals: 18 }),
    deploy(5_000_000n, { symbol: 'BARE' }),
    deploy(1_000n, { symbol: '000 EURT\u202e', decimals: 2 }),
  ]);
  const whole = (amount: string) => String(parseEther(amount));
  const approval = { above: whole('1000'), roles: ['approver'] };
  const tokens = [
    { address: eurt, maxPerUserAndDay: whole('2000000'), approval, mint: { maxPerDay: whole('100') } },
    ...[bare, odd, NO_CONTRACT].map((address) => ({ address })),
  ];
  const policies = [policy.parse({ name: 'payments', roles: ['payer'], tokens, timeZone: noonZone() })];
  treasury.file('policies.json', policiesDocument(policies));
  await until(
    async () => (await json('paula', ...pay('1'), ...BASE, '--dry-run')).policyVersion === policiesHash(policies),
  );
});
afterAll(() => stack.disposeAsync());

test('shows one readable amount beside the token, from the dry run to the audit export', async () => {
  const text = '1,250,000.50 EURT';
  const dryRun = await as('paula', ...pay(text), ...TOKENS, '--dry-run');
  const { id, ...requested } = await json('paula', ...pay(text), ...TOKENS);
  const fields = { amount: '1250000500000000000000000', amountText: text, symbol: 'EURT', decimals: 18, warnings: [] };
  expect(requested).toMatchObject({ ...fields, approval: fields });
  const waiting = await as('anna', 'approvals');
  const approved = await as('anna', 'approvals', 'approve', id, '--yes', ...session('anna'));
  const listed = await as('paula', 'payments', '--token', eurt, '--amount', '1250000.5', ...TOKENS);
  for (const output of [dryRun.stdout, waiting.stdout, approved.stderr, approved.stdout, listed.stdout]) {
    expect(output).toContain(text);
    expect(output).toContain(eurt);
  }

  const [header, row] = (await as('paula', 'payments', '-o', 'csv')).stdout.split('\n');
  expect(header).toMatch(
    /^time,status,user,issuer,account,token,recipient,amount,received,reference,approvers,private,block,hash,id,approval_id,policy_version,/,
  );
  expect(row).toContain(`,${PAYEE},${fields.amount},`);
  expect(row).toContain(`,"${text}",1250000.50,EURT,18,`);

  const file = treasury.pki.file('audit.jsonl');
  await until(async () => (await as('adele', 'audit', 'export', file)).code === 0);
  const entries = readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line.includes(fields.amount));
  expect(entries.map((line) => line.includes(`"amountText":"${text}"`))).toEqual([true, true, true]);
  expect((await quorum('audit', 'verify', file, '--public-key', treasury.publicKey)).code).toBe(0);
});

test('names readable amounts and the token when a limit or the funds refuse a payment', async () => {
  const title = async (amount: string, token = eurt) => (await json('paula', ...pay(amount, token), ...TOKENS)).title;
  expect(await title('3000000')).toMatch(new RegExp(`3,000,000.00 EURT.*${eurt}.* 2,000,000.00 EURT`));
  expect(await title('750000')).toMatch(/750,000.00 EURT.* 1,250,000.50 EURT.* 2,000,000.00 EURT/);
  expect(await title('11', odd)).toMatch(new RegExp(`10.00 tokens.*${odd}.* 11.00 tokens`));
});

test('uses base units for a token without decimals, and never guesses them', async () => {
  const dryRun = await json('paula', ...pay('1,250,000', bare), ...BASE, '--dry-run');
  expect(dryRun).toMatchObject({ verdict: 'allowed', amountText: '1,250,000 base units', warnings: [] });
  const refused = await json('paula', ...pay('1', bare), ...TOKENS);
  expect(refused).toMatchObject({ reason: 'not_a_token', action: expect.stringContaining('base units') });
});

test("shows each balance and the caller's own limits, and no number for an unreadable balance", async () => {
  await treasury.chain.rpc('anvil_setBalance', [treasury.account, toBeHex(parseEther('1.5'))]);
  expect((await as('paula', ...pay('40'), ...TOKENS, '--mint')).stdout).toContain('Minted 40.00 EURT');
  const [{ balances }] = (await json('paula', 'balance')).accounts;
  const limits = [
    { rule: 'maxPerUserAndDay', remainingText: '749,999.50 EURT' },
    { rule: 'mint.maxPerDay', remainingText: '60.00 EURT' },
  ];
  expect(balances).toMatchObject([
    { balanceText: '1.50 coins', limits: [] },
    { token: eurt, balanceText: '7,749,999.50 EURT', pending: '0', limits },
    { token: bare, balanceText: '5,000,000 base units' },
    { token: odd, balanceText: '10.00 tokens' },
    { token: NO_CONTRACT, error: { reason: 'not_a_token' } },
  ]);
  expect(balances[4]).not.toHaveProperty('balance');
  const table = await as('paula', 'balance');
  expect([table.code, table.stdout]).toEqual([1, expect.stringMatching(`unreadable +${NO_CONTRACT}`)]);
  const own = await as('peter', 'balance', '--token', eurt, '--account', 'default');
  expect([own.code, own.stdout]).toEqual([0, expect.stringMatching(/2,000,000.00 EURT +2,000,000.00 EURT/)]);
  expect((await as('anna', 'balance', '--token', eurt)).stdout).not.toContain('maxPer');
});

test('stops at a mistaken recipient, and shows its acceptance to the approver', async () => {
  const recipients = { token_contract: eurt, zero_address: ZeroAddress, own_account: treasury.account };
  for (const [reason, recipient] of Object.entries(recipients)) {
    const args = [...pay('2000', eurt, recipient), ...TOKENS, '--reference', reason];
    const { doubts } = await json('paula', ...args, '--dry-run');
    expect(doubts).toMatchObject([{ reason }]);
    const { id } = await json('paula', ...args, '--accept', reason);
    expect((await as('anna', 'approvals')).stdout).toMatch(new RegExp(`${id}.* ${reason}`));
    expect((await as('anna', 'approvals', 'approve', id)).stderr).toContain(`Accepted doubt: ${doubts[0].message}`);
  }
});

test('explains a blocked request in readable amounts', async () => {
  const request = async () => (await json('paula', ...pay('400000'), ...TOKENS, '--reference', randomUUID())).id;
  const [first, second] = [await request(), await request()];
  await as('anna', 'approvals', 'approve', first, '--yes', ...session('anna'));
  expect((await as('anna', 'approvals')).stdout).toMatch(
    new RegExp(`${second}: .*400,000.00 EURT.* 2,000,000.00 EURT`),
  );
});

const DUST = '0.0000000000000005 EURT';

test.each([
  ['a script', false, [], 4],
  ['a script with --fail-on-warning', false, ['--fail-on-warning'], 1],
  ['a script at a terminal', true, [], 4],
])('warns %s of dust, and uses up the reference only if it pays', async (_, hasTerminal, flags, exit) => {
  if (hasTerminal) answerAtTerminal();
  const args = [...pay('500'), ...BASE, '--reference', randomUUID(), '--wait', '0'];
  const { code, stderr } = await as('paula', ...args, ...flags);
  expect([code, stderr.match(new RegExp(`Warning: .*${DUST}`, 'g'))?.length]).toEqual([exit, 1]);
  expect((await json('paula', ...args, '--dry-run')).reason).toBe(exit === 1 ? undefined : 'reference_conflict');
});

test('shows what an unmined payment will take from the balance', async () => {
  await treasury.chain.rpc('evm_setIntervalMining', [0]);
  await as('paula', ...pay('2.5', odd), ...TOKENS, '--wait', '0');
  const [{ balances }] = (await json('paula', 'balance', '--token', odd)).accounts;
  expect(balances).toMatchObject([{ balanceText: '10.00 tokens', pendingText: '2.50 tokens' }]);
});

test('lists payments and limits while the node is down, and shows no balance', async () => {
  await treasury.chain.stop();
  expect((await as('paula', 'payments')).stdout).toContain('1,250,000.50 EURT');
  const [{ balances }] = (await json('paula', 'balance')).accounts;
  for (const { balance, error } of balances) expect([balance, error.reason]).toEqual([undefined, 'node_unavailable']);
  expect(balances[1].limits).toHaveLength(2);
});
