/** Generates concurrent requests at two gateways from a seed, and checks the rules against the chain. */
import { setTimeout as sleep } from 'node:timers/promises';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { alertsOf, expectStatements, expectTotals, readAllEvents, THIEF } from './books.ts';
import { type Invoice, Invoices, SILENT } from './invoices.ts';
import { payDuringKills } from './kills.ts';
import { PricedChain } from './priced-chain.ts';
import { ReaderProcess } from './reader-process.ts';
import { CHAIN, erc20, Treasury, type User } from './treasury.ts';

const RUNS = process.env.QUORUM_NIGHTLY === '1' ? 60 : 8;
const KILLS = process.env.QUORUM_NIGHTLY === '1' ? 20 : 4;
const CATCH_UP = { timeout: 90_000, interval: 500 };
const SEED = Number(process.env.QUORUM_SEED ?? 4711);
const APPROVERS: User[] = ['bob', 'carol', 'dave'];

const timing = { gateway: fc.constantFrom(0, 1), delayMs: fc.nat(150) };
const decision = fc.record({
  ...timing,
  user: fc.constantFrom<User>('alice', 'bob', 'carol', 'dave'),
  action: fc.oneof({ arbitrary: fc.constant('approve'), weight: 6 }, fc.constantFrom('reject', 'withdraw')),
});
const payment = fc.record({
  ...timing,
  user: fc.constantFrom<User>('alice', 'bob'),
  path: fc.constantFrom('rest', 'rest', 'twice', 'rpc', 'offline'),
  amount: fc.integer({ min: 1, max: 100 }),
  reference: fc.constantFrom('a', 'b', undefined, undefined, undefined, undefined),
  decisions: fc.array(decision, { minLength: 2, maxLength: 6 }),
});
const scenario = fc.record({
  maxPerTransaction: fc.integer({ min: 70, max: 100 }),
  maxPerDay: fc.constantFrom<number>(100, 500, 2_000),
  maxPerUserAndDay: fc.constantFrom<number>(100, 400, 2_000),
  above: fc.integer({ min: 35, max: 60 }),
  count: fc.constantFrom(1, 2),
  /** The freeze begins when the payment with this index has finished. */
  freezeAfter: fc.option(fc.nat(23), { nil: undefined, freq: 2 }),
  payments: fc.array(payment, { minLength: 24, maxLength: 24 }),
});
type Scenario = typeof scenario extends fc.Arbitrary<infer Value> ? Value : never;
type Payment = Scenario['payments'][number];

/** Each payment has its own recipient, which identifies it on the chain. */
const recipientOf = (index: number) => `0x${(0x1000 + index).toString(16).padStart(40, '0')}`;

describe.skipIf(!postgresBinaries())(`concurrent payments at two gateways on ${CHAIN} (Postgres)`, () =>
  concurrentPayments(new Treasury()),
);

describe.skipIf(!postgresBinaries() || !process.env.GOQUORUM_BIN)(
  'concurrent payments where gas has a price (GOQUORUM_BIN, Postgres)',
  () => concurrentPayments(new Treasury(new PricedChain())),
);

function concurrentPayments(treasury: Treasury) {
  const seen = new Set<string>();

  beforeAll(async () => {
    treasury.follows = true;
    await treasury.start();
    if (treasury.priced) for (const key of ['default', 'second'] as const) await treasury.fund(treasury.addressOf(key));
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  async function send(token: string, index: number, { user, path, amount, reference, ...rest }: Payment) {
    const { gateway, delayMs, decisions } = rest;
    await sleep(delayMs);
    const receiver = recipientOf(index);
    if (path === 'rpc' || path === 'offline') {
      const fields = {
        from: treasury.account,
        to: token,
        data: erc20.encodeFunctionData('transfer', [receiver, amount]),
      };
      const { result, error } = await (path === 'rpc'
        ? treasury.rpc(user, 'eth_sendTransaction', [fields], { gateway })
        : treasury.rpc(user, 'eth_signTransaction', [{ ...fields, nonce: '0xffff' }], { gateway }));
      seen.add(error?.data.rule ?? error?.data.reason ?? path);
      return { signedOffline: path === 'offline' && result !== undefined, closed: false };
    }
    const body = { token, receiver, amount: String(amount), reference: reference && `${token}/${reference}` };
    const gateways = path === 'twice' ? [0, 1] : [gateway];
    const replies = await Promise.all(
      gateways.map((at) => treasury.pay(user, body, { gateway: at, key: token + index })),
    );
    for (const { body: reply } of replies) seen.add(reply.rule ?? reply.reason ?? reply.state);
    const id = replies.find((reply) => reply.body.state === 'awaiting_approval')?.body.id;
    const decide = async ({ user: by, action, ...at }: Payment['decisions'][number]) => {
      await sleep(at.delayMs);
      const { status, body: reply } = await treasury.call(
        by,
        `/v1/approvals/${id}/${action}`,
        action === 'approve' ? { wait: 0 } : {},
        at,
      );
      seen.add(reply.approvalId && status < 300 ? 'approved' : (reply.rule ?? reply.reason ?? reply.state));
      return action !== 'approve' && status === 200;
    };
    const closed = id !== undefined && (await Promise.all(decisions.map(decide))).includes(true);
    return { signedOffline: false, closed };
  }

  /** Returns the account's next nonce at the moment when the freeze has returned. */
  async function freeze(): Promise<number> {
    expect((await treasury.call('adele', '/v1/accounts/default/freeze', {})).status).toBe(200);
    return treasury.nextNonce();
  }

  async function check(token: string, { payments, above, count, freezeAfter, ...limits }: Scenario) {
    const rules = Object.fromEntries(Object.entries(limits).map(([name, limit]) => [name, String(limit)]));
    const approval = { above: String(above), count, roles: ['approver'] };
    const methods = ['eth_sendTransaction' as const, 'eth_signTransaction' as const];
    await treasury.declare([
      { name: 'p', roles: ['payer'], methods, tokens: [{ address: token, ...rules, approval }] },
    ]);
    const sends = payments.map((each, index) => send(token, index, each));
    const [frozenAt, ...results] = await Promise.all([sends[freezeAfter ?? -1]?.then(freeze), ...sends]);
    if (frozenAt !== undefined) expect(await treasury.nextNonce()).toBe(frozenAt);
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});

    const onChain = await treasury.transfersOnChain(token);
    const signed = payments.filter((each, index) => {
      const transfers = onChain.filter(({ to }) => to === recipientOf(index)).map(({ amount }) => Number(amount));
      expect([[], ...(results[index]!.closed ? [] : [[each.amount]])]).toContainEqual(transfers);
      return transfers.length > 0 || results[index]!.signedOffline;
    });
    const sum = (list: Payment[]) => list.reduce((total, { amount }) => total + amount, 0);
    expect(sum(signed)).toBeLessThanOrEqual(limits.maxPerDay);
    for (const user of ['alice', 'bob']) {
      expect(sum(signed.filter((each) => each.user === user))).toBeLessThanOrEqual(limits.maxPerUserAndDay);
    }
    const isRest = ({ path }: Payment) => path === 'rest' || path === 'twice';
    for (const each of signed) {
      expect(each.amount).toBeLessThanOrEqual(limits.maxPerTransaction);
      if (each.amount <= above) continue;
      const approvals = each.decisions.filter(({ user, action }) => action === 'approve' && user !== each.user);
      const approvers = APPROVERS.filter((approver) => approvals.some(({ user }) => user === approver));
      expect(isRest(each) ? approvers.length : 0).toBeGreaterThanOrEqual(count);
    }
    const references = signed.filter(isRest).flatMap(({ reference }) => reference ?? []);
    expect(references).toEqual([...new Set(references)]);
  }

  test(`never exceeds a limit, pays twice, or signs unapproved or frozen (seed ${SEED})`, async () => {
    const tokens = await treasury.newTokens(RUNS);
    // A failure depends on timing, so shrinking would mislead.
    const options = { seed: SEED, numRuns: RUNS, endOnFailure: true, unbiased: true };
    // These runs reach each limit and a signed approval, in whatever order the requests arrive.
    const loose = {
      ...fc.sample(scenario, options)[0]!,
      maxPerDay: 9_999,
      maxPerUserAndDay: 9_999,
      freezeAfter: undefined,
    };
    const tight = { ...loose, maxPerTransaction: 100, above: 100 };
    const examples: [Scenario][] = [
      [{ ...loose, count: 1 }],
      [{ ...tight, maxPerDay: 400 }],
      [{ ...tight, maxPerUserAndDay: 200 }],
    ];
    await fc.assert(
      fc.asyncProperty(scenario, (generated) => check(tokens.pop()!, generated)),
      { ...options, examples },
    );
    // The runs must have reached the rules that they check, and met no fault.
    const reached = [
      'sent',
      'approved',
      'maxPerDay',
      'maxPerUserAndDay',
      'reference_conflict',
      'approval',
      'own_request',
    ];
    expect([...seen]).toEqual(expect.arrayContaining(reached));
    expect(seen).not.toContain('internal');
  }, 900_000);

  test(`reports each transfer once, and alerts only for the theft, while gateways and the reader are killed (seed ${SEED})`, async () => {
    const reader = new ReaderProcess(treasury);
    onTestFinished(async () => {
      await reader.kill();
      treasury.spawns = false;
      await treasury.restartGateways();
    }, 120_000);
    treasury.spawns = true;
    await treasury.restartGateways();
    const { token, accepted } = await payDuringKills(treasury, reader, SEED, KILLS);
    const debits = await treasury.transfersOnChain(token);
    expect(debits.filter(({ to }) => to === treasury.outsider).length).toBeGreaterThan(1);
    const onChain = debits
      .filter(({ to }) => to !== THIEF && to !== treasury.outsider)
      .map(({ to, amount }) => `${to} ${amount}`)
      .sort();
    expect(onChain).toEqual(accepted.sort());

    const events = await vi.waitFor(async () => {
      const read = reader.events();
      const paid = read.filter(({ type, data }) => type === 'payment.paid' && data.token === token);
      expect(paid.map(({ data }) => `${data.recipient} ${data.received}`).sort()).toEqual(onChain);
      await expectTotals(treasury, read, [token]);
      expect(read).toEqual(await readAllEvents(treasury));
      expect(await alertsOf(treasury, token)).toEqual([1, 1]);
      return read;
    }, CATCH_UP);
    const types = new Set(events.filter(({ data }) => (data.token ?? token) === token).map(({ type }) => type));
    expect([...types]).toEqual(expect.arrayContaining(['approval.signed', 'approval.rejected', 'funds.received']));
    expect(types).not.toContain('funds.unexplained');
    expect(events.filter(({ type }) => type === 'funds.unrecorded_debit')).toMatchObject([
      { data: { counterparty: THIEF } },
    ]);
    await expectStatements(treasury, token, SEED);
  }, 900_000);

  test(`pays each invoice once while keys, users and policies change, and the record matches the chain (seed ${SEED})`, async () => {
    const invoices = new Invoices(treasury);
    async function reconcile(invoice: Invoice): Promise<number> {
      const payments = await invoices.record(invoice);
      const balance = await invoices.balance(invoice);
      const about = JSON.stringify({ invoice, payments });
      expect(balance, about).toBeOneOf([0, invoice.net]);
      const holders = payments.filter(({ outcome }) => outcome !== 'not_moved' && outcome !== 'reverted');
      expect(holders.length, about).toBeLessThanOrEqual(1);
      const [holder] = holders;
      if (holder?.outcome === 'unconfirmed') {
        expect(SILENT, about).toContain(invoice.kind);
        const settlement = { paid: balance > 0, reason: "the payee's statement" };
        // A settlement is refused while the node is too slow to supply the evidence.
        await vi.waitFor(async () => {
          const { status, text } = await treasury.call('adele', `/v1/transactions/${holder.id}/settle`, settlement);
          expect(status, text + about).toBe(200);
        }, CATCH_UP);
      } else expect(holder?.settlement ? invoice.net : Number(holder?.received ?? 0), about).toBe(balance);
      return balance;
    }

    await invoices.payDuringChanges(SEED);
    await Promise.all(invoices.all.map(reconcile));
    await invoices.payTheRest();
    const balances = await Promise.all(invoices.all.map(reconcile));
    const reasons = [...invoices.seen];
    expect(balances, reasons.join()).toEqual(invoices.all.map(({ net }) => net));
    expect(reasons).toEqual(expect.arrayContaining(['awaiting_approval', 'reference_conflict']));
    if (treasury.priced) expect(reasons).toEqual(expect.arrayContaining(['by hand', 'repriced', 'cancelled']));
    for (const reason of ['internal', 'invalid_params', 'unknown_account', 'retired_account'])
      expect(reasons).not.toContain(reason);

    const records = await Promise.all(invoices.all.map((invoice) => invoices.record(invoice)));
    await vi.waitFor(async () => {
      const events = await readAllEvents(treasury);
      await expectTotals(treasury, events, [...new Set(invoices.all.map(({ token }) => token))]);
      for (const [index, { kind, token, payee, net }] of invoices.all.entries()) {
        const outcomes = events.filter(({ data }) => data.token === token && data.recipient === payee && data.outcome);
        const about = JSON.stringify({ kind, outcomes });
        expect(
          outcomes.filter(({ type }) => type === 'payment.paid'),
          about,
        ).toHaveLength(net > 0 ? 1 : 0);
        for (const { id, outcome } of records[index]!)
          expect(outcomes.findLast(({ data }) => data.transactionId === id)?.data.outcome, about).toBe(outcome);
        const unexplained = events.filter(({ type, data }) => type === 'funds.unexplained' && data.token === token);
        // The odd tokens create their supply without an event, which is booked in block 1.
        // The events of `relayed` come from another contract, which statements do not read.
        if (!SILENT.includes(kind) && kind !== 'relayed')
          expect(
            unexplained.filter(({ data }) => data.block !== 1),
            kind,
          ).toEqual([]);
      }
    }, CATCH_UP);
  }, 900_000);
}
