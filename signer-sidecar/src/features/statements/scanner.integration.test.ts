import { toQuantity } from 'ethers';
import { describe, expect, test } from 'vitest';
import { marketCall } from '../../../test/erc20/market.ts';
import {
  anvil,
  catchUp,
  context,
  events,
  mine,
  newToken,
  node,
  own,
  payer,
  prune,
  send,
  setUpScans,
  statement,
  store,
  token,
} from '../../../test/statements/scan-fixture.ts';
import { ReaderGoneError } from '../../base/streamed-response.ts';
import { followHoldings } from './holdings.ts';
import { readScans } from './rows.ts';
import { NATIVE } from './scan.ts';
import { Scanner } from './scanner.ts';

const move = (asset: string, amount: number, from = payer, to = own) =>
  send(asset === NATIVE ? { from, to, value: toQuantity(amount) } : { from, data: marketCall('transfer', to, amount) });
const setBalance = (amount: number) => send({ data: marketCall('setBalance', own, amount) });

describe('statements', { timeout: 120_000 }, () => {
  setUpScans();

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
    await followHoldings(context, [NATIVE]);
    await new Scanner(context, Infinity).backwards();
    expect(await readScans(store)).toMatchObject([{ range: { from: { block: 0 } } }]);
  });

  test('shows a change without a transfer, and proves no balance between the two comparisons', async () => {
    await catchUp();
    await move(NATIVE, 10);
    await anvil.rpc('anvil_setBalance', [own, '0x11']);
    const inside = await mine(2);
    await mine(2);
    await prune();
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

  test('lists changes that cancel out on their own dates, also after their events are gone', async () => {
    await catchUp();
    const times = [];
    for (const amount of [5, 0]) {
      await mine(3);
      times.push(await setBalance(amount));
      await mine(4);
      await catchUp();
    }
    await store.query('TRUNCATE events, event_outbox');
    const differences = [
      { time: times[0], direction: 'credit', amount: '5' },
      { time: times[1], direction: 'debit', amount: '5' },
    ];
    expect(await statement(token)).toMatchObject({ differences, entries: [], difference: '0', reconciled: false });
    expect(await statement(token, { since: times[1] })).toMatchObject({
      differences: [differences[1]],
      difference: '-5',
    });
    expect((await statement(token, { until: times[0] })).reconciled).toBe(true);
  });

  test('has the right running balance in a period that begins within a difference', async () => {
    await catchUp();
    await setBalance(5);
    const since = await setBalance(7);
    await catchUp();
    await move(token, 10);
    await catchUp();
    expect(await statement(token, { since })).toMatchObject({
      opening: { balance: '5' },
      differences: [{ amount: '2' }],
      entries: [{ balanceAfter: '17' }],
    });
  });

  test.each([
    ['hybrid', { entries: [{ amount: '1' }], reconciled: true }],
    ['nft', { entries: [], differences: [{ amount: '1' }], reconciled: false }],
  ] as const)('books no token ID of the kind %s as an amount', async (kind, expected) => {
    await newToken(kind);
    await move(token, 1);
    await catchUp();
    expect(await statement(token)).toMatchObject(expected);
  });

  test.each([1, 20])('finds a private credit in a head without its bloom, %i blocks after the scan', async (blocks) => {
    await catchUp();
    await store.query("UPDATE statement_scans SET tessera = 't' WHERE token = $1", [token]);
    await mine(blocks);
    await move(token, 3);
    node.alter = (method, [filter], result) =>
      method === 'eth_getLogs' && 'address' in (filter as object) ? [] : result;
    while (await new Scanner(context, Infinity).forwards());
    expect(await events()).toEqual(['funds.received credit 3']);
  });

  test('reconciles a running period up to the newest block, and lets the next period meet an open one', async () => {
    const time = await move(token, 9);
    await catchUp();
    const future = '2999-01-01T00:00:00Z';
    expect(await statement(token, { until: future })).toMatchObject({ reconciled: false, reconciledUpTo: time });
    expect(await statement(token, { since: future })).not.toHaveProperty('reconciledUpTo');
    const { period, closing } = await statement(token);
    await move(token, 1);
    const unread = await statement(token, { until: future });
    expect([unread.gaps.map(({ reason }) => reason), unread.reconciledUpTo]).toEqual([
      ['recent_unread', 'period_open'],
      undefined,
    ]);
    await expect(statement(token, { hasLeft: () => true })).rejects.toThrow(ReaderGoneError);
    await catchUp();
    expect(await statement(token, { since: period!.until })).toMatchObject({
      opening: closing,
      entries: [{ balanceAfter: '10' }],
    });
  });
});
