import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DatabaseProbe } from './database.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('reports a hanging database as unreachable before Tessera does, without blocking', async () => {
  const resolvers: ((state: DatabaseState) => void)[] = [];
  const probe = new DatabaseProbe(() => new Promise((resolve) => resolvers.push(resolve)));
  const state = async () => {
    const [found] = await Promise.all([probe.state('key'), vi.advanceTimersByTimeAsync(1_000)]);
    return found.state;
  };
  const first = probe.state('key');
  resolvers[0]!({ state: 'reachable' });
  expect(await first).toEqual({ state: 'reachable' });

  // Tessera's pool waits 30 s for a connection.
  expect(await state()).toBe('reachable');
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await state()).toBe('unreachable');
  expect(resolvers).toHaveLength(2);
  resolvers[1]!({ state: 'unreachable', message: 'it answered 500: no connection' });
  await vi.advanceTimersByTimeAsync(0);

  // Tessera's last response stays in effect during the next request.
  expect(await state()).toBe('unreachable');
  resolvers[2]!({ state: 'reachable' });
  await vi.advanceTimersByTimeAsync(0);
  expect(await state()).toBe('reachable');
});
