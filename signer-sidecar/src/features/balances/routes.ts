import { z } from 'zod';
import { throwDatabaseError } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import { address } from '../../base/rest-shared.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { accountSchema } from '../accounts/routes.ts';
import { freezeViews } from '../changes/freeze-views.ts';
import { readsAllPayments } from '../payments/access.ts';
import { briefly } from '../payments/receipt.ts';
import { type BalanceContext, balanceSchema, balancesOf, policyTokens } from './balances.ts';

const balancesQuery = z.strictObject({
  account: z
    .string()
    .min(1)
    .max(64)
    .optional()
    .meta({ description: 'Return only the account with this name or address.' }),
  token: z
    .union([address, z.literal('native')], 'must be an address or native')
    .optional()
    .meta({ description: 'Return only this token, even if no policy lists it, or only the native coin.' }),
});

const balancesResponse = z
  .strictObject({
    accounts: z.array(accountSchema.extend({ retired: z.literal(true).optional(), balances: z.array(balanceSchema) })),
    gasPrice: z
      .string()
      .optional()
      .meta({ description: 'Wei per gas that a transfer offers now. Absent if gas is free, or no node answers.' }),
  })
  .meta({ id: 'Balances' });

export function balanceRoutes(context: BalanceContext): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/balances',
      // This scope can already read every balance, also those of private tokens.
      scope: 'rpc://eth_call',
      summary: "Returns each account's native coin and the policies' tokens, and what is left of the caller's limits.",
      query: balancesQuery,
      responses: { 200: { description: 'The balances, also of retired accounts.', body: balancesResponse } },
      handle: async (request) => ({
        status: 200,
        body: await listBalances(context, request).catch(throwDatabaseError),
      }),
    }),
  ];
}

async function listBalances(
  context: BalanceContext,
  { query, caller }: RestRequest,
): Promise<z.output<typeof balancesResponse>> {
  const { account: wanted, token } = parseQuery(balancesQuery, query);
  const all = context.accounts.known();
  const selected = wanted === undefined ? all : context.accounts.lineage(namedAccount(all, wanted));
  const everyToken = [undefined, ...policyTokens(context)];
  const tokens = token === undefined ? everyToken : [token === 'native' ? undefined : token.toLowerCase()];
  const freezes = await freezeViews(context, readsAllPayments(caller));
  const accounts = selected.map(async (account) => ({
    name: account.name,
    address: account.address,
    retired: account.retired || undefined,
    frozen: freezes.get(account.address),
    balances: await balancesOf(context, caller, account, tokens),
  }));
  const [read, facts] = await Promise.all([Promise.all(accounts), briefly(context.facts.get())]);
  return { accounts: read, gasPrice: facts?.gasPrice ? String(facts.gasPrice) : undefined };
}
