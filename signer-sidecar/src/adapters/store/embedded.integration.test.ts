import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { EmbeddedStore } from './embedded.ts';

// The periodic check must not reach the database that the first test leaves after a PANIC.
vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
afterAll(() => void vi.useRealTimers());

test('exits with a log message when a checkpoint fails, and recovers committed data on restart', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'embedded-'));
  const lines: string[] = [];
  const log = pino({ level: 'fatal' }, { write: (line) => lines.push(line) });
  const exit = vi.spyOn(process, 'exit').mockImplementation((code) => {
    throw new Error(`exit ${code}`);
  });
  try {
    const store = new EmbeddedStore(directory, log);
    await store.whenReady();
    await store.query('CREATE TABLE kept AS SELECT 1 AS one');
    // An ordinary statement error must not exit the process.
    await expect(store.query('SELECT 1 / 0')).rejects.toThrow('division by zero');
    // Make the checkpoint file unwritable, as on a full disk.
    const blocked = join(directory, 'pg_logical/replorigin_checkpoint.tmp');
    mkdirSync(blocked);
    await expect(store.query('CHECKPOINT')).rejects.toThrow('exit 1');
    expect(lines.join('')).toContain('free space');
    rmSync(blocked, { recursive: true });
    const next = new EmbeddedStore(directory, log);
    await next.whenReady();
    expect(await next.query('SELECT one FROM kept')).toEqual([{ one: 1 }]);
    await next.close();
  } finally {
    exit.mockRestore();
    rmSync(directory, { recursive: true, force: true });
  }
});

test('recycles its write-ahead log while it runs', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'embedded-'));
  vi.clearAllTimers();
  const store = new EmbeddedStore(directory, pino({ level: 'silent' }));
  onTestFinished(async () => {
    await store.close();
    rmSync(directory, { recursive: true, force: true });
  });
  await store.whenReady();
  for (let round = 0; round < 5; round += 1) {
    await store.query(`SELECT pg_logical_emit_message(true, '', repeat('x', 1000000)) FROM generate_series(1, 40)`);
    await vi.advanceTimersToNextTimerAsync();
    await store.query('SELECT 1');
  }
  // Without checkpoints there are 13 segments of 16 MiB.
  expect(readdirSync(join(directory, 'pg_wal')).filter((name) => /^[0-9A-F]{24}$/.test(name)).length).toBeLessThan(9);
});

test('yields to the event loop between concurrent queries, also after one has failed', async () => {
  const store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  onTestFinished(() => store.close());
  await store.whenReady();
  const order: string[] = [];
  const slow = (name: string) => store.query('SELECT pg_sleep(0.03)').then(() => order.push(name));
  const all = Promise.all([slow('first'), store.query('SELECT 1 / 0').catch(() => undefined), slow('last')]);
  setImmediate(() => order.push('other request'));
  await all;
  expect(order).toEqual(['first', 'other request', 'last']);
});
