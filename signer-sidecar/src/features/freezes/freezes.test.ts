import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import type { Account } from '../accounts/accounts.ts';
import { Freezes } from './freezes.ts';

const account = { name: 'treasury', address: `0x${'11'.repeat(20)}` } as Account;
const none = [{ address: null }];
const frozen = [{ address: account.address, issuer: 'idp', subject: 'admin', reason: null, created_at: new Date(0) }];

/** Each query stays pending until the test settles it. */
function setUp() {
  const reads: PromiseWithResolvers<object[]>[] = [];
  const query = () => reads[reads.push(Promise.withResolvers()) - 1]!.promise;
  const freezes = new Freezes({ query } as unknown as Store);
  const check = () =>
    freezes.check(account).then(
      () => 'allowed',
      (error) => error.data.reason,
    );
  return { reads, freezes, check };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('sends one query for concurrent requests', async () => {
  const { reads, check } = setUp();
  const results = Promise.all(Array.from({ length: 64 }, check));
  reads[0]!.resolve(none);
  await vi.advanceTimersByTimeAsync(0);
  expect(reads).toHaveLength(1);
  expect(new Set(await results)).toEqual(new Set(['allowed']));
});

it('reads again if the shared read outlasted its lease, and so sees a later freeze', async () => {
  const { reads, check } = setUp();
  void check();
  await vi.advanceTimersByTimeAsync(600);
  const result = check();
  reads[0]!.resolve(none);
  await vi.advanceTimersByTimeAsync(0);
  reads[1]!.resolve(frozen);
  expect(await result).toBe('account_frozen');
});

it('reads again if the shared read found a freeze, and so sees a later unfreeze', async () => {
  const { reads, check } = setUp();
  const results = Promise.all([check(), check()]);
  reads[0]!.resolve(frozen);
  await vi.advanceTimersByTimeAsync(0);
  reads[1]!.resolve(none);
  expect(await results).toEqual(['account_frozen', 'allowed']);
});

it('refuses all waiting requests if the shared read fails, and reads again for the next request', async () => {
  const { reads, check } = setUp();
  const results = Promise.all([check(), check()]);
  reads[0]!.reject(new StoreUnavailableError('connection lost'));
  expect(await results).toEqual(['database_unavailable', 'database_unavailable']);
  const next = check();
  reads[1]!.resolve(none);
  expect(await next).toBe('allowed');
});

it("reads in the caller's transaction without waiting for the shared read", async () => {
  const { freezes, check } = setUp();
  void check();
  const transaction = { query: async () => frozen } as unknown as Store;
  await expect(freezes.check(account, transaction)).rejects.toMatchObject({ data: { reason: 'account_frozen' } });
});
