import { expect, onTestFinished, test, vi } from 'vitest';
import { Repeater } from './repeater.ts';

test.each([
  ['during a run', 250, 50],
  ['during a pause', 350, 0],
])('pauses after each run, and a stop %s waits for that run and starts no other', async (_, stopAt, waits) => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const starts: number[] = [];
  const repeater = new Repeater();
  repeater.start(() => {
    starts.push(Date.now());
    return new Promise((resolve) => setTimeout(resolve, 100));
  }, 100);
  await vi.advanceTimersByTimeAsync(stopAt);
  const stopped = repeater.stop().then(() => Date.now());
  await vi.advanceTimersByTimeAsync(1_000);
  expect([starts, await stopped]).toEqual([[0, 200], stopAt + waits]);
});

test('runs tasks at the same multiples of their period, in turns, and a hanging one stops neither', async () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const starts = { hanging: [] as number[], quick: [] as number[] };
  const [first, second] = [new Repeater(), new Repeater()];
  first.startInterval(() => new Promise(() => starts.hanging.push(Date.now())), 1_000);
  await vi.advanceTimersByTimeAsync(300);
  second.start(async () => starts.quick.push(Date.now()), 1_000);
  await vi.advanceTimersByTimeAsync(2_000);
  await Promise.all([first.stop(), second.stop()]);
  expect(starts).toEqual({ hanging: [1_000, 2_000], quick: [300, 1_050, 2_050] });
});
