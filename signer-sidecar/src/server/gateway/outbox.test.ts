import { EventEmitter } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { WebSocket } from 'ws';
import * as garbage from '../../base/garbage.ts';
import { MemoryPool } from '../../base/memory-pool.ts';
import { Outbox } from './outbox.ts';
import { SharedBytes } from './shared-bytes.ts';

const MIB = 1024 * 1024;

test.each([1, 50])('an event for %i subscribers counts once towards the next garbage collection', (subscribers) => {
  const noted = vi.spyOn(garbage, 'noteLargeMessage');
  onTestFinished(() => noted.mockRestore());
  const pool = new MemoryPool({ limit: 64 * MIB, reserve: 0 });
  const rest = new SharedBytes(Buffer.alloc(7 * MIB), pool);
  for (let index = 0; index < subscribers; index++) {
    const client = Object.assign(new EventEmitter(), { OPEN: 1, readyState: 1, send: () => {} });
    onTestFinished(() => void client.emit('close'));
    const outbox = new Outbox(client as unknown as WebSocket, pool, { user: `user-${index}`, hasSent: false });
    expect(outbox.event(Buffer.from('{'), rest)).toBe('queued');
  }
  expect(noted.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0) / MIB).toBeCloseTo(7, 1);
});
