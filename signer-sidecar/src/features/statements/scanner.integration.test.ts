/** Scans on anvil, which can lose blocks and set balances, with the embedded database. */
import { type Statement, statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { getCreateAddress, toQuantity, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { tokenCreation } from '../../../test/erc20/token.ts';
import { TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { type ChainClient, getHead, getNonce } from '../../adapters/geth/chain.ts';
import { transferData } from '../../adapters/geth/erc20.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { TokenUnits } from '../../adapters/geth/token-units.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { Accounts, bindAccounts } from '../accounts/accounts.ts';
import { readFeed } from '../events/feed.ts';
import { publishEvents } from '../events/rows.ts';
import { followHoldings, type StatementContext } from './holdings.ts';
import { readScans } from './rows.ts';
import { blockIdOf, NATIVE } from './scan.ts';
import { Scanner } from './scanner.ts';
import { type StatementQuery, writeStatement } from './statement.ts';

const payer = `0x${'cd'.repeat(20)}`;

describe('statements', { timeout: 120_000 }, () => {
  let anvil: TestChain;
  let node: Upstream;
  let store: EmbeddedStore;
  let context: StatementContext;
  let own: string;
  let token: string;
  /** The node has no state between the genesis and this block. */
  let prunedBelow: number;

  const chain: ChainClient = {
    batch: (calls) => node.batch(calls),
    async call(method, params) {
      const block = /call|Balance|Code|Count/.test(method) ? Number(params[1]) : 0;
      if (block > 0 && block < prunedBelow)
        throw new UpstreamRpcError(method, { code: -32000, message: 'missing trie node' });
      return node.call(method, params);
    },
  };

  beforeAll(async () => {
    store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
    anvil = await TestChain.start('istanbul', ['--no-mining', '--auto-impersonate']);
    node = new Upstream(anvil.url);
    await anvil.rpc('anvil_setBlockTimestampInterval', [10]);
    await anvil.rpc('anvil_setBalance', [payer, '0xffffff']);
    await store.whenReady();
  }, 120_000);
  afterAll(() => Promise.all([node.close(), anvil.stop(), store.close()]));

  beforeEach(async () => {
    await store.query('TRUNCATE statement_scans, statement_entries, events, event_outbox');
    prunedBelow = 0;
    own = Wallet.createRandom().address.toLowerCase();
    token = getCreateAddress({ from: payer, nonce: await getNonce(node, payer) }).toLowerCase();
    await send({ from: payer, data: tokenCreation(payer, 1_000n) });
    const accounts = new Accounts([{ name: 'default', address: own, keyId: '01' }]);
    await bindAccounts(store, accounts, { chainId: 1, genesisSha256: 'a', configHash: 'b' });
    const policies = {
      engine: { snapshot: () => ({ policies: [], settings: {}, statementTokens: [token] }) },
    } as never;
    context = { store, chain, state: undefined, accounts, policies, units: new TokenUnits(node) };
  });

  /** Returns the time of the last block. */
  async function mine(blocks = 1) {
    await anvil.rpc('anvil_mine', [toQuantity(blocks)]);
    return blockIdOf(await getHead(node)).time;
  }
  async function send(fields: object) {
    await anvil.rpc('eth_sendTransaction', [{ gas: '0x100000', gasPrice: '0x0', ...fields }]);
    return mine();
  }
  const move = (asset: string, amount: number, from = payer, to = own) =>
    send(
      asset === NATIVE
        ? { from, to, value: toQuantity(amount) }
        : { from, to: asset, data: transferData(to, BigInt(amount)) },
    );
  const prune = async () => (prunedBelow = Number((await getHead(node)).number));

  async function catchUp() {
    const scanner = () => new Scanner(context, Infinity);
    do await followHoldings(context);
    while ((await scanner().forwards()) || (await scanner().backwards()));
  }
  async function statement(asset: string, period: Partial<StatementQuery> = {}): Promise<Statement> {
    const parts: string[] = [];
    const query = { account: context.accounts.all()[0]!, token: asset, withDecoys: false, ...period };
    await writeStatement(context, query, statementJson, async (text) => void parts.push(text));
    return JSON.parse(parts.join(''));
  }
  async function events() {
    await publishEvents(store);
    const page = await readFeed({ ...context, log: pino({ level: 'silent' }) }, { after: undefined, limit: 100 });
    return page.events.map(({ type, data }) => `${type} ${data.direction} ${data.amount}`);
  }

  test.each(['token', 'coin'])('reads the history of a %s in pieces at a node without old state', async (kind) => {
    const asset = kind === 'coin' ? NATIVE : token;
    await move(asset, 100);
    await mine(70);
    const since = await move(asset, 30, own, payer);
    const until = await move(asset, 5);
    await mine(70);
    await prune();
    expect(await statement(asset, { since, until })).toMatchObject({
      ...{ complete: false, gaps: [{ reason: 'history_unread' }], entries: [], reconciled: false },
      closing: { source: 'unproven' },
    });
    await Promise.all([catchUp(), catchUp()]);
    expect(await statement(asset, { since, until })).toMatchObject({
      opening: { balance: '100', source: 'derived' },
      entries: [{ time: since, amount: '30', counterparty: payer, unrecorded: true }],
      closing: { balance: '70', source: 'derived' },
      reconciled: true,
    });
    expect((await events()).sort()).toEqual([
      'funds.received credit 100',
      'funds.received credit 5',
      'funds.unrecorded_debit debit 30',
    ]);
  });

  test('reads no history of the coin for a new key', async () => {
    await mine(200);
    token = NATIVE;
    await followHoldings(context);
    await new Scanner(context, Infinity).backwards();
    expect(await readScans(store)).toMatchObject([{ range: { from: { block: 0 } } }]);
  });

  test('shows a change without a transfer, and proves no balance between the two comparisons', async () => {
    await catchUp();
    await move(NATIVE, 10);
    await anvil.rpc('anvil_setBalance', [own, '0x11']);
    const inside = await mine(2);
    await mine(2);
    await catchUp();
    const after = await move(NATIVE, 1);
    await catchUp();
    await prune();
    expect(await statement(NATIVE)).toMatchObject({ credits: '11', difference: '7', reconciled: false });
    expect(await statement(NATIVE, { until: inside })).toMatchObject({
      closing: { source: 'unproven' },
      reconciled: false,
    });
    expect(await statement(NATIVE, { since: after })).toMatchObject({ opening: { balance: '17' }, reconciled: true });
    expect((await events())[1]).toBe('funds.unexplained credit 7');
  });

  test('shows the difference if the database lacks an entry', async () => {
    for (const amount of [1, 2, 4]) await move(token, amount);
    await catchUp();
    await store.query('DELETE FROM statement_entries WHERE amount = 2');
    expect(await statement(token)).toMatchObject({ difference: '2', reconciled: false });
  });

  test('takes back the entries of blocks that the chain has lost', async () => {
    await catchUp();
    await move(token, 1);
    const snapshot = await anvil.rpc('evm_snapshot');
    await move(token, 2);
    await move(NATIVE, 3);
    await catchUp();
    await anvil.rpc('evm_revert', [snapshot]);
    await move(token, 4);
    await mine();
    expect((await statement(token)).complete).toBe(false);
    await catchUp();
    expect(await statement(token)).toMatchObject({ entries: [{ amount: '1' }, { amount: '4' }], reconciled: true });
    expect(await statement(NATIVE)).toMatchObject({ entries: [], reconciled: true });
    expect((await events()).slice(3).sort()).toEqual([
      'funds.received credit 4',
      'funds.reversed debit 2',
      'funds.reversed debit 3',
    ]);
  });

  test('says that a period is unread at the size limit, or has not ended, and goes on without a gap', async () => {
    await catchUp();
    await move(token, 9);
    await expect(new Scanner(context, 1).forwards()).rejects.toThrow('spec.ledger.maxSize');
    const { gaps } = await statement(token, { until: '2999-01-01T00:00:00Z' });
    expect(gaps.map(({ reason }) => reason)).toEqual(['recent_unread', 'period_open']);
    await catchUp();
    expect(await statement(token)).toMatchObject({ credits: '9', reconciled: true });
    expect((await statement(token, { since: '2999-01-01T00:00:00Z' })).reconciled).toBe(false);
  });
});
