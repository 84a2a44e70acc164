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
