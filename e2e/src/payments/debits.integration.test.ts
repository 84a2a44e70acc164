/** Debits by other addresses, as an accountant and an administrator see them. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { ProxyProcess } from '@quorum-operator/cli/test/proxy/clients.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { AGENT_CREATION, marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { getAddress, MaxUint256, TypedDataEncoder, ZeroAddress } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { alertsOf } from './books.ts';
import { FeedReader } from './feed.ts';
import { PricedChain } from './priced-chain.ts';
import { CHAIN, Treasury } from './treasury.ts';

const ACKNOWLEDGE = '/v1/statement/acknowledge';

describe.skipIf(!postgresBinaries())(`debits by others on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury(process.env.GOQUORUM_BIN ? new PricedChain() : undefined);
  const reader = new FeedReader(treasury);
  let token: string;
  treasury.follows = true;
  beforeAll(() => treasury.start(), 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const outside = (name: string, ...values: unknown[]) => treasury.sendFromOutside(token, marketCall(name, ...values));
  // A statement takes no session.
  const plugin = async (...args: string[]) =>
    quorum(
      ...args,
      '--token',
      token,
      ...(await treasury.login('adele')).slice(0, args[0] === 'statement' ? -2 : undefined),
    );
  const expectAlerts = (count: number, kind?: 'unexplained') =>
    expect.poll(() => alertsOf(treasury, token, kind), { timeout: 30_000, interval: 500 }).toEqual([count, count]);

  beforeEach(async () => {
    token = await treasury.sendFromOutside(null, marketTokenCreation());
    await treasury.declare([
      { name: 'clerks', roles: ['payer'], tokens: [{ address: token }] },
      { name: 'trade', users: [{ subject: 'dave' }], methods: ['eth_sendTransaction', 'eth_signTypedData_v4'] },
    ]);
    await outside('move', ZeroAddress, treasury.account, 500_000, 1);
    await reader.statement(token);
  }, 60_000);

  test('links debits to an allowance and a permit, and not to the payment in which one was taken', async () => {
    const { account: from, outsider } = treasury;
    await (treasury.priced ? treasury.fund(from) : treasury.chain.send('anvil_setBalance', [from, '0x1']));
    const agent = await treasury.sendFromOutside(null, AGENT_CREATION);
    const approve = (user: 'alice' | 'dave', amount: number) =>
      treasury.rpc(user, 'eth_sendTransaction', [{ from, to: token, data: marketCall('approve', agent, amount) }]);
    const { result: hash } = await approve('dave', 100_000);
    const message = { owner: from, spender: outsider, value: '700', nonce: 0, deadline: String(MaxUint256) };
    const types = { Permit: Object.keys(message).map((name, at) => ({ name, type: at < 2 ? 'address' : 'uint256' })) };
    const domain = { verifyingContract: token };
    await treasury.rpc('dave', 'eth_signTypedData_v4', [from, { types, primaryType: 'Permit', domain, message }]);
    await Promise.all([
      treasury.sendFromOutside(agent, marketCall('arm', token, marketCall('transferFrom', from, outsider, 90_000))),
      outside('permit', from, outsider, 700),
    ]);
    await outside('transferFrom', from, outsider, 700);
    const { id } = (await treasury.pay('dave', { receiver: agent, amount: '1', reference: 'invoice/77', wait: 30 }))
      .body;

    const { entries } = await reader.statement(token);
    expect(entries.slice(1)).toMatchObject([
      { amount: '700', authorization: { kind: 'permit', digest: TypedDataEncoder.hash(domain, types, message) } },
      { amount: '90000', balanceAfter: '409300', authorization: { kind: 'allowance', spender: agent, hash } },
    ]);
    const events = await reader.until('funds.debited', { token, amount: '90000' });
    expect(JSON.stringify([entries, events])).not.toMatch(new RegExp(`${id}|invoice/77`));
    await reader.until('funds.debited', { transactionId: id, amount: '1', reference: 'invoice/77' });
    expect((await plugin('statement')).code).toBe(0);
    expect((await approve('alice', 1)).error.data.rule).toBe('tokens');
  });

  test("a payer under token rules revokes an allowance with the runbook's command", async () => {
    const { account, outsider } = treasury;
    if (treasury.priced) await treasury.fund(account);
    await outside('permit', account, outsider, 700);
    const proxy = new ProxyProcess([...(await treasury.login('alice')), '--port', '0']);
    onTestFinished(async () => void (await proxy.stop('SIGKILL')));
    const runbook = readFileSync(join(repository, 'docs/runbooks/alerts/QuorumUnrecordedDebit.md'), 'utf8');
    const values: Record<string, string> = {
      'proxy-url': await proxy.url,
      account,
      token,
      spender: getAddress(outsider),
    };
    const script = /```sh\n([^`]+)/.exec(runbook)![1]!.replace(/<([\w-]+)>/g, (_, name) => values[name]!);
    const { stdout } = await promisify(execFile)('sh', ['-c', script], { env: { PATH: process.env.PATH } });
    await treasury.chain.waitForTransaction(JSON.parse(stdout).result);
    await expect(outside('transferFrom', account, outsider, 1)).rejects.toThrow('reverted');
  });

  test('an administrator ends the alert of one debit with an audited reason, and the next debit alerts again', async () => {
    await outside('move', treasury.account, treasury.outsider, 300, 2);
    const { hash, logIndex } = (await reader.statement(token)).entries[1]!;
    const body = { token, hash, reason: 'court order 17' };
    const refusals = [
      await treasury.call('alice', ACKNOWLEDGE, body, { scopes: 'signer:admin' }),
      await treasury.call('adele', ACKNOWLEDGE, body, { session: false }),
      await treasury.call('adele', ACKNOWLEDGE, body),
      await treasury.call('adele', ACKNOWLEDGE, { ...body, all: true, reason: ' ' }),
      await treasury.call('adele', ACKNOWLEDGE, { ...body, token: 'native' }),
    ];
    expect(refusals.map((reply) => reply.body.reason)).toEqual([
      'administrator_required',
      'session_required',
      'invalid_params',
      'invalid_params',
      'no_such_debit',
    ]);
    expect(await plugin('acknowledge', hash, '--log-index', `${logIndex}`, '--reason', body.reason)).toMatchObject({
      code: 0,
    });
    expect((await plugin('statement')).code).toBe(4);
    for (const reason of ['its fee', 'a later thought']) await plugin('acknowledge', hash, '--all', '--reason', reason);
    await expectAlerts(0);
    expect(await plugin('statement')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/adele.*court order 17.*its fee/s),
    });
    const audited = await treasury.store.query<{ entry: string }>(
      `SELECT entry FROM audit WHERE entry LIKE '%"acknowledgement"%' ORDER BY created_at`,
    );
    expect(audited.map(({ entry }) => JSON.parse(entry))).toMatchObject(
      [body.reason, 'its fee'].map((reason) => ({
        who: { subject: 'adele' },
        purpose: { token, hash, amount: '300', reason },
      })),
    );
    await reader.until('account.debit_acknowledged', { hash, reason: 'its fee' });
    await outside('move', treasury.account, treasury.outsider, 300, 1);
    await expectAlerts(1);
  });

  test('an acknowledged difference ends its alert, and the period stays unreconciled', async () => {
    await outside('setBalance', treasury.account, 1);
    await expectAlerts(1, 'unexplained');
    const { block } = (await reader.statement(token)).differences![0]!;
    await plugin('acknowledge', `${block}`, '--reason', 'unwrapped');
    await expectAlerts(0, 'unexplained');
    expect(await plugin('statement')).toMatchObject({
      code: 3,
      stdout: expect.stringMatching(/UNEXPLAINED +-4,999.99.*unwrapped/s),
    });
  });
});
