/** REST routes of the ledger: the six reports and rescans. */

import { QUESTIONS, type Question } from '@quorum-operator/common/contracts/ledger-queries.ts';
import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { invalidParams } from '../../base/errors.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import { ask, questionParameters } from './queries.ts';
import { LedgerStore } from './store.ts';

const rescan = z.strictObject({
  from: z.int().min(0),
  to: z.int().min(0),
});

/** Scopes for reading reports and for requesting rescans. */
export const READ_SCOPE = 'ledger:read';
export const ADMIN_SCOPE = 'ledger:admin';

export function ledgerRoutes(store: Store, organization: string): RestRoute[] {
  const question: RestRoute = {
    method: 'GET',
    path: '/v1/ledger/{question}',
    scope: READ_SCOPE,
    summary: 'Returns a ledger report for a time range: accounts, nodes, rates, contracts, connections or consensus.',
    handle: async ({ params, query }) => {
      const name = params.question as Question;
      if (!QUESTIONS.includes(name)) {
        throw invalidParams(`unknown ledger report ${name}`, { action: `Use one of ${QUESTIONS.join(', ')}.` });
      }
      const parsed = questionParameters.safeParse(Object.fromEntries(query));
      if (!parsed.success) {
        throw invalidParams('the query accepts only since and until (RFC 3339), and limit (1 to 10000)', {
          action: 'For example ?since=2026-01-31T00:00:00Z&limit=100',
        });
      }
      return { status: 200, body: await ask(store, organization, name, parsed.data) };
    },
  };
  const scan: RestRoute<z.output<typeof rescan>> = {
    method: 'POST',
    path: '/v1/ledger/rescans',
    scope: ADMIN_SCOPE,
    body: rescan,
    summary: 'Rescans a range of blocks and replaces the data stored for it.',
    handle: async ({ body: { from, to } }) => {
      if (to < from)
        throw invalidParams('"to" must not be less than "from"', {
          action: 'Set "from" to the first block of the range and "to" to the last.',
        });
      return { status: 202, body: { id: await new LedgerStore(store).requestRescan(from, to) } };
    },
  };
  return [question, scan as RestRoute];
}
