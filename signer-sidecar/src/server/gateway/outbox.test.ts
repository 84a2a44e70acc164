import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { WebSocket } from 'ws';
import * as garbage from '../../base/garbage.ts';
import { MemoryPool } from '../../base/memory-pool.ts';
import { Outbox } from './outbox.ts';
import { SharedBytes } from './shared-bytes.ts';

const MIB = 1024 * 1024;

/** The client's stand-in accepts each write at once. */
function connect(pool: MemoryPool, user: string) {
  const sent: Buffer[] = [];
  const send = (part: Buffer, _options: object, done: () => void) => {
    sent.push(part);
    process.nextTick(done);
  };
  const client = Object.assign(new EventEmitter(), { OPEN: 1, readyState: 1, send });
  onTestFinished(() => void client.emit('close'));
  return { sent, outbox: new Outbox(client as unknown as WebSocket, pool, { user, hasSent: false }) };
}

test('a large event lets other work run while it is sent, and arrives whole before the next', async () => {
  const pool = new MemoryPool({ limit: 64 * MIB, reserve: 0 });
  const { sent, outbox } = connect(pool, 'user');
  const events = [Buffer.alloc(7 * MIB, 'large'), Buffer.from('next')];
  for (const event of events) outbox.event(event);
  await nextTurn();
  expect(Buffer.concat(sent).length).toBeLessThan(MIB);
  await expect.poll(() => pool.bytes).toBe(0);
  expect(Buffer.concat(sent).equals(Buffer.concat(events))).toBe(true);
});

test.each([1, 50])('an event for %i subscribers counts once towards the next garbage collection', (subscribers) => {
  const noted = vi.spyOn(garbage, 'noteLargeMessage');
  onTestFinished(() => noted.mockRestore());
  const pool = new MemoryPool({ limit: 64 * MIB, reserve: 0 });
  const rest = new SharedBytes(Buffer.alloc(7 * MIB), pool);
  for (let index = 0; index < subscribers; index++) {
    expect(connect(pool, `user-${index}`).outbox.event(Buffer.from('{'), rest)).toBe('queued');
  }
  expect(noted.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0) / MIB).toBeCloseTo(7, 1);
});
