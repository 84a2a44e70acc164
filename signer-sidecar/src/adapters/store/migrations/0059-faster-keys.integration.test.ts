import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo } from '../migrate.ts';

test('leaves the key of every character unchanged, because indexes store the keys', async () => {
  const store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  onTestFinished(() => store.close());
  await store.whenReady();
  // Each reference has its characters twice. The last look-alike is U+1D159.
  const sql = `SELECT reference_key(repeat(string_agg(chr(point), '' ORDER BY point) || '  ', 2)) AS key
    FROM generate_series(1, x'1d1ff'::int) AS point WHERE point NOT BETWEEN x'd800'::int AND x'dfff'::int
    GROUP BY point / 64 ORDER BY point / 64`;
  const keysAt = async (version: number) => {
    await store.unguarded((queries, exec) => migrateTo(queries, exec, version));
    return store.unguarded((queries) => queries.query<{ key: string }>(sql));
  };

  const before = await keysAt(58);
  expect(before.some(({ key }) => key.startsWith('E\u0300E\u0308'))).toBe(true);
  expect(await keysAt(59)).toEqual(before);
});
