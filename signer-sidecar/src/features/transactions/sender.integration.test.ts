import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { KnownNode } from '../../adapters/geth/forward/nodes.ts';
import { inBatches, sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { Freezes } from '../freezes/freezes.ts';
import { Sender } from './sender.ts';

const GOQUORUM_LIMIT = 5 * 1024 * 1024;
/** A transaction of the pool's maximum size, 128 KiB. */
const large = (index: number) =>
  `0x${index
    .toString(16)
    .padStart(4, '0')
    .repeat(64 * 1024)}`;
const all = Array.from({ length: 64 }, (_, index) => large(index));

let server: Server;
let node: KnownNode;
let chain: ChainClient;
let limit: number;
let taken: string[];
let requests: number;

beforeAll(async () => {
  server = createServer(async (request, response) => {
    const body = await buffer(request);
    requests += 1;
    if (body.length > limit) {
      response.writeHead(413).end('content length too large');
      return;
    }
    const calls = JSON.parse(body.toString()) as { id: number; params: [string] }[];
    taken.push(...calls.map(({ params }) => params[0]));
    response.end(JSON.stringify(calls.map(({ id }) => ({ jsonrpc: '2.0', id, result: '0x' }))));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  node = new KnownNode('own', true, new Upstream(url), url);
  chain = {
    call: (method, params) => node.request((upstream) => upstream.call(method, params)),
    batch: (calls) => node.request((upstream) => upstream.batch(calls)),
  };
});
afterAll(async () => {
  await node.upstream.close();
  server.close();
});
beforeEach(() => {
  limit = GOQUORUM_LIMIT;
  taken = [];
  requests = 0;
});

test('sends 64 large transactions in order, in batches within the size limit', async () => {
  const outcomes = await sendRaw(chain, all);
  expect(outcomes).toEqual(all.map(() => ({ kind: 'accepted', known: false })));
  expect(taken).toEqual(all);
  expect(requests).toBe(inBatches(all).length);
});

test('splits batches for a node with a lower limit and keeps the node marked up', async () => {
  limit = 600_000;
  const outcomes = await sendRaw(chain, all.slice(0, 7));
  expect(outcomes).toHaveLength(7);
  expect(taken).toEqual(all.slice(0, 7));
  expect(node.up).toBe(true);
});

test('refuses a single oversized transaction without blocking the others', async () => {
  limit = 600_000;
  const outcomes = await sendRaw(chain, [all[0]!, `0x${'ee'.repeat(limit)}`, all[1]!]);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['accepted', 'refused', 'accepted']);
  expect(taken).toEqual([all[0], all[1]]);
  expect(node.up).toBe(true);
});

test('defers the remaining transactions when the node stops responding', async () => {
  let attempts = 0;
  const dying: ChainClient = {
    ...chain,
    batch: async (calls) => {
      attempts += 1;
      if (attempts > 1) throw new Error('gone');
      return chain.batch(calls);
    },
  };
  const outcomes = await sendRaw(dying, all);
  const [first] = inBatches(all);
  expect(outcomes.map(({ kind }) => kind)).toEqual(
    all.map((_, index) => (index < first!.length ? 'accepted' : 'later')),
  );
  expect(attempts).toBe(2);
});

test('inBatches keeps the order, groups small transactions and isolates an oversized one', () => {
  const raws = ['0x01', '0x02', `0x${'00'.repeat(3_000_000)}`, '0x03'];
  expect(inBatches(raws)).toEqual([raws.slice(0, 2), [raws[2]], [raws[3]]]);
  expect(inBatches([])).toEqual([]);
  for (const batch of inBatches(all)) expect(batch.join('').length).toBeLessThanOrEqual(2_000_000);
});

test.each([
  ['drops the connection once', 1, 'accepted', 2],
  ['is down', 9, 'refused', 3],
])("retries a private transaction when the node's Tessera %s", async (_, failures, kind, tries) => {
  const message =
    'unable to submit request (method:POST,path:/sendsignedtx). Cause: Post "https://tessera:9101/sendsignedtx": EOF';
  let attempts = 0;
  const send = async () => (++attempts <= failures ? { error: { code: -32000, message } } : { result: '0x1' });
  expect(await sendPrivate({ send }, '0x', {} as never, 1)).toMatchObject({ kind });
  expect(attempts).toBe(tries);
});

test('does not retry a private transaction that Tessera refuses', async () => {
  let attempts = 0;
  const send = async () => {
    attempts += 1;
    return { error: { code: -32000, message: '404 status: unknown payload' } };
  };
  expect(await sendPrivate({ send }, '0x', {} as never, 1)).toMatchObject({ kind: 'refused' });
  expect(attempts).toBe(1);
});

test("sends only the signer's own transaction if the account was frozen since their release", async () => {
  const freeze = { address: '0xa1', issuer: 'idp', subject: 'adele', reason: null, created_at: new Date(0) };
  const store = { query: async () => [freeze] } as never;
  const privates = { send: async (raw: string) => ({ result: taken.push(raw) }) };
  const sender = new Sender({ chain, privates, store, freezes: new Freezes(store) } as never);
  const send = (nonce: number, isOwn: boolean, privateSend?: object) => {
    const transaction = { id: '', nonce, raw: `0x0${nonce}`, releasedAt: performance.now() - 1_000, privateSend };
    return sender.send(freeze.address, transaction as never, isOwn);
  };
  const outcomes = await Promise.all([send(1, false), send(2, true), send(3, false, {})]);
  await sender.drain();
  expect(outcomes.map(({ kind }) => kind)).toEqual(['held', 'accepted', 'held']);
  expect(taken).toEqual(['0x02']);
});
