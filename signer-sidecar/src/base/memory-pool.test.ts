import { expect, test } from 'vitest';
import { type Charge, MemoryPool, SMALL_BYTES } from './memory-pool.ts';

const MIB = 1024 * 1024;

function setUp() {
  const clock = { now: 0 };
  const pool = new MemoryPool({ limit: 64 * MIB, reserve: 16 * MIB, now: () => clock.now });
  const hold = (user: string | undefined, mib: number, how: { growing?: true; overdueAt?(): number } = {}): Charge => {
    const charge = pool.open(user);
    charge.setEviction({ ...how, evict: () => charge.release() });
    expect(charge.take(mib * MIB)).toBe(true);
    return charge;
  };
  const read = (user: string | undefined, mib: number) => hold(user, mib, { growing: true });
  return { clock, pool, hold, read };
}

const mibOf = (...charges: Charge[]) => charges.map(({ bytes }) => bytes / MIB);

test('a full pool refuses large charges and admits small ones until the reserve is spent', () => {
  const { pool, hold } = setUp();
  hold('a', 32);
  hold('b', 32);
  expect(pool.open('c').take(SMALL_BYTES + 1)).toBe(false);
  let admitted = 0;
  while (pool.open('c').take(SMALL_BYTES)) admitted += 1;
  expect([admitted, pool.bytes]).toEqual([128, 80 * MIB]);
});

test('one user gets three quarters of the pool, and another gateway gets all of it', () => {
  const { pool, hold } = setUp();
  const first = hold('a', 48);
  expect([pool.open('a').take(MIB), pool.open('a').take(SMALL_BYTES)]).toEqual([false, true]);
  first.release();
  expect(pool.open(undefined).take(63 * MIB)).toBe(true);
});

test('the oldest read can evict the newest, but not the reverse', () => {
  const { read } = setUp();
  const [oldest, middle, newest] = [read('a', 20), read('b', 20), read('c', 20)];
  expect(newest.take(5 * MIB)).toBe(false);
  expect(oldest.take(5 * MIB)).toBe(true);
  expect(mibOf(oldest, middle, newest)).toEqual([25, 20, 0]);
});

test("a user with several reads loses one to another user's newer read", () => {
  const { read } = setUp();
  const [first, second] = [read('a', 24), read('a', 24)];
  expect(mibOf(read('b', 30), first, second)).toEqual([30, 24, 0]);
});

test("a user above their share does not evict other users' reads", () => {
  const { read } = setUp();
  const [first, second, other] = [read('a', 24), read('a', 24), read('b', 10)];
  expect(second.take(MIB)).toBe(false);
  expect(mibOf(first, second, other)).toEqual([24, 24, 10]);
});

test('a slow client is evicted only when it is overdue, and only for another user', () => {
  const { clock, pool, hold } = setUp();
  const slow = hold('a', 20, { overdueAt: () => 10 });
  hold('b', 40);
  expect(pool.open('c').take(10 * MIB)).toBe(false);
  clock.now = 10;
  expect(pool.open('a').take(10 * MIB)).toBe(false);
  expect([pool.open('c').take(10 * MIB), slow.bytes]).toEqual([true, 0]);
});

test('bytes that are returned after a release are not counted twice', () => {
  const { pool, hold } = setUp();
  const charge = hold('a', 1);
  charge.release();
  charge.give(MIB);
  expect(pool.bytes).toBe(0);
});
