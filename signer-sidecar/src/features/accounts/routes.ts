import { z } from 'zod';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import { reasonBody, withDatabaseErrors } from '../../base/rest-shared.ts';
import { userSchema } from '../approvals/views.ts';
import { balanceSchema, balancesOf, policyTokens } from '../balances/balances.ts';
import { listMissing, missingPage } from '../database/missing.ts';
import { freezeAccount, unfreezeAccount } from '../freezes/freeze-account.ts';
import { readFreezes } from '../freezes/rows.ts';
import { briefly } from '../payments/receipt.ts';
import type { SignerContext } from '../sending/context.ts';
import { address, namedAccount } from '../transfers/request.ts';
import { ADMIN_SCOPE } from '../users/route-shared.ts';
import type { Account } from './accounts.ts';

const accountSchema = z.strictObject({
  name: z.string(),
  address: z.string(),
  frozen: z
    .strictObject({
      since: z.iso.datetime(),
      by: userSchema,
      reason: z.string().optional(),
      missingTransactions: z
        .int()
        .optional()
        .meta({ description: "Number of the account's transactions that a restored database lacks." }),
    })
    .optional()
    .meta({ description: 'Set while the account is frozen. Also absent if the database is unavailable.' }),
});

const accountsResponse = z
  .strictObject({ chainId: z.int(), accounts: z.array(accountSchema) })
  .meta({ id: 'Accounts' });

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

const missingQuery = z.strictObject({
  block: z.coerce.number().int().min(0).optional().meta({ description: '`next` of the previous page.' }),
});

const params = z.object({ account: z.string().meta({ description: "The account's name or address." }) });

export function accountRoutes(context: SignerContext): RestRoute[] {
  const accountOf = ({ params: { account } }: RestRequest): Account => namedAccount(context.accounts.known(), account);
  return [
    route({
      method: 'GET',
      path: '/v1/accounts',
      scope: 'rpc://eth_accounts',
      summary: "Lists the signer's accounts.",
      responses: { 200: { description: 'The chain ID and the accounts.', body: accountsResponse } },
      async handle() {
        const { store, accounts: known, chainConfig } = context;
        const freezes = store.ready() ? await readFreezes(store).catch(() => undefined) : undefined;
        const accounts = known.list().map(({ name, address }) => ({ name, address, frozen: freezes?.get(address) }));
        return { status: 200, body: { chainId: chainConfig.chainId, accounts } };
      },
    }),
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
        body: await withDatabaseErrors(() => listBalances(context, request)),
      }),
    }),
    route<z.output<typeof reasonBody>>({
      method: 'POST',
      path: '/v1/accounts/{account}/freeze',
      scope: ADMIN_SCOPE,
      summary: 'Stops all signing for users with an account. Returns when every gateway has stopped.',
      params,
      body: reasonBody,
      responses: { 200: { description: 'The frozen account.', body: accountSchema } },
      async handle(request) {
        const account = accountOf(request);
        const frozen = await freezeAccount(context, account, request.caller, request.body.reason);
        return { status: 200, body: { name: account.name, address: account.address, frozen } };
      },
    }),
    route<z.output<typeof reasonBody>>({
      method: 'POST',
      path: '/v1/accounts/{account}/unfreeze',
      scope: ADMIN_SCOPE,
      summary: 'Lets a frozen account sign again.',
      note: "Also requires the administrator's session or password.",
      credentials: ['session', 'password'],
      params,
      body: reasonBody,
      responses: { 200: { description: 'The account.', body: accountSchema } },
      async handle(request) {
        const account = accountOf(request);
        await unfreezeAccount(context, account, request.caller, request.body.reason);
        return { status: 200, body: { name: account.name, address: account.address } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/accounts/{account}/missing-transactions',
      scope: ADMIN_SCOPE,
      summary: "Lists the account's transactions that the chain has and a restored database lacks.",
      params,
      query: missingQuery,
      responses: { 200: { description: 'One page of transactions.', body: missingPage } },
      async handle(request) {
        const { store, chain, accounts } = context;
        const keys = accounts.lineage(accountOf(request)).map((key) => key.address);
        const { block } = parseQuery(missingQuery, request.query);
        return { status: 200, body: await withDatabaseErrors(() => listMissing(store, chain, keys, block)) };
      },
    }),
  ];
}

async function listBalances(
  context: SignerContext,
  { query, caller }: RestRequest,
): Promise<z.output<typeof balancesResponse>> {
  const { account: wanted, token } = parseQuery(balancesQuery, query);
  const all = context.accounts.known();
  const selected = wanted === undefined ? all : context.accounts.lineage(namedAccount(all, wanted));
  const everyToken = [undefined, ...policyTokens(context)];
  const tokens = token === undefined ? everyToken : [token === 'native' ? undefined : token.toLowerCase()];
  const freezes = await readFreezes(context.store);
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
