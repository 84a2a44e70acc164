import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Liveness } from './liveness.ts';
import { defaultTuning } from './tuning.ts';

const hangs = vi.fn();
const nothing = () => undefined;
const callbacks = {
  expectsPong: () => false,
  ping: nothing,
  hangs,
  stable: nothing,
  rereadKeys: nothing,
  test: nothing,
};
let liveness: Liveness;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  vi.advanceTimersByTime(1); // Liveness starts with a last signature time of 0
  hangs.mockClear();
  liveness = new Liveness(defaultTuning, callbacks);
});
afterEach(() => vi.useRealTimers());

/** Simulates a signing request that misses its deadline. */
function timeOut(): void {
  const sentAt = performance.now();
  vi.advanceTimersByTime(5_000);
  liveness.timedOut(sentAt);
}

test('reports a hang when nothing is signed after a request times out', () => {
  timeOut();
  vi.advanceTimersByTime(10_000);
  expect(hangs.mock.calls).toEqual([['stopped signing']]);
});

test('reports no hang when responses are only late, as after a host pause', () => {
  timeOut();
  vi.advanceTimersByTime(100);
  liveness.signed();
  vi.advanceTimersByTime(10_000);
  expect(hangs).not.toHaveBeenCalled();
  timeOut();
  vi.advanceTimersByTime(10_000);
  expect(hangs).toHaveBeenCalledOnce();
});

test('reports no hang for a timeout of the previous process', () => {
  timeOut();
  liveness.pause();
  vi.advanceTimersByTime(10_000);
  expect(hangs).not.toHaveBeenCalled();
});
