import { expect, test } from 'vitest';
import { InFlight, RateLimiter } from './limits.ts';

test('allows a burst and then the sustained rate, per subject', () => {
  let now = 0;
  const limiter = new RateLimiter({ perSecond: 10, burst: 3, now: () => now });
  expect([1, 2, 3, 4].map(() => limiter.take('a'))).toEqual([0, 0, 0, 1]);
  expect(limiter.take('b')).toBe(0);
  now += 100;
  expect(limiter.take('a')).toBe(0);
  expect(limiter.take('a')).toBe(1);
  now += 60_000;
  expect([1, 2, 3, 4].map(() => limiter.take('a'))).toEqual([0, 0, 0, 1]);
});

test('charges a batch by its length, capped at a full bucket', () => {
  let now = 0;
  const limiter = new RateLimiter({ perSecond: 1, burst: 5, now: () => now });
  expect(limiter.take('a', 4)).toBe(0);
  expect(limiter.take('a', 4)).toBe(3);
  now += 5000;
  expect(limiter.take('a', 100)).toBe(0);
  expect(limiter.take('a')).toBe(1);
});

test('bounds the number of buckets and caps refunds at the burst', () => {
  const limiter = new RateLimiter({ perSecond: 1, burst: 1, maxKeys: 100, now: () => 0 });
  for (let key = 0; key < 1000; key += 1) limiter.take(`${key}`);
  expect(limiter.size).toBe(100);
  limiter.refund('999');
  limiter.refund('999');
  expect(limiter.take('999')).toBe(0);
  expect(limiter.take('999')).toBe(1);
});

test('InFlight limits a user to three quarters and leaves room for each further user', () => {
  const inFlight = new InFlight(100);
  const fill = (user: string) => {
    let entered = 0;
    while (inFlight.enter(user)) entered += 1;
    return entered;
  };
  expect(['a', 'b', 'c'].map(fill)).toEqual([75, 19, 5]);
  expect(inFlight.enter('d')).toBe(true);
  expect(inFlight.enter()).toBe(false);
  for (let left = 0; left < 75; left += 1) inFlight.leave('a');
  expect(inFlight.enter('b')).toBe(true);
  expect(fill('a')).toBeGreaterThan(50);
});

test('InFlight forgets only users without requests', () => {
  const inFlight = new InFlight(4);
  for (let turn = 0; turn < 3; turn += 1) inFlight.enter('stays');
  for (let user = 0; user < 1_000; user += 1) {
    expect(inFlight.enter(`${user}`)).toBe(true);
    inFlight.leave(`${user}`);
  }
  expect(inFlight.enter('stays')).toBe(false);
  expect(inFlight.count).toBe(3);
});

test('InFlight refuses when full and admits again after a leave()', () => {
  const inFlight = new InFlight(1);
  expect(inFlight.enter()).toBe(true);
  expect(inFlight.enter()).toBe(false);
  inFlight.leave();
  expect(inFlight.enter()).toBe(true);
});
