import { expect, test, vi } from 'vitest';
import type { Queries } from '../../adapters/store/store.ts';
import { route } from '../../base/rest-route.ts';
import { checkedChange } from '../../features/audit/audited-change.ts';
import { ACTIONS } from '../../features/changes/actions.ts';
import { isAction } from '../../features/changes/guard.ts';
import { deleteFreeze } from '../../features/freezes/rows.ts';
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

// The type checker tests these.
// @ts-expect-error A transaction that has not passed the check cannot unfreeze.
void ((queries: Queries) => deleteFreeze(queries, '0x'));
// @ts-expect-error A route that writes must declare its quorum.
route({ method: 'POST', path: '/', scope: '', summary: '', handle: async () => ({ status: 204 }) });
