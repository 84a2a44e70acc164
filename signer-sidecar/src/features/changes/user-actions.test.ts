import { expect, test } from 'vitest';
import { revokeSession } from './user-actions.ts';

test("an administrator who was removed while the request waited cannot revoke another user's session", async () => {
  const who = { issuer: 'https://login.alpha.example', subject: 'adele' };
  const transaction = {
    queries: { query: async () => [] },
    organization: 'alpha',
    administrators: [],
    origin: { who },
  };
  await expect(revokeSession(transaction as never, { params: { id: 'other' } } as never)).rejects.toMatchObject({
    data: { reason: 'administrator_required' },
  });
});
