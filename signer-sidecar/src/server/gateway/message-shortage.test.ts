import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CLIENT_GRACE_MS, MemoryPool } from '../../base/memory-pool.ts';
import { shortageHandler } from './message-shortage.ts';
import { chargePartialMessages } from './partial-messages.ts';

const MIB = 1024 * 1024;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A stand-in for a WebSocket and its connection. */
class Client extends EventEmitter {
  readonly CLOSED = 3;
  readonly readyState = 1;
  paused = false;
  refused = false;

  constructor(pool: MemoryPool, user: string) {
    super();
    const onShortage = shortageHandler(this as never, pool, () => (this.refused = true));
    chargePartialMessages(this as never, this as never, pool.open(user), onShortage);
  }

  pause = () => (this.paused = true);
  resume = () => (this.paused = false);
  receive = (mib: number) => this.emit('data', { length: mib * MIB });
}

/** Four messages fill the pool, and then each gets another chunk. */
function burst(pool = new MemoryPool({ limit: 16 * MIB, reserve: 8 * MIB })) {
  const clients = ['a', 'b', 'c', 'd'].map((user) => new Client(pool, user));
  for (const mib of [4, 0.25]) for (const client of clients) client.receive(mib);
  expect(clients.map(({ refused }) => refused)).toEqual([true, false, true, true]);
  const closeRefused = () => {
    for (const client of clients) if (client.refused) client.emit('close');
  };
  return { pool, waiting: clients[1]!, closeRefused };
}

test('completes one of the messages that fill the pool together, in each burst', () => {
  const { pool, waiting, closeRefused } = burst();
  expect(waiting.paused).toBe(true);
  closeRefused();
  waiting.receive(0.5);
  waiting.emit('message');
  vi.runAllTimers();
  expect([waiting.paused, waiting.refused, pool.bytes]).toEqual([false, false, 0]);
  expect(burst(pool).waiting.paused).toBe(true);
});

test('refuses the waiting message if no refused connection closes, and does not resume it later', () => {
  const { waiting, closeRefused } = burst();
  vi.advanceTimersByTime(CLIENT_GRACE_MS / 2);
  closeRefused();
  expect([waiting.paused, waiting.refused]).toEqual([true, true]);
});

test('lets another message wait after the waiting connection closes', () => {
  const { pool, waiting } = burst();
  waiting.emit('close');
  const next = new Client(pool, 'e');
  next.receive(4);
  expect([next.paused, next.refused, vi.getTimerCount()]).toEqual([true, false, 1]);
});
