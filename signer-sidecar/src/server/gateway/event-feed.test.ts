import { expect, test } from 'vitest';
import { upstreamUnavailable } from '../../base/errors.ts';
import { failure, success } from '../../base/jsonrpc.ts';
import { MemoryPool } from '../../base/memory-pool.ts';
import { EventFeed, interestOf, type Listener } from './event-feed.ts';

const [A, B] = ['aa', 'bb'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];
const [X, Y] = ['cc', 'dd'].map((byte) => `0x${byte.repeat(32)}`) as [string, string];
const logAt = (blockNumber: string) => ({ address: A, topics: [X, Y], blockNumber });
const eventOf = (subscription: string, result: unknown): string =>
  `${JSON.stringify({ jsonrpc: '2.0', method: 'eth_subscription', params: { subscription, result } })}\n`;

function setUp() {
  const feed = new EventFeed(new MemoryPool({ limit: 1, reserve: 0 }));
  const atNode = new Set<Listener>();
  const received: string[] = [];
  const subscribe = (id: string, params: unknown[], response = success(null, '0x1')) =>
    feed.subscribe(
      id,
      interestOf(params)!,
      { notify: (event) => received.push(String(event)), lost: () => received.push(`lost ${id}`) },
      (listener) => {
        atNode.add(listener);
        return { call: async () => response, close: () => atNode.delete(listener) };
      },
    );
  const emit = (result: unknown) => [...atNode].at(-1)!.notify(Buffer.from(eventOf('0x1', result)));
  return { feed, atNode, received, subscribe, emit };
}

test.each<[object | null, boolean]>([
  [null, true],
  [{ address: [B, A.toUpperCase()] }, true],
  [{ address: B }, false],
  [{ address: A, addreſs: B }, false],
  [{ topics: [null, [X, Y]] }, true],
  [{ topics: [[Y, null, 5], []] }, true],
  [{ topics: [Y] }, false],
  [{ topics: [X, Y, null] }, false],
  [{ fromBlock: '0x5', toBlock: '0x5' }, true],
  [{ fromBlock: '0x6' }, false],
  [{ fromBlock: '0x0', toBlock: '0x4' }, false],
])('a subscription to %j receives the log: %s', async (criteria, matches) => {
  const { subscribe, emit, received } = setUp();
  await subscribe('a', ['logs', criteria]);
  emit(logAt('0x5'));
  expect(received).toEqual(matches ? [eventOf('a', logAt('0x5'))] : []);
});

test('holds one subscription at the node for different criteria, until the last subscriber leaves', async () => {
  const { feed, subscribe, atNode } = setUp();
  await Promise.all([subscribe('a', ['logs', { address: A }]), subscribe('b', ['logs', { address: B }])]);
  feed.unsubscribe('a');
  expect(atNode.size).toBe(1);
  feed.unsubscribe('b');
  expect(atNode.size).toBe(0);
});

test('starts a subscriber that joins amid the logs of a block with the next block', async () => {
  const { subscribe, emit, received } = setUp();
  await subscribe('a', ['logs', { address: B }]);
  emit(logAt('0x5'));
  await subscribe('b', ['logs', {}]);
  emit(logAt('0x5'));
  emit(logAt('0x6'));
  expect(received).toEqual([eventOf('b', logAt('0x6'))]);
});

test('reports a lost connection to every subscriber, and reconnects for the next subscriber', async () => {
  const { feed, subscribe, emit, atNode, received } = setUp();
  for (const id of ['a', 'b']) await subscribe(id, ['newHeads']);
  for (const listener of atNode) listener.lost();
  await subscribe('c', ['newHeads']);
  for (const id of ['a', 'b']) feed.unsubscribe(id);
  emit('head');
  expect(received).toEqual(['lost a', 'lost b', eventOf('c', 'head')]);
});

test("returns the node's refusal, and asks again for the next subscriber", async () => {
  const { subscribe, atNode } = setUp();
  const refusal = failure(null, upstreamUnavailable(undefined));
  expect([await subscribe('a', ['newHeads'], refusal), atNode.size]).toEqual([refusal, 0]);
  expect(await subscribe('b', ['newHeads'])).toBeUndefined();
});
