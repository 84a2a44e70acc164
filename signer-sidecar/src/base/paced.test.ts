import { expect, onTestFinished, test, vi } from 'vitest';
import { mapPaced, paced } from './paced.ts';

/** Returns a step that takes `ms` on a fake clock, and returns whether the event loop has turned since this call. */
function stepOf(ms: number): () => boolean {
  let [now, hasTurned] = [performance.now(), false];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => new Promise((resolve) => setImmediate(() => resolve(clock.mockRestore()))));
  setImmediate(() => {
    hasTurned = true;
  });
  return () => {
    now += ms;
    return hasTurned;
  };
}

test('runs short steps in one turn of the event loop', async () => {
  expect(await mapPaced([1, 2, 3], stepOf(1))).toEqual([false, false, false]);
});

test('lets the event loop turn between long steps of concurrent callers', async () => {
  const step = stepOf(15);
  expect(await Promise.all([paced(step), paced(step), paced(step)])).toEqual([false, false, true]);
});
