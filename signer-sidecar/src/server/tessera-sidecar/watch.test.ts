import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Tessera } from './tessera.ts';
import { TesseraWatch, type TesseraWatchParts } from './watch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('reports a read-only database, keeps the pod ready and retries the write soon', async () => {
  const testWrite = vi.fn<() => Promise<string | undefined>>().mockResolvedValue('it answered 500');
  const watch = new TesseraWatch({
    tessera: { up: async () => true, facts: async () => ({ publicKeys: ['key'] }), testWrite },
    p2p: { database: async () => ({ state: 'reachable' }), servedCertificate: async () => undefined },
    introductions: { ensure: () => true },
    publicKeys: ['key'],
    log: pino({ level: 'silent' }),
  });
  const after = async (seconds: number) => {
    await vi.advanceTimersByTimeAsync(seconds * 1_000);
    return (await watch.get()).database;
  };
  await after(0);
  expect(await after(3)).toEqual({ state: 'readOnly', message: 'it answered 500' });
  expect(await watch.ready()).toBe(true);
  testWrite.mockResolvedValue(undefined);
  await after(11);
  expect(await after(3)).toEqual({ state: 'reachable' });
  // After a successful write, the next one is ten minutes later.
  for (let minute = 0; minute < 9; minute++) await after(60);
  expect(testWrite).toHaveBeenCalledTimes(2);
  await after(120);
  expect(testWrite).toHaveBeenCalledTimes(3);
});

it('the pod is not ready and writes nothing while its database is foreign', async () => {
  const testWrite = vi.fn(async () => undefined);
  const watch = new TesseraWatch({
    tessera: { up: async () => true, facts: async () => ({ publicKeys: ['key'] }), testWrite },
    p2p: { database: async () => ({ state: 'reachable' }), servedCertificate: async () => undefined },
    introductions: { ensure: () => true },
    identityCheck: { poll: async () => undefined, identity: { state: 'foreign' }, mayServe: false },
    publicKeys: ['key'],
    log: pino({ level: 'silent' }),
  });
  expect([await watch.ready(), (await watch.get()).identity]).toEqual([false, { state: 'foreign' }]);
  expect(testWrite).not.toHaveBeenCalled();
});

it('the sidecar is not ready until the peers are registered', async () => {
  let introduced = false;
  const watch = new TesseraWatch({
    tessera: {
      up: async () => true,
      facts: async () => ({ publicKeys: ['key'] }),
      testWrite: async () => undefined,
    },
    p2p: { database: async () => ({ state: 'reachable' }), servedCertificate: async () => undefined },
    introductions: { ensure: () => introduced },
    publicKeys: ['key'],
    log: pino({ level: 'silent' }),
  });
  expect(await watch.ready()).toBe(false);
  introduced = true;
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await watch.ready()).toBe(true);
});

function watching(change: Partial<TesseraWatchParts['tessera']>, parts: Partial<TesseraWatchParts> = {}) {
  const watch = new TesseraWatch({
    tessera: {
      up: async () => true,
      facts: async () => ({ publicKeys: ['key'] }),
      testWrite: async () => undefined,
      ...change,
    },
    p2p: { database: async () => ({ state: 'reachable' }), servedCertificate: async () => undefined },
    introductions: { ensure: () => true },
    publicKeys: ['key'],
    log: pino({ level: 'silent' }),
    ...parts,
  });
  return async (seconds: number): Promise<string> => {
    await vi.advanceTimersByTimeAsync(seconds * 1_000);
    const observation = watch.get();
    await vi.advanceTimersByTimeAsync(1_000);
    return (await observation).database.state;
  };
}

it('never reports a full database as healthy after startup', async () => {
  expect(await watching({ testWrite: async () => 'it answered 500' })(0)).toBe('readOnly');
});

it('reports a hanging write and starts no second one', async () => {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const testWrite = vi.fn(() => promise);
  const after = watching({ testWrite });
  await after(0);
  expect([await after(11), await after(60)]).toEqual(['readOnly', 'readOnly']);
  resolve(undefined);
  expect(await after(3)).toBe('reachable');
  expect(testWrite).toHaveBeenCalledTimes(1);
});

it('counts a write without a response as failed', async () => {
  const tessera = new Tessera(() => Promise.reject(new Error('socket hang up')));
  expect(await tessera.testWrite()).toContain('socket hang up');
});

it('immediately detects a database that returns read-only after an outage', async () => {
  let database: DatabaseState = { state: 'reachable' };
  let refusal: string | undefined;
  const p2p = { database: async () => database, servedCertificate: async () => undefined };
  const after = watching({ testWrite: async () => refusal }, { p2p });
  expect(await after(0)).toBe('reachable');
  database = { state: 'unreachable', message: 'failover' };
  await after(3);
  [database, refusal] = [{ state: 'reachable' }, 'read-only transaction'];
  expect(await after(3)).toBe('readOnly');
});

it('immediately detects a nearly full volume, and its expansion', async () => {
  let free = 2 ** 30;
  const after = watching({}, { freeBytes: async () => free });
  expect(await after(0)).toBe('reachable');
  free = 4096;
  expect(await after(3)).toBe('readOnly');
  free = 2 ** 30;
  expect(await after(3)).toBe('reachable');
});
