import { type RestRoute, route } from '../../base/rest-route.ts';
import { reasonBody } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { accountParams, accountSchema } from '../accounts/routes.ts';
import { type FreezeContext, freezeAccount, unfreezeAccount } from './freeze-account.ts';

export function freezeRoutes(context: FreezeContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/accounts/{account}/freeze',
      quorum: 'freeze',
      scope: ADMIN_SCOPE,
      summary: 'Stops all signing and sending for users with an account. Returns when every gateway has stopped.',
      params: accountParams,
      body: reasonBody,
      responses: { 200: { description: 'The frozen account.', body: accountSchema } },
      async handle(request) {
        const account = namedAccount(context.accounts.known(), request.params.account);
        const frozen = await freezeAccount(context, account, request.caller, request.body.reason);
        return { status: 200, body: { name: account.name, address: account.address, frozen } };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/accounts/{account}/unfreeze',
      quorum: 'unfreeze',
      scope: ADMIN_SCOPE,
      summary: 'Lets a frozen account sign again, and sends its held transactions.',
      note: "Also requires the administrator's session or password.",
      credentials: ['session', 'password'],
      params: accountParams,
      body: reasonBody,
      responses: { 200: { description: 'The account.', body: accountSchema } },
      async handle(request) {
        const account = namedAccount(context.accounts.known(), request.params.account);
        await unfreezeAccount(context, account, request.caller, request.body.reason);
        return { status: 200, body: { name: account.name, address: account.address } };
      },
    }),
  ];
}
