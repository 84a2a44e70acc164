import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import type { Account } from '../accounts/accounts.ts';
import { readFreezes } from '../freezes/rows.ts';
import { readsAllPayments } from '../payments/access.ts';
import { unitFields, unitView } from '../payments/readable.ts';
import { briefly } from '../payments/receipt.ts';
import { policiesOf } from '../policies/check.ts';
import { type BalanceContext, isPrivateToken, listedTokens } from './balances.ts';

const assets = z
  .strictObject({
    accounts: z.array(
      z.strictObject({
        name: z.string(),
        address: z.string(),
        retired: z.literal(true).optional(),
        frozen: z.literal(true).optional().meta({ description: 'Also absent if the database is unavailable.' }),
        rules: z
          .array(
            z.strictObject({
              token: z.string(),
              privateFor: z.array(z.string()).optional(),
              privateFrom: z.string().optional(),
            }),
          )
          .meta({ description: "The token rules of the caller's policies, with the private parties that each fixes." }),
      }),
    ),
    tokens: z.array(
      z.strictObject({
        token: z.string(),
        ...unitFields,
        private: z.literal(true).optional(),
        unread: z.literal(true).optional().meta({ description: "No node supplied the token's unit." }),
      }),
    ),
  })
  .meta({ id: 'Assets' });
type Assets = z.output<typeof assets>;

export function assetRoute(context: BalanceContext): RestRoute {
  return route({
    method: 'GET',
    path: '/v1/assets',
    scope: 'rpc://eth_accounts',
    readerScope: PAYMENTS_SCOPE,
    summary: 'Lists all accounts, and the tokens of the policies and of spec.statements.',
    note: 'Lists tokens only for a caller who may pay, or read balances or all payments.',
    responses: { 200: { description: 'The accounts and tokens.', body: assets } },
    async handle({ caller }) {
      const seesTokens =
        readsAllPayments(caller) ||
        ['eth_call', 'eth_sendTransaction'].some((method) => caller.identity.scopes.allows(method));
      const tokens = await Promise.all(
        (seesTokens ? listedTokens(context) : []).map((token) => tokenView(context, token)),
      );
      const freezes = await readFreezes(context.store).catch(() => undefined);
      const accounts = context.accounts.known().map((account) => {
        const { name, address, retired } = account;
        return {
          name,
          address,
          retired: retired || undefined,
          frozen: freezes?.has(address) || undefined,
          rules: seesTokens ? rulesOf(context, caller, account) : [],
        };
      });
      return { status: 200, body: { accounts, tokens } satisfies Assets };
    },
  });
}

async function tokenView(context: BalanceContext, token: string): Promise<Assets['tokens'][number]> {
  const [unit, isPrivate] = await Promise.all([context.units.read(token), briefly(isPrivateToken(context, token))]);
  return { token, ...unitView(token, unit), private: isPrivate || undefined, unread: unit === undefined || undefined };
}

function rulesOf({ policies }: BalanceContext, caller: Caller, account: Account): Assets['accounts'][number]['rules'] {
  const snapshot = policies?.engine.snapshot();
  return (snapshot ? policiesOf(snapshot, caller, account) : [])
    .flatMap(({ tokens = [] }) => [...tokens])
    .map(([token, { privateFor, privateFrom }]) => ({ token, privateFor: privateFor && [...privateFor], privateFrom }));
}
