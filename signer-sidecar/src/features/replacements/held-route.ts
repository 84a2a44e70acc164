import { tally } from '@quorum-operator/common/contracts/tally.ts';
import { accountNotFrozen, throwDatabaseError } from '../../base/errors.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { reasonBody } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { type Accounts, namedAccount } from '../accounts/accounts.ts';
import { accountParams, accountSchema } from '../accounts/routes.ts';
import { withLaterFreezes } from '../freezes/rows.ts';
import { type Group, tallyOf } from '../freezes/tally.ts';
import { withUnmined } from '../freezes/views.ts';
import { type CancelContext, cancelHeld } from './cancel-held.ts';

interface HeldContext extends CancelContext {
  readonly accounts: Accounts;
}

export function cancelHeldRoute(context: HeldContext): RestRoute {
  return route({
    method: 'POST',
    path: '/v1/accounts/{account}/cancel-held',
    quorum: 'notNeeded',
    scope: ADMIN_SCOPE,
    summary: 'Cancels the signed transactions of a frozen account that no gateway has sent.',
    params: accountParams,
    body: reasonBody,
    responses: {
      200: {
        description: 'The account, which stays frozen, and what this request cancelled.',
        body: accountSchema.extend({ cancelled: tally }),
      },
    },
    handle: (request) => cancelAll(context, request).catch(throwDatabaseError),
  });
}

/** Covers all keys of the account, and is safe to repeat. */
async function cancelAll(
  context: HeldContext,
  { params, caller, body: { reason } }: RestRequest<{ reason?: string | undefined }>,
): Promise<RestResponse> {
  const { store, accounts } = context;
  const account = namedAccount(accounts.known(), params.account);
  const { name, address } = account;
  const method = 'POST /v1/accounts/{account}/cancel-held';
  const freeze = (await withLaterFreezes(store)).get(address);
  if (freeze === undefined) throw accountNotFrozen(name);
  const origin = { who: caller.identity, method, verdict: { result: 'allowed' as const, rules: [...caller.rules] } };
  const groups: Group[] = [];
  for (const key of accounts.lineage(account))
    groups.push(...((await cancelHeld(context, key, { origin, reason })) ?? []));
  const frozen = await withUnmined(store, address, freeze);
  return { status: 200, body: { name, address, frozen, cancelled: tallyOf(groups) } };
}
