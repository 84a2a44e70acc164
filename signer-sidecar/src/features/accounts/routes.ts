import { tally } from '@quorum-operator/common/contracts/tally.ts';
import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { userSchema } from '../../base/rest-shared.ts';
import type { Accounts } from './accounts.ts';

const freeze = z.strictObject({ since: z.iso.datetime(), by: userSchema, reason: z.string().optional() });

export const accountSchema = z.strictObject({
  name: z.string(),
  address: z.string(),
  frozen: freeze
    .extend({
      later: z.array(freeze).optional().meta({ description: 'Further freezes since the first one, newest first.' }),
      unfreeze: z.strictObject({ changeId: z.uuid(), confirmed: z.int(), required: z.int() }).optional().meta({
        description: 'The unfreeze that waits for the administrator quorum, and its number of confirmations.',
      }),
      held: tally.optional().meta({
        description: 'Signed transactions that no gateway has sent. For administrators and readers of all payments.',
      }),
      beyondRecall: tally
        .optional()
        .meta({ description: 'Unmined transactions that a node may have. Set with `held`.' }),
      missingTransactions: z
        .int()
        .optional()
        .meta({ description: "Number of the account's transactions that the database lacks." }),
    })
    .optional()
    .meta({ description: 'Set while the account is frozen. Also absent if the database is unavailable.' }),
});

const accountsResponse = z
  .strictObject({ chainId: z.int(), accounts: z.array(accountSchema) })
  .meta({ id: 'Accounts' });

export const accountParams = z.object({ account: z.string().meta({ description: "The account's name or address." }) });

interface AccountContext {
  readonly accounts: Accounts;
  readonly chainConfig: { chainId: number };
  readonly store: Store;
}

export function accountRoutes(
  context: AccountContext,
  freezesFor: (caller: Caller) => Promise<ReadonlyMap<string, object>>,
): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/accounts',
      scope: 'rpc://eth_accounts',
      summary: "Lists the signer's accounts.",
      responses: { 200: { description: 'The chain ID and the accounts.', body: accountsResponse } },
      async handle({ caller }) {
        const { accounts: known, chainConfig, store } = context;
        const freezes = store.ready() ? await freezesFor(caller).catch(() => undefined) : undefined;
        const accounts = known.list().map(({ name, address }) => ({ name, address, frozen: freezes?.get(address) }));
        return { status: 200, body: { chainId: chainConfig.chainId, accounts } };
      },
    }),
  ];
}
