import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { addSpending, pruneSpending, readSpending } from './spending-rows.ts';

test('keeps the totals of every day that is current in some time zone, and deletes earlier ones', async () => {
  const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
  onTestFinished(() => store.close());
  await store.whenReady();
  const address = `0x${'a'.repeat(40)}`;
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [address]);
  const spent = await store.transaction(async (queries) => {
    // The database's clock stands still during a transaction.
    const [{ now }] = (await queries.query('SELECT now()')) as [{ now: Date }];
    const days = [-2, -1, 0, 1].map((days) => new Date(now.getTime() + days * 86_400_000).toISOString().slice(0, 10));
    const totals = days.map((day) => ({ policy: 'p', asset: '', day, user: '', amount: 5n }));
    await addSpending(queries, address, totals);
    await pruneSpending(queries);
    const kept = await readSpending(queries, address, [{ asset: '', user: '' }]);
    return days.map((day) => kept.find((total) => total.day === day)?.amount ?? 0n);
  });
  expect(spent).toEqual([0n, 5n, 5n, 5n]);
});
