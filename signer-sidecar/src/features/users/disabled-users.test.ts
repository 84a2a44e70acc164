import { userHash } from '@quorum-operator/common/contracts/issuers-file.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Identity } from '../../base/identity.ts';
import { Scopes } from '../../base/scopes.ts';
import { StoredDisabledUsers } from './stored-disabled-users.ts';

const user = (subject: string): Identity => ({
  kind: 'token',
  issuer: 'i',
  subject,
  scopes: new Scopes([]),
  expiresAt: 0,
});

const listOf = (subjects: string[], isComplete = true) => [
  { users: subjects.map((subject) => ({ ...user(subject), deleted: false })), isComplete },
];

function setUp() {
  const query = vi.fn();
  const disabled = new StoredDisabledUsers({ query, whenReady: async () => undefined }, 'alpha');
  const reason = (subject: string, method: string): string => {
    try {
      disabled.admit(user(subject), { method, params: [] });
      return 'admitted';
    } catch (error) {
      return (error as { data: { reason: string } }).data.reason;
    }
  };
  return { query, disabled, reason };
}

test('refuses what it would refuse a disabled user until the list is first read, and keeps the list during a database outage', async () => {
  const { query, disabled, reason } = setUp();
  query.mockRejectedValue(new Error('down'));
  await disabled.refresh();
  for (const method of ['eth_getQuorumPayload', 'eth_getLogs', 'eth_getFilterChanges', 'eth_sendRawTransaction'])
    expect(reason('bob', method)).toBe('database_unavailable');
  expect(reason('bob', 'eth_blockNumber')).toBe('admitted');
  query.mockResolvedValueOnce(listOf(['alice']));
  await disabled.refresh();
  await disabled.refresh();
  expect([reason('alice', 'eth_getQuorumPayload'), reason('bob', 'eth_getQuorumPayload')]).toEqual([
    'user_disabled',
    'admitted',
  ]);
});

test("ignores a slow query's result when a later query has already been applied", async () => {
  const { query, disabled, reason } = setUp();
  const slow = Promise.withResolvers<object[]>();
  query.mockReturnValueOnce(slow.promise).mockResolvedValueOnce(listOf(['alice']));
  const earlier = disabled.refresh();
  await disabled.refresh();
  slow.resolve(listOf([]));
  await earlier;
  expect(reason('alice', 'eth_sendRawTransaction')).toBe('user_disabled');
});

test('trusts no list, and drops no user, while gateways restore what a failover lost', async () => {
  const { query, disabled, reason } = setUp();
  const after = async (subjects: string[], isComplete: boolean) => {
    query.mockResolvedValueOnce(listOf(subjects, isComplete));
    await disabled.refresh();
    return ['alice', 'bob'].map((subject) => reason(subject, 'eth_getLogs'));
  };
  expect(await after([], false)).toEqual(['database_unavailable', 'database_unavailable']);
  expect(await after(['alice'], true)).toEqual(['user_disabled', 'admitted']);
  expect(await after(['bob'], false)).toEqual(['user_disabled', 'user_disabled']);
  expect(await after(['bob'], true)).toEqual(['admitted', 'user_disabled']);
});

test('stops reporting its list to the nodes when the database has not confirmed it for a while', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { query, disabled } = setUp();
  query.mockResolvedValueOnce(listOf(['alice'])).mockRejectedValue(new Error('down'));
  await disabled.refresh();
  expect(disabled.current()).toEqual({ disabled: [userHash(user('alice'))], deleted: [] });
  vi.advanceTimersByTime(5_000);
  await disabled.refresh();
  expect(disabled.current()).toBeUndefined();
});
