import { expect, test, vi } from 'vitest';
import type { Queries } from '../../adapters/store/store.ts';
import { route } from '../../base/rest-route.ts';
import { checkedChange } from '../../features/audit/audited-change.ts';
import { ACTIONS } from '../../features/changes/actions.ts';
import { isAction } from '../../features/changes/guard.ts';
import { deleteFreeze } from '../../features/freezes/rows.ts';
import { requiringProof } from '../../features/users/proof-guard.ts';
import { sessionRequired } from '../../features/users/refusals.ts';
import { signerRoutes } from './routes.ts';

const nothing = {} as never;
const routes = signerRoutes({
  context: nothing,
  tickets: nothing,
  changes: nothing,
  users: nothing,
  reportKey: nothing,
});

test("each of the quorum's rules protects exactly one route", () => {
  expect(
    routes
      .map(({ quorum }) => quorum)
      .filter(isAction)
      .sort(),
  ).toEqual(Object.keys(ACTIONS).sort());
});

test("a handler whose route declares none of the quorum's actions cannot write", async () => {
  const query = vi.fn();
  const store = { transaction: (work: (queries: Queries) => unknown) => Promise.resolve({ query }).then(work) };
  const written = checkedChange({ store, audit: nothing } as never, {}, (queries) => deleteFreeze(queries, '0x'));
  await expect(written).rejects.toMatchObject({ data: { reason: 'internal' } });
  expect(query).not.toHaveBeenCalled();
});

test.each(['POST', 'PUT', 'DELETE'] as const)('a new %s route needs a session without declaring it', async (method) => {
  const handle = vi.fn();
  const context = {
    accounts: { known: () => [] },
    authorization: { authenticate: () => Promise.reject(sessionRequired()) },
  };
  const added = route({ method, path: '/v1/new', quorum: 'notNeeded', scope: '', summary: '', handle });
  const guarded = requiringProof(context as never, added);
  await expect(guarded.handle({ params: {} } as never)).rejects.toMatchObject({ data: { reason: 'session_required' } });
  expect([guarded.credentials, handle.mock.calls]).toEqual([['session', 'password'], []]);
});

// The type checker tests these.
// @ts-expect-error A transaction that has not passed the check cannot unfreeze.
void ((queries: Queries) => deleteFreeze(queries, '0x'));
// @ts-expect-error A route that writes must declare its quorum.
route({ method: 'POST', path: '/', scope: '', summary: '', handle: async () => ({ status: 204 }) });
