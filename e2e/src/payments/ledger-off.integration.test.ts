import { until } from '@quorum-operator/common/test/until.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FeedReader } from './feed.ts';
import { CHAIN, erc20, Treasury } from './treasury.ts';

const receiver = `0x${'cd'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(
  `a signer whose ledger is off, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    const treasury = new Treasury();
    const reader = new FeedReader(treasury);
    let token: string;
    treasury.follows = true;
    treasury.hasLedger = false;
    beforeAll(async () => {
      await treasury.start();
      token = await treasury.sendFromOutside(null, tokenCreation(treasury.outsider, 1_000n));
      await treasury.declare([{ name: 'p', everyone: true, tokens: [{ address: token }] }]);
    }, 240_000);
    afterAll(() => treasury.stop(), 60_000);

    const transfer = (to: string, amount: number) =>
      treasury.sendFromOutside(token, erc20.encodeFunctionData('transfer', [to, amount]));
    const ledger = (path: string, body?: object) =>
      treasury.call('alice', `/v1/ledger/${path}`, body, { scopes: 'ledger:read ledger:admin' });
    const count = async (table: string) => (await treasury.store.query(`SELECT FROM ${table}`)).length;

    /** Counts the rows of all tables once the statements have read the chain, without those that the signer's timers add. */
    async function rows(): Promise<Record<string, number>> {
      const head = await treasury.chain.getBlockNumber();
      await until(async () => (await count(`statement_scans WHERE (range #>> '{to,block}')::int >= ${head}`)) === 2);
      const tables = await treasury.store.query<{ name: string }>(
        "SELECT tablename AS name FROM pg_tables WHERE schemaname = 'public' AND tablename NOT LIKE 'audit%'",
      );
      const names = [
        ...tables.map(({ name }) => name),
        "audit WHERE entry::jsonb #>> '{purpose,kind}' NOT IN ('checkpoint', 'self-test')",
      ];
      return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await count(name)])));
    }

    test("stores no row for other accounts' transfers of a token that it follows", async () => {
      await transfer(receiver, 1);
      await reader.statement(token);
      await until(async () => (await count('event_outbox')) === 0);
      const before = await rows();
      await Promise.all([1, 2, 3].map((amount) => transfer(receiver, amount)));
      expect(await rows()).toEqual(before);
      expect(before).toMatchObject({ ledger_blocks: 0, ledger_transactions: 0, ledger_events: 0, ledger_lease: 1 });
    });

    test('keeps the statement and the events of its own account', async () => {
      await transfer(treasury.account, 100);
      const { body } = await treasury.pay('alice', { token, receiver, amount: '30', wait: 30 });
      await reader.until('funds.received', { token, amount: '100' });
      await reader.until('payment.paid', { transactionId: body.id });
      expect(await reader.statement(token)).toMatchObject({ credits: '100', debits: '30', reconciled: true });
    });

    test('refuses reports and rescans, and exports no series that a ledger alert reads', async () => {
      for (const { status, body } of [await ledger('accounts'), await ledger('rescans', { from: 0, to: 1 })]) {
        expect([status, body.reason]).toEqual([409, 'ledger_disabled']);
        expect(body.action).toContain('spec.ledger.enabled: true');
      }
      for (const index of [0, 1])
        expect((await treasury.ops(index, '/metrics')).text).not.toMatch(/quorum_ledger_(leader|lag|paused|refused)/);
    });

    test('indexes earlier blocks as soon as one gateway has the ledger on, and keeps them when it is off again', async () => {
      const sent = await treasury.chain.getTransactionCount(treasury.outsider);
      const indexed = () => count(`ledger_transactions WHERE "from" = '${treasury.outsider}'`);
      treasury.hasLedger = true;
      const other = await count("ledger_lease WHERE holder LIKE 'node-0/%'");
      await treasury.rollOut([{ name: 'default' }], [other]);
      await expect.poll(indexed).toBe(sent);

      treasury.hasLedger = false;
      await treasury.restartGateways();
      await transfer(treasury.account, 7);
      await reader.until('funds.received', { token, amount: '7' });
      expect([await indexed(), (await ledger('accounts')).body.reason]).toEqual([sent, 'ledger_disabled']);
    });
  },
);
