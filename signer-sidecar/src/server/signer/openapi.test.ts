import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { Scopes } from '../../base/scopes.ts';
import { ledgerRoutes } from '../../features/ledger/routes.ts';
import { credentialRoutes } from '../../features/users/routes.ts';

const id = randomUUID();
const person = { id, issuer: 'https://issuer.example', subject: 'alice' };
const now = new Date();
const user = { user: { ...person, role: 'user' }, state: 'active', enrolled: true, createdAt: now, changedAt: now };
const expiresAt = now.getTime();
const returning = (results: Record<string, unknown>) =>
  new Proxy({}, { get: (_, name: string) => async () => results[name] }) as never;

const routes = [
  ...credentialRoutes({
    organization: returning({ guarded: { version: 2 } }),
    sessions: returning({
      open: { id, secret: 'secret', expiresAt },
      list: [{ ...person, node: 'alpha-0', createdAt: now, expiresAt }],
    }),
    users: returning({
      bootstrap: user,
      enrol: user,
      setState: user,
      rename: user,
      list: [user],
      credentialVersion: 2,
      pinStatus: { state: 'random', isSoftHsm: false },
      invitations: [{ userId: id, role: 'user', invitedBy: null, expiresAt: String(expiresAt) }],
      bootstraps: [{ user: { issuer: person.issuer, subject: person.subject }, at: now.toISOString() }],
      invite: { user, code: 'code', expiresAt },
    }),
  }),
  ...ledgerRoutes(
    returning({ query: [{ id: '1', next_block: '8', from: '0', to: '3', after: null, before: now, pending: false }] }),
    'alpha',
  ),
];

test.each(routes)('$method $path responds with the documented status and body', async ({ responses = {}, handle }) => {
  const { status, body } = await handle({
    params: { id, question: 'accounts' },
    query: new URLSearchParams({ since: now.toISOString() }),
    body: { from: 1, to: 2 },
    caller: { identity: { scopes: new Scopes([]) }, access: { kind: 'session', secret: 'secret' } } as never,
    remoteAddress: '192.0.2.1',
    host: 'signer.example',
  });
  expect(Object.keys(responses)).toEqual([String(status)]);
  expect(responses[status]!.body?.parse(body)).toEqual(body);
});
