import { z } from 'zod';
import { throwDatabaseError } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { reasonBody } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { accountParams, accountSchema } from '../accounts/routes.ts';
import { everyAccount, type FreezeContext, freezeAccounts, unfreezeAccount } from './freeze-account.ts';

export function freezeRoutes(context: FreezeContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/accounts/freeze',
      quorum: 'freezeAll',
      scope: ADMIN_SCOPE,
      summary: 'Freezes every account of the signer, also retired ones. Returns when every gateway has stopped.',
      body: reasonBody,
      responses: {
        200: {
          description: 'The frozen accounts. A rotated account is listed once.',
          body: z.strictObject({ accounts: z.array(accountSchema) }),
        },
      },
      async handle({ caller, body }) {
        const all = await everyAccount(context).catch(throwDatabaseError);
        const accounts = await freezeAccounts(context, all, { ...body, caller, method: 'POST /v1/accounts/freeze' });
        return { status: 200, body: { accounts } };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/accounts/{account}/freeze',
      quorum: 'freeze',
      scope: ADMIN_SCOPE,
      summary: 'Stops all signing and sending for users with an account. Returns when every gateway has stopped.',
      params: accountParams,
      body: reasonBody,
      responses: { 200: { description: 'The frozen account.', body: accountSchema } },
      async handle({ params, caller, body }) {
        const account = namedAccount(context.accounts.known(), params.account);
        const method = 'POST /v1/accounts/{account}/freeze';
        return { status: 200, body: (await freezeAccounts(context, [account], { ...body, caller, method }))[0] };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/accounts/{account}/unfreeze',
      quorum: 'unfreeze',
      scope: ADMIN_SCOPE,
      summary: 'Lets a frozen account sign again, and sends its held transactions.',
      params: accountParams,
      body: reasonBody,
      responses: { 200: { description: 'The account.', body: accountSchema } },
      async handle({ params, caller, body }) {
        const account = namedAccount(context.accounts.known(), params.account);
        await unfreezeAccount(context, account, { ...body, caller, method: 'POST /v1/accounts/{account}/unfreeze' });
        return { status: 200, body: { name: account.name, address: account.address } };
      },
    }),
  ];
}
