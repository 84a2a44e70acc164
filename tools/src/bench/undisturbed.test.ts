import { expect, it } from 'vitest';
import { coreTime, undisturbed } from './undisturbed.ts';

const STAT = 'cpu  100 1 50 800 9 0 10 30 5 0\ncpu0 100 1 50 800 9 0 10 30 5 0\n';

it('reads what the hypervisor took', () => {
  expect(coreTime(STAT)).toEqual({ total: 1000, stolen: 30 });
});

/** Measurements 1, 2, 3 and so on, in each of which so many of a hundred ticks are stolen. */
async function measured(stolen: readonly number[]): Promise<{ result: number; lines: number }> {
  let [times, looks, taken] = [0, 0, 0];
  const lines: string[] = [];
  const now = () => {
    if (looks++ % 2 === 1) taken += stolen[times - 1]!;
    return { total: Math.floor(looks / 2) * 100, stolen: taken };
  };
  const result = await undisturbed(
    async () => ++times,
    (line) => lines.push(line),
    now,
  );
  return { result, lines: lines.length };
}

it.each([
  ['a quiet measurement counts at once', [0], 1, 0],
  ['a disturbed one is made again', [9, 30, 0], 3, 2],
  ['the least disturbed counts where none is quiet', [9, 30, 8, 5, 7, 9], 4, 6],
] as const)('%s', async (_, stolen, result, lines) => {
  expect(await measured(stolen)).toEqual({ result, lines });
});
