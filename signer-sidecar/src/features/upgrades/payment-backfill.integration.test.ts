import { randomUUID } from 'node:crypto';
import { Transaction } from 'ethers';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { transferData } from '../../adapters/geth/erc20.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { listTransactions } from '../payments/history-rows.ts';
import { insertTransactions, type NewTransaction } from '../transactions/rows.ts';
import { backfillPayments } from './payment-backfill.ts';

const log = pino({ level: 'silent' });
const [address, token, recipient] = ['aa', 'bb', 'cc'].map((byte) => `0x${byte.repeat(20)}`) as [
  string,
  string,
  string,
];

test('makes the transfers of an earlier release searchable, across several pages', async () => {
  const store = new EmbeddedStore('memory://', log);
  onTestFinished(() => store.close());
  await store.whenReady();
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [address]);
  let nonce = 0;
  const row = (fields: object, more: Partial<NewTransaction> = {}): NewTransaction => {
    const raw = Transaction.from({ type: 0, ...fields }).unsignedSerialized;
    const common = { requestHash: '', hash: '', issuer: 'i', subject: 's', node: 'n' };
    return { id: randomUUID(), address, nonce: nonce++, purpose: 'request', raw, ...common, ...more };
  };
  const privateSend = { args: { privateFor: [] }, manager: 't' } as never;
  await insertTransactions(store, [
    ...Array.from({ length: 450 }, (_, at) => row({ to: token, data: transferData(recipient, BigInt(at)) })),
    row({ to: recipient, value: 7n }),
    row({ to: token, data: '0x1234' }),
    row({ data: '0x00' }),
    row({ to: address, data: transferData(recipient, 1n) }, { privateSend }),
  ]);
  await backfillPayments(store, log, new AbortController().signal);
  const list = (filters: object) => listTransactions(store, undefined, { limit: 200, ...filters });
  expect(await store.query('SELECT count(*)::int AS count FROM payments')).toEqual([{ count: 451 }]);
  expect(await list({ token, recipient, minAmount: '449' })).toMatchObject([{ token, recipient, amount: '449' }]);
  expect(await list({ token: 'native' })).toMatchObject([{ recipient, amount: '7' }]);
});
