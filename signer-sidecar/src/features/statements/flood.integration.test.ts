import { beforeEach, describe, expect, test } from 'vitest';
import { marketCall } from '../../../test/erc20/market.ts';
import {
  alerts,
  anvil,
  catchUp,
  events,
  mine,
  node,
  own,
  payer,
  setUpScans,
  statement,
  store,
  submit,
  token,
} from '../../../test/statements/scan-fixture.ts';
import { answerTooLarge } from '../../base/errors.ts';
import { pruneEvents } from '../events/rows.ts';
import { QUARTER_MS } from './combining.ts';
import { combineOldPostings } from './entry-rows.ts';

const credit = (amount: number, times = 1) => submit({ data: marketCall('move', payer, own, amount, times) });
const debit = (amount: number, times = 1) => submit({ data: marketCall('move', own, payer, amount, times) });
const rows = async () => (await store.query('SELECT 1 FROM statement_entries')).length;

describe("another member's flood", { timeout: 120_000 }, () => {
  let quarter: number;
  setUpScans();
  beforeEach(async () => {
    await credit(1_000);
    quarter = Math.ceil((Date.parse(await mine()) + 1) / QUARTER_MS) * QUARTER_MS;
    await anvil.rpc('evm_setNextBlockTimestamp', [quarter / 1_000]);
    await catchUp();
  });

  async function combineAfter(quarters: number) {
    while (await combineOldPostings(store, quarter + quarters * QUARTER_MS));
  }

  test('of zero-value transfers is counted in two rows per quarter of an hour', async () => {
    for (let block = 0; block < 6; block += 1) {
      await credit(0, 500);
      await debit(0, 3);
      await mine();
    }
    await catchUp();
    await combineAfter(1.9);
    expect(await rows()).toBe(1 + 6 * 2);
    await combineAfter(2);
    expect(await rows()).toBe(3);
    expect(await statement(token)).toMatchObject({ hidden: 3_018, entries: [{}], unrecorded: 0, reconciled: true });
    expect(await events()).toEqual(['funds.received credit 1000']);
  });

  test('at the size limit hides neither a real credit nor a theft, even once the events are deleted', async () => {
    await credit(250);
    await debit(70);
    let time = '';
    for (let block = 0; block < 3; block += 1) time = await credit(1, 300).then(() => mine());
    await catchUp(1);
    expect((await events()).slice(1, 4)).toEqual([
      'funds.received credit 250',
      'funds.unrecorded_debit debit 70',
      'funds.received credit 300',
    ]);
    expect((await statement(token, { until: time })).reconciled).toBe(true);
    await pruneEvents(store, 1);
    await combineAfter(2);
    expect(await alerts()).toBe(1);
    expect(await statement(token, { since: new Date(quarter).toISOString() })).toMatchObject({
      entries: [
        { amount: '250', counterparty: payer },
        { unrecorded: true },
        { amount: '900', count: 900, balanceAfter: '2080' },
      ],
      reconciled: true,
    });
    expect((await statement(token, { until: time })).gaps).toMatchObject([{ reason: 'entries_combined' }]);
  });

  test.each([
    [0, 0],
    [2, 1],
  ])(
    'of debits of %i that no gateway can forward leaves the other transactions, and raises %i alerts',
    async (amount, count) => {
      node.alter = (_method, _params, result) => {
        if (JSON.stringify(result).length > 50_000) throw answerTooLarge(50_000);
        return result;
      };
      await debit(amount, 200);
      await credit(900);
      await mine(10);
      await catchUp();
      expect(await statement(token)).toMatchObject({ credits: '1900', difference: String(-200 * amount) });
      expect(await alerts()).toBe(count);
    },
  );
});
