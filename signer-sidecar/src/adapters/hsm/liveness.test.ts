import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Liveness } from './liveness.ts';
import { defaultTuning } from './tuning.ts';

const hangs = vi.fn();
const nothing = () => undefined;
const watched = { asked: () => false, ping: nothing, hangs, stable: nothing, look: nothing, test: nothing };
let liveness: Liveness;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  vi.advanceTimersByTime(1); // at 0 nothing would be later than a signature that never was
  hangs.mockClear();
  liveness = new Liveness(defaultTuning, watched);
});
afterEach(() => vi.useRealTimers());

/** A signature was asked for, and its deadline has passed. */
function timeOut(): void {
  const sentAt = performance.now();
  vi.advanceTimersByTime(5_000);
  liveness.timedOut(sentAt);
}

test('a process that has signed nothing since, and does not now, hangs', () => {
  timeOut();
  vi.advanceTimersByTime(10_000);
  expect(hangs.mock.calls).toEqual([['stopped signing']]);
});

test('one whose answers are only late does not: the whole machine may have paused', () => {
  timeOut();
  vi.advanceTimersByTime(100);
  liveness.signed();
  vi.advanceTimersByTime(10_000);
  expect(hangs).not.toHaveBeenCalled();
  timeOut();
  vi.advanceTimersByTime(10_000);
  expect(hangs).toHaveBeenCalledOnce();
});

test('one that has been replaced meanwhile is not blamed for the one before', () => {
  timeOut();
  liveness.rest();
  vi.advanceTimersByTime(10_000);
  expect(hangs).not.toHaveBeenCalled();
});
