import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { EmbeddedStore } from './embedded.ts';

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
