import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { dumpDatabase } from './dump.ts';
import { dumpStore } from './store-dump.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));

beforeAll(async () => {
  await store.whenReady();
  await store.query('CREATE TABLE history AS SELECT md5(n::text) FROM generate_series(1, 2000) n');
});
afterAll(() => store.close());

/** Also reports whether the database was free at the first write, and whether the event loop had turned by then. */
async function dump(maxPackedBytes?: number): Promise<{ text: string; first: object | undefined }> {
  const state = { isFree: false, hasYielded: false };
  let text = '';
  let first: object | undefined;
  setImmediate(() => (state.hasYielded = true));
  const watched = Object.assign(Object.create(store), {
    transaction: (work: () => Promise<void>) => store.transaction(work).then(() => (state.isFree = true)),
  });
  await dumpStore(
    watched,
    (lines) => {
      first ??= { ...state };
      text += lines;
    },
    maxPackedBytes,
  );
  return { text, first };
}

test('a small dump frees the database before it is read, and a large one streams the same lines', async () => {
  const [small, large] = [await dump(), await dump(40_000)];
  expect(small.first).toEqual({ isFree: true, hasYielded: true });
  expect(large.first).toMatchObject({ isFree: false });
  expect(large.text).toBe(small.text);
});

test('a reader that fails during a large dump frees the database', async () => {
  await expect(dumpStore(store, () => Promise.reject(new Error('gone')), 40_000)).rejects.toThrow('gone');
  expect((await dump()).text).toContain('"history":2000');
});

test('reads and writes 10 MiB of large rows in parts below 2 MiB, also where they follow small rows', async () => {
  await store.query(
    `CREATE TABLE signed AS SELECT n, repeat(md5(n::text), CASE WHEN n > 150 THEN 8192 ELSE 1 END) AS raw
     FROM generate_series(1, 190) n`,
  );
  onTestFinished(async () => void (await store.query('DROP TABLE signed')));
  const sizes: number[] = [];
  let text = '';
  await store.transaction((transaction) => {
    const query: Queries['query'] = async <Row extends object>(sql: string, parameters?: unknown[]) => {
      const rows = await transaction.query<Row>(sql, parameters);
      sizes.push(JSON.stringify(rows).length);
      return rows;
    };
    return dumpDatabase({ query }, 'signer', (lines) => {
      sizes.push(lines.length);
      text += lines;
    });
  });
  expect(Math.max(...sizes)).toBeLessThan(2 * 2 ** 20);
  const dumped = text.split('\n').flatMap((line) => (line.startsWith('{"t":"signed"') ? JSON.parse(line).r : []));
  expect(dumped).toEqual(await store.query('SELECT * FROM signed ORDER BY n'));
});
