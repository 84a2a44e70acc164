import { expect, test, vi } from 'vitest';
import type { Identity } from '../../base/identity.ts';
import { Scopes } from '../../base/scopes.ts';
import { DisabledUsers } from './disabled-users.ts';

const user = (subject: string): Identity => ({
  kind: 'token',
  issuer: 'i',
  subject,
  scopes: new Scopes([]),
  expiresAt: 0,
});

function setUp() {
  const query = vi.fn();
  const disabled = new DisabledUsers({ query, whenReady: async () => undefined }, 'alpha');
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

test('refuses private payloads until the list is first read, and keeps the list during a database outage', async () => {
  const { query, disabled, reason } = setUp();
  query.mockRejectedValue(new Error('down'));
  await disabled.refresh();
  expect([reason('bob', 'eth_getQuorumPayload'), reason('bob', 'eth_getLogs')]).toEqual([
    'database_unavailable',
    'admitted',
  ]);
  query.mockResolvedValueOnce([user('alice')]);
  await disabled.refresh();
  await disabled.refresh();
  expect([reason('alice', 'eth_getQuorumPayload'), reason('bob', 'eth_getQuorumPayload')]).toEqual([
    'user_disabled',
    'admitted',
  ]);
});

test("ignores a slow query's result when a later query has already been applied", async () => {
  const { query, disabled, reason } = setUp();
  const slow = Promise.withResolvers<Identity[]>();
  query.mockReturnValueOnce(slow.promise).mockResolvedValueOnce([user('alice')]);
  const earlier = disabled.refresh();
  await disabled.refresh();
  slow.resolve([]);
  await earlier;
  expect(reason('alice', 'eth_sendRawTransaction')).toBe('user_disabled');
});
