/** Statements and events of two gateways, compared with the chain. */
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import type { Statement } from '@quorum-operator/common/contracts/statement.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { type OddToken, oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { Interface, toQuantity, ZeroAddress } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FeedReader } from './feed.ts';
import { GWEI, PricedChain } from './priced-chain.ts';
import { CHAIN, erc20, ROTATION, Treasury } from './treasury.ts';

const receiver = `0x${'cd'.repeat(20)}`;
const mint = (to: string, amount: number) =>
  new Interface(['function mint(address,uint256)']).encodeFunctionData('mint', [to, amount]);
const lines = ({ entries }: Statement) =>
  entries.map(({ kind, direction, amount }) => `${kind} ${direction} ${amount}`);
const types = (events: SignerEvent[], group: string) =>
  events.flatMap(({ type }) => (type.startsWith(group) ? type.split('.')[1] : []));

describe.skipIf(!postgresBinaries())(`statements and events on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  const reader = new FeedReader(treasury);
  treasury.follows = true;
  beforeAll(() => treasury.start(), 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const list = (tokens: string[], rules = {}) =>
    treasury.declare([{ name: 'p', everyone: true, tokens: tokens.map((address) => ({ address, ...rules })) }]);
  const pay = async (token: string, amount: number, more = {}) =>
    (await treasury.pay('alice', { token, receiver, amount: String(amount), wait: 30, ...more })).body;
  const balance = async (token: string) =>
    String(
      BigInt(await treasury.chain.call({ to: token, data: erc20.encodeFunctionData('balanceOf', [treasury.account]) })),
    );
  async function newToken(rules = {}) {
    const [token] = await treasury.newTokens(1);
    await list([token!], rules);
    return token!;
  }

  test('links a debit to its payment, hides a zero-value transfer, and reports each step once', async () => {
    const token = await newToken();
    const { id } = await pay(token, 250, { reference: '=invoice-1' });
    await treasury.sendFromOutside(token, erc20.encodeFunctionData('transfer', [treasury.account, 0]));
    const statement = await reader.statement(token);
    expect(statement).toMatchObject({
      opening: { block: 0, balance: '0', source: 'chain' },
      entries: [
        { kind: 'mint', direction: 'credit', amount: '1000000' },
        {
          direction: 'debit',
          amount: '250',
          counterparty: receiver,
          transactionId: id,
          reference: '=invoice-1',
          logIndex: 0,
        },
      ],
      closing: { balance: await balance(token) },
      ...{ credits: '1000000', debits: '250', difference: '0', reconciled: true, unrecorded: 0, hidden: 1 },
    });
    expect(lines(await reader.statement(token, { zero: 'true' })).at(-1)).toBe('transfer credit 0');
    const events = await reader.until('payment.paid', { transactionId: id });
    // A transaction can be mined before its acceptance is recorded.
    expect(types(events, 'payment').join()).toMatch(/^signed,(sent,)?mined,paid$/);
    expect(events.find(({ type }) => type === 'payment.paid')!.data).toMatchObject({
      ...{ account: 'default', token, recipient: receiver, amount: '250', received: '250', reference: '=invoice-1' },
      ...{ hash: statement.entries[1]!.hash, user: { subject: 'alice' }, amountText: '0.00025 tokens' },
    });
    await reader.until('funds.received', { token });
    expect(types(await reader.until('funds.debited', { token }), 'funds').sort()).toEqual(['debited', 'received']);
    expect((await reader.get('/v1/statement', { token, format: 'csv' })).text).toContain("'=invoice-1");
  });

  test('adds up for tokens with fees or unusual events, and shows the difference for one without events', async () => {
    const kinds: OddToken[] = ['fee', 'feeOnTop', 'notIndexed', 'fromIndexed', 'toIndexed', 'allIndexed', 'noEvent'];
    const tokens = await Promise.all(
      kinds.map((kind) => treasury.sendFromOutside(null, oddTokenCreation(kind, receiver, 0n))),
    );
    await list(tokens);
    await Promise.all(tokens.map((token) => treasury.sendFromOutside(token, mint(treasury.account, 1_000))));
    await reader.until('funds.unexplained', { token: tokens.at(-1)! });
    await Promise.all(tokens.map((token) => pay(token, 100)));
    for (const [at, token] of tokens.entries()) {
      const isSilent = kinds[at] === 'noEvent';
      expect(await reader.statement(token), kinds[at]).toMatchObject({
        closing: { balance: await balance(token) },
        ...{ difference: isSilent ? '900' : '0', reconciled: !isSilent, unrecorded: 0 },
      });
    }
    expect(lines(await reader.statement(tokens[0]!))).toEqual([
      'mint credit 1000',
      'transfer debit 10',
      'transfer debit 90',
    ]);
    await reader.until('funds.unexplained', { token: tokens.at(-1)!, direction: 'debit', amount: '100' });
  });

  test('reports every payment of a full block as paid, and a burn as such', async () => {
    const token = await newToken();
    const paid = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8, 9].map((amount) => pay(token, amount)));
    for (const { id, amount } of paid) await reader.until('payment.paid', { transactionId: id, received: amount });
    const data = erc20.encodeFunctionData('transfer', [ZeroAddress, 5]);
    await treasury.rpc('alice', 'eth_sendTransaction', [
      { from: treasury.account, to: token, data, accept: ['zero_address'] },
    ]);
    await reader.until('funds.debited', { token, kind: 'burn', amount: '5' });
  });

  test('reports a reverted payment as not paid, and an unconfirmed one as paid only once it is settled', async () => {
    const [token] = (await treasury.newTokens(1)) as [string];
    const queued = await treasury.sendFromOutside(null, oddTokenCreation('queued', treasury.account, 100n));
    await list([token, queued]);
    await treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [tokenModes.error]));
    const data = erc20.encodeFunctionData('transfer', [receiver, 5]);
    await treasury.rpc('alice', 'eth_sendTransaction', [{ from: treasury.account, to: token, data, gas: '0x20000' }]);
    await reader.until('payment.not_paid', { token, outcome: 'reverted' });
    const { transactionId } = await pay(queued, 5);
    await reader.until('payment.unconfirmed', { transactionId });
    await treasury.call('adele', `/v1/transactions/${transactionId}/settle`, { paid: true, reason: 'by phone' });
    const events = await reader.until('payment.paid', { transactionId });
    expect(types(events, 'payment').slice(-3)).toEqual(['mined', 'unconfirmed', 'paid']);
    expect(events.at(-1)!.data).toMatchObject({ by: { subject: 'adele' }, reason: 'by phone' });
  });

  test('marks a debit whose row the database lacks, and both gateways export it for the alert', async () => {
    const [token] = (await treasury.newTokens(1)) as [string];
    await treasury.declare([]);
    const { id } = await pay(token, 77);
    await reader.until('payment.paid', { transactionId: id });
    await treasury.store.query('DELETE FROM transactions WHERE id = $1', [id]);
    expect((await reader.get('/v1/statement', { token })).body.reason).toBe('token_not_followed');
    await list([token]);
    expect(await reader.statement(token)).toMatchObject({
      entries: [{}, { amount: '77', unrecorded: true }],
      unrecorded: 1,
    });
    await reader.until('funds.unrecorded_debit', { token, amount: '77' });
    const sample = `quorum_signer_recent_unrecorded_debits{account="${treasury.account}",token="${token}"} 1`;
    for (const { metrics } of treasury.gateways)
      await until(async () => (await metrics.registry.metrics()).includes(sample));
  });

  test('reports approvals, revoked votes, rejections, withdrawals and expiries', async () => {
    const token = await newToken({ approval: { count: 2, roles: ['approver'] } });
    const [signed, rejected, withdrawn, expired] = (
      await Promise.all([1, 2, 3, 4].map((each) => pay(token, each)))
    ).map(({ id }) => id);
    for (const user of ['bob', 'bob', 'carol'] as const)
      await treasury.call(user, `/v1/approvals/${signed}/approve`, { wait: 0 });
    await treasury.call('carol', `/v1/approvals/${rejected}/reject`, { reason: 'twice' });
    await treasury.call('alice', `/v1/approvals/${withdrawn}/withdraw`, {});
    await treasury.call('dave', `/v1/approvals/${expired}/approve`, {});
    await treasury.setEnabled('dave', false);
    await treasury.store.query("UPDATE approval_requests SET expires_at = now() + interval '1 second'");
    await reader.until('approval.expired', { approvalId: expired, token, amount: '4' });
    await reader.until('payment.paid', { approvalId: signed });
    const of = (id: string) => reader.events.filter(({ data }) => data.approvalId === id);
    expect([signed, rejected, withdrawn, expired].map((id) => types(of(id), 'approval'))).toEqual([
      ['requested', 'approved', 'approved', 'signed'],
      ['requested', 'rejected'],
      ['requested', 'withdrawn'],
      ['requested', 'approved', 'revoked', 'expired'],
    ]);
    expect(of(rejected)[1]!.data).toMatchObject({
      by: { subject: 'carol' },
      user: { subject: 'alice' },
      reason: 'twice',
    });
  });

  test('wakes a reader that waits for a freeze', async () => {
    const { next } = (await reader.get('/v1/events', { after: 'now' })).body;
    const waiting = reader.get('/v1/events', { after: next, wait: '60', types: 'account' });
    await treasury.call('adele', '/v1/accounts/default/freeze', { reason: 'drill' });
    expect((await waiting).body.events).toMatchObject([{ type: 'account.frozen', data: { reason: 'drill' } }]);
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});
    await reader.until('account.unfrozen', { account: 'default' });
  });

  test.each(['/v1/events', '/v1/statement'])('%s needs the payments scope or an administrator', async (path) => {
    expect((await treasury.call('adele', path)).status).toBe(200);
    const refused = (await treasury.call('alice', path)).body;
    expect(refused).toMatchObject({ status: 403, reason: 'missing_scope' });
    expect(JSON.stringify(refused)).toContain('signer:payments:read');
    expect((await treasury.call('alice', path, undefined, { scopes: 'signer:admin' })).status).toBe(403);
  });

  test.each([
    ['/v1/events', { after: '17' }],
    ['/v1/events', { after: '' }],
    ['/v1/events', { wait: '61' }],
    ['/v1/events', { types: 'payments' }],
    ['/v1/statement', { account: 'other' }],
    ['/v1/statement', { since: '2026-02-01T00:00:00Z', until: '2026-01-01T00:00:00Z' }],
  ])('%s refuses %j', async (path, query) => {
    expect((await reader.get(path, query)).body).toMatchObject({ status: 400, reason: 'invalid_params' });
  });

  test('covers all keys of a rotated account', async () => {
    const token = await newToken();
    await pay(token, 10);
    await treasury.rollOut(ROTATION.declared);
    await treasury.moveFunds(token);
    await treasury.rollOut(ROTATION.removed);
    await pay(token, 20);
    const statement = await reader.statement(token);
    expect(lines(statement)).toEqual([
      'mint credit 1000000',
      'transfer debit 10',
      'transfer internal 999990',
      'transfer debit 20',
    ]);
    expect(statement).toMatchObject({ account: 'second', closing: { balance: '999970' }, reconciled: true });
    await reader.until('funds.debited', { token, amount: '20' });
    expect(types(await reader.until('funds.moved', { token }), 'funds').sort()).toEqual([
      'debited',
      'debited',
      'moved',
      'received',
    ]);
    expect(new Set(reader.events.map(({ id }) => id)).size).toBe(reader.events.length);
  });
});

describe.skipIf(!postgresBinaries() || !process.env.GOQUORUM_BIN)(
  'the coin where gas has a price (GOQUORUM_BIN, Postgres)',
  () => {
    const treasury = new Treasury(new PricedChain());
    treasury.priced!.gcMode = 'Full';
    const reader = new FeedReader(treasury);
    treasury.follows = true;
    beforeAll(() => treasury.start(), 240_000);
    afterAll(() => treasury.stop(), 60_000);

    test('records the fees of repriced, cancelled and self-sent transactions, and reports each payment once', async () => {
      const from = treasury.account;
      await treasury.fund(from);
      const call = { from, to: receiver, nonce: '0x0', gas: '0x5208', gasPrice: toQuantity(GWEI) };
      await (
        await treasury.chain.broadcastTransaction((await treasury.rpc('adele', 'eth_signTransaction', [call])).result)
      ).wait();
      await treasury.priced!.setMinimum(2n * GWEI);
      const stuck = [];
      for (const amount of ['1000', '2000', '3000'])
        stuck.push((await treasury.pay('alice', { receiver, amount })).body.id);
      const [repriced, cancelled, byHand] = stuck;
      await treasury.declarePrice(2n * GWEI);
      await treasury.call('alice', `/v1/transactions/${repriced}/replace`, {});
      await treasury.call('alice', `/v1/transactions/${cancelled}/replace`, { cancel: true });
      const { hash } = (await treasury.call('alice', `/v1/transactions/${byHand}`)).body;
      await treasury.replaceByHand(hash, { value: toQuantity(3_000) });

      const steps = async (last: string, transactionId: string) =>
        types(await reader.until(last, { transactionId }), 'payment');
      expect(await steps('payment.paid', repriced)).toEqual(['signed', 'sent', 'repriced', 'mined', 'paid']);
      expect(await steps('payment.not_paid', cancelled)).toEqual([
        'signed',
        'sent',
        'cancelling',
        'replaced',
        'not_paid',
      ]);
      await steps('payment.paid', byHand);
      const statement = await reader.statement('native');
      const gas = (price: bigint) => `gas debit ${21_000n * price * GWEI}`;
      expect(lines(statement).slice(1)).toEqual([
        gas(1n),
        'transfer debit 1000',
        gas(2n),
        gas(2n),
        'transfer debit 3000',
        gas(2n),
      ]);
      expect(statement.entries.slice(2).map(({ transactionId }) => transactionId)).toEqual([
        repriced,
        repriced,
        cancelled,
        byHand,
        byHand,
      ]);
      const balance = String(await treasury.chain.getBalance(from));
      expect(statement).toMatchObject({ closing: { balance }, reconciled: true, unrecorded: 0 });
      const { events } = (await reader.get('/v1/events', { types: 'payment.paid,funds.unrecorded_debit' })).body;
      expect(events.map(({ data }: SignerEvent) => data.amount)).toEqual(['1000', '3000']);
    }, 240_000);

    test('reads the history again, as after an upgrade, at a node without old state', async () => {
      const { entries } = await reader.statement('native');
      const { time: since, block } = entries[2]!;
      const balance = String(await treasury.chain.getBalance(treasury.account, block - 1));
      const [token] = (await treasury.newTokens(1)) as [string];
      await treasury.priced!.restart(1);
      await treasury.store.query('TRUNCATE statement_scans, statement_entries');
      await treasury.declare([{ name: 'p', everyone: true, tokens: [{ address: token }] }]);
      expect(await reader.statement('native')).toMatchObject({ entries, reconciled: true });
      expect(await reader.statement('native', { since })).toMatchObject({
        opening: { balance, source: 'derived' },
        reconciled: true,
      });
      await reader.statement(token);
      expect(await reader.statement(token, { since })).toMatchObject({
        opening: { balance: '0', source: 'derived' },
        credits: '1000000',
        reconciled: true,
      });
    }, 240_000);
  },
);
