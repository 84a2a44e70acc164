import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { EmbeddedStore } from './embedded.ts';

test('a checkpoint that fails ends the process with a word why, and the next start has all that was committed', async () => {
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
    // an error of a statement is no reason to end
    await expect(store.query('SELECT 1 / 0')).rejects.toThrow('division by zero');
    // it cannot be written, as on a full disk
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
