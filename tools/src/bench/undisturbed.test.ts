import { expect, it } from 'vitest';
import { coreTime, undisturbed } from './undisturbed.ts';

const STAT = 'cpu  100 1 50 800 9 0 10 30 5 0\ncpu0 100 1 50 800 9 0 10 30 5 0\n';

it('parses total and steal time from /proc/stat', () => {
  expect(coreTime(STAT)).toEqual({ total: 1000, stolen: 30 });
});

/** Runs `undisturbed` on measurements that return 1, 2, 3, …, with `stolen[i]` of 100 ticks stolen in each. */
async function measured(stolen: readonly number[]): Promise<{ result: number; lines: number }> {
  let [times, reads, taken] = [0, 0, 0];
  const lines: string[] = [];
  const now = () => {
    if (reads++ % 2 === 1) taken += stolen[times - 1]!;
    return { total: Math.floor(reads / 2) * 100, stolen: taken };
  };
  const result = await undisturbed(
    async () => ++times,
    (line) => lines.push(line),
    now,
  );
  return { result, lines: lines.length };
}

it.each([
  ['accepts a measurement without steal time at once', [0], 1, 0],
  ['repeats a measurement with steal time', [9, 30, 0], 3, 2],
  ['keeps the least disturbed measurement if all have steal time', [9, 30, 8, 5, 7, 9], 4, 6],
] as const)('%s', async (_, stolen, result, lines) => {
  expect(await measured(stolen)).toEqual({ result, lines });
});
