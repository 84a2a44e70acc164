import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { insertTransactions } from '../transactions/rows.ts';
import { ACTIONS } from './actions.ts';
import { outdatedChanges } from './outdated.ts';
import { insertChange } from './rows.ts';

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

test('runs the rule of a waiting change again only after its user has changed', async () => {
  const name = { organization: 'alpha', signer: 'signer' };
  const ids = Array.from({ length: 20 }, () => randomUUID());
  await store.query("INSERT INTO organizations VALUES ('alpha', 1)");
  await store.query("INSERT INTO users SELECT id, 'alpha', 'i', id, 'user', 'active' FROM unnest($1::uuid[]) AS id", [
    ids,
  ]);
  const changes: string[] = [];
  for (const id of ids) {
    const change = {
      kind: 'disable',
      terms: { params: { id } },
      required: 2,
      requester: { issuer: 'i', subject: 's' },
    } as const;
    changes.push(await insertChange(store, name, change, { summary: '', lines: [] }));
  }
  const check = async () => {
    let statements = 0;
    const query: Queries['query'] = (sql, parameters) => {
      statements += 1;
      return store.query(sql, parameters);
    };
    const transaction = {
      ...name,
      queries: { query },
      administrators: [],
      voters: [],
      status: { record: { required: 2 } },
    };
    return { outdated: (await outdatedChanges(transaction as never)).map(({ id }) => id), statements };
  };
  expect(await check()).toEqual({ outdated: [], statements: 22 });
  expect(await check()).toEqual({ outdated: [], statements: 2 });
  await store.query("UPDATE users SET state = 'disabled' WHERE id = $1", [ids[7]]);
  expect(await check()).toEqual({ outdated: [changes[7]], statements: 3 });
});
