import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { insertTransactions } from '../transactions/rows.ts';
import { ACTIONS } from './actions.ts';

const [address, token, recipient] = ['a', 'b', 'c'].map((digit) => `0x${digit.repeat(40)}`) as [string, string, string];
const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));

beforeAll(async () => {
  await store.whenReady();
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [address]);
}, 120_000);
afterAll(() => store.close());

test("describes the settlement of a public payment with its terms, and a private one's without, even if recorded", async () => {
  const summaries: string[] = [];
  const ids = [randomUUID(), randomUUID()];
  for (const [nonce, id] of ids.entries()) {
    const privateSend = nonce === 0 ? undefined : { manager: 't', args: { privateFor: [] } };
    const signed = { id, address, nonce, privateSend, requestHash: '', raw: '0x', hash: '0x01', node: 'n' };
    const payment = { token, recipient, amount: '4711', reference: 'invoice' };
    await insertTransactions(store, [{ ...signed, payment, purpose: 'request', issuer: 'i', subject: 's' }]);
    const transaction = { queries: store, units: { read: async () => undefined } };
    const request = { params: { id }, body: { paid: false, reason: 'asked' } };
    summaries.push((await (await ACTIONS.settle.rule(transaction as never, request as never))!.describe()).summary);
  }
  expect(summaries).toEqual([
    expect.stringMatching(new RegExp(`4,?711 .* to ${recipient} with reference invoice`)),
    `Record private payment ${ids[1]} as not paid, so that it can be paid again.`,
  ]);
});
