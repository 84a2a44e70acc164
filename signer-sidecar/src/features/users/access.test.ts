import { expect, test } from 'vitest';
import type { Caller } from '../../base/caller.ts';
import { Access } from './access.ts';

const callerOf = (subject: string): Caller =>
  ({ identity: { issuer: 'i', subject }, rules: [], access: { kind: 'session', secret: 'secret' } }) as never;

/** The database has one valid session, until a test replaces `query`. */
function organizationWithSession() {
  const state = { now: 0, query: async (): Promise<object[]> => [{ id: 's1', salt: null }] };
  const access = new Access({
    now: () => state.now,
    store: { query: () => state.query() },
    hsm: { epoch: () => 1, release: () => undefined },
    sessionProof: async () => ({
      session: { id: 's1', user: { id: 'u1', issuer: 'i', subject: 'alice' }, expiresAt: 1e9 },
    }),
    credentials: async () => [],
    requestHsm: async () => ({}),
  } as never);
  return { state, authorize: async (subject: string) => access.authorize(callerOf(subject)) };
}

test("refuses another user's session secret while the session is being opened, and afterwards", async () => {
  const { authorize } = organizationWithSession();
  const owner = authorize('alice');
  await expect(authorize('bob')).rejects.toMatchObject({ data: { reason: 'session_invalid' } });
  expect(await owner).toEqual(['session s1']);
  await expect(authorize('bob')).rejects.toMatchObject({ data: { reason: 'session_invalid' } });
});

test.each([
  ['has been revoked', async () => [], 'session_invalid'],
  ['cannot be checked', () => Promise.reject(new Error('down')), 'database_unavailable'],
])('refuses a session that is overdue for a check and %s', async (_, query, reason) => {
  const { state, authorize } = organizationWithSession();
  await authorize('alice');
  state.now += 3_600_000;
  expect(await authorize('alice')).toEqual(['session s1']);
  Object.assign(state, { now: state.now + 3_600_000, query });
  await expect(authorize('alice')).rejects.toMatchObject({ data: { reason } });
});
