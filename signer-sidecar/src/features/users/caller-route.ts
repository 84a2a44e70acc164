import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { issuer, subject, USER_SCOPE, userName } from './route-shared.ts';
import { activeAdministrators, findUser } from './rows.ts';

const callerSchema = z
  .strictObject({
    issuer,
    subject,
    name: userName,
    roles: z.array(z.string()).meta({ description: 'The roles as policies name them.' }),
    scopes: z.array(z.string()).meta({
      description: "The caller's scopes that REST routes require. Has signer:admin only for an active administrator.",
    }),
    enrolled: z.boolean().meta({ description: 'Whether the caller has a password that can sign.' }),
    hasAdminScope: z.boolean().meta({
      description: 'Whether the token grants signer:admin, also if the caller is no administrator.',
    }),
    signerHasAdministrator: z.boolean().meta({ description: 'False until POST /v1/bootstrap.' }),
  })
  .meta({ id: 'Caller' });

/** A client cannot read this from its JWT, because the issuer's grants and claim settings apply at the gateway. */
export function callerRoute(store: Store, organization: string, routes: readonly RestRoute[]): RestRoute {
  const required = [...new Set([PAYMENTS_SCOPE, ...routes.map(({ scope }) => scope)])].sort();
  const hasUsers = routes.some(({ quorum }) => quorum === 'bootstrap');
  return route({
    method: 'GET',
    path: '/v1/me',
    scope: USER_SCOPE,
    readerScope: PAYMENTS_SCOPE,
    administrator: 'notRequired',
    summary: "Returns the caller's name, roles and scopes.",
    responses: { 200: { description: 'The caller.', body: callerSchema } },
    async handle({ caller: { identity } }) {
      const { issuer, subject, roles = [] } = identity;
      const [user, administrators] = await Promise.all([
        findUser(store, organization, identity),
        activeAdministrators(store, organization),
      ]).catch(throwDatabaseError);
      const hasAdminScope = identity.scopes.has(ADMIN_SCOPE);
      const isAdministrator = user !== undefined && administrators.includes(user.user.id);
      const scopes = required
        .filter((scope) => scope !== ADMIN_SCOPE || isAdministrator || !hasUsers)
        .filter((scope) =>
          scope.startsWith('rpc://')
            ? identity.scopes.allows(scope.slice('rpc://'.length))
            : identity.scopes.has(scope),
        );
      const setup = { hasAdminScope, signerHasAdministrator: administrators.length > 0 };
      return { status: 200, body: { issuer, subject, roles, scopes, enrolled: user?.state === 'active', ...setup } };
    },
  });
}
