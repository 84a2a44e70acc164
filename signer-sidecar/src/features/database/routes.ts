import { z } from 'zod';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { Store } from '../../adapters/store/store.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { type Accounts, namedAccount } from '../accounts/accounts.ts';
import { accountParams } from '../accounts/routes.ts';
import type { PayeeContext } from '../payees/names.ts';
import { loadHistory, withPayeeNames } from '../payees/past.ts';
import { listMissing, missingPage } from './missing.ts';

const missingQuery = z.strictObject({
  block: z.coerce.number().int().min(0).optional().meta({ description: '`next` of the previous page.' }),
});

export function databaseRoutes({
  store,
  chain,
  accounts,
  policies,
}: PayeeContext & {
  store: Store;
  chain: ChainClient;
  accounts: Accounts;
}): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/accounts/{account}/missing-transactions',
      scope: ADMIN_SCOPE,
      summary: "Lists the account's transactions that the chain has and the database lacks.",
      params: accountParams,
      query: missingQuery,
      responses: { 200: { description: 'One page of transactions.', body: missingPage } },
      async handle(request) {
        const keys = accounts.lineage(namedAccount(accounts.known(), request.params.account)).map((key) => key.address);
        const { block } = parseQuery(missingQuery, request.query);
        const page = await listMissing(store, chain, keys, block).catch(throwDatabaseError);
        await loadHistory({ policies }).catch(throwDatabaseError);
        const transactions = page.transactions.map((each) => withPayeeNames({ policies }, each, {}));
        return { status: 200, body: { ...page, transactions } };
      },
    }),
  ];
}
