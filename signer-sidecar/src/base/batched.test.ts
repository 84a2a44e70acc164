import { expect, test } from 'vitest';
import { batched } from './batched.ts';
import { ResponseBudget } from './response-budget.ts';

test('shares reads per source, in batches of at most 50, and gives each call its own result', async () => {
  const double = batched(async (sizes: number[], items: number[]) => {
    sizes.push(items.length);
    return items.map((item) => 2 * item);
  });
  const [one, other]: [number[], number[]] = [[], []];
  const items = Array.from({ length: 62 }, (_, at) => at);
  expect(await Promise.all(items.map((item) => double(item === 7 ? other : one, item)))).toEqual(
    items.map((item) => 2 * item),
  );
  expect([one, other]).toEqual([[50, 11], [1]]);
});

test("starts a new read for a call during a read, outside the caller's budget", async () => {
  const source = {};
  const read: (source: object, item: string) => Promise<unknown> = batched(async (_, [item]: string[]) => [
    item === 'first' ? await read(source, 'second') : [item, ResponseBudget.currentUser()],
  ]);
  expect(await new ResponseBudget('alice').run(() => read(source, 'first'))).toEqual(['second', undefined]);
});
