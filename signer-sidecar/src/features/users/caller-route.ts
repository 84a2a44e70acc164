import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { PolicyAuthorizer } from '../policies/authorizer.ts';
import { mayUseAccount, policiesOf } from '../policies/check.ts';
import { passwordResetOf } from './lost-password.ts';
import { issuer, subject, USER_SCOPE, userName } from './route-shared.ts';
import { activeAdministrators, findUser, openInvitations } from './rows.ts';

const role = z.enum(['user', 'administrator']).optional();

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
    enrolledAs: role.meta({ description: 'An administrator also needs signer:admin in their token.' }),
    invitedAs: role.meta({ description: 'Set while the caller has an open invitation.' }),
    passwordReset: z.enum(['invitation', 'recovery', 'init']).optional().meta({
      description:
        'What replaces a lost password of an enrolled caller: a new invitation, first a recovery, or a new setup with the PIN.',
    }),
    hasAdminScope: z.boolean().meta({
      description: 'Whether the token grants signer:admin, also if the caller is no administrator.',
    }),
    signerHasAdministrator: z.boolean().meta({ description: 'False until POST /v1/bootstrap.' }),
    paysFrom: z.array(z.string()).meta({
      description: 'The accounts with which the policies let the caller send transactions, within their limits.',
    }),
    mayPropose: z.boolean().meta({ description: 'Whether the policies let the caller propose payees.' }),
  })
  .meta({ id: 'Caller' });
type Profile = z.output<typeof callerSchema>;

interface CallerContext {
  readonly store: Store;
  readonly organization: string;
  readonly accounts: Accounts;
  readonly policies: PolicyAuthorizer | undefined;
}

/** Until the policies are loaded, nothing is ruled out, so that a request's refusal names that cause. */
function permitted(
  { accounts, policies }: CallerContext,
  identity: Identity,
): Pick<Profile, 'paysFrom' | 'mayPropose'> {
  const snapshot = policies?.engine.snapshot();
  const usable = accounts.list().filter((account) => !snapshot || mayUseAccount(snapshot, { identity }, account));
  const paying = usable.filter((account) => {
    const own = snapshot ? policiesOf(snapshot, { identity }, account) : [];
    return own.length === 0 || own.some(({ methods }) => methods.has('eth_sendTransaction'));
  });
  return { paysFrom: paying.map(({ name }) => name), mayPropose: usable.length > 0 };
}

async function readMembership(
  { store, organization }: CallerContext,
  identity: Identity,
): Promise<Pick<Profile, 'enrolled' | 'enrolledAs' | 'invitedAs' | 'passwordReset' | 'signerHasAdministrator'>> {
  const [found, administrators, invitations] = await Promise.all([
    findUser(store, organization, identity),
    activeAdministrators(store, organization),
    openInvitations(store, organization, Date.now()),
  ]);
  const enrolled = found?.state === 'active';
  return {
    enrolled,
    enrolledAs: enrolled ? (administrators.includes(found.user.id) ? 'administrator' : 'user') : undefined,
    invitedAs: invitations.find(({ userId }) => userId === found?.user.id)?.role,
    passwordReset: enrolled ? await passwordResetOf(store, found) : undefined,
    signerHasAdministrator: administrators.length > 0,
  };
}

/** A client cannot read this from its JWT, because the issuer's grants and claim settings apply at the gateway. */
export function callerRoute(context: CallerContext, routes: readonly RestRoute[]): RestRoute {
  const required = [...new Set([PAYMENTS_SCOPE, ...routes.map(({ scope }) => scope)])].sort();
  const hasUsers = routes.some(({ quorum }) => quorum === 'bootstrap');
  return route({
    method: 'GET',
    path: '/v1/me',
    scope: USER_SCOPE,
    readerScope: PAYMENTS_SCOPE,
    administrator: 'notRequired',
    summary: "Returns the caller's name, roles and scopes, and what the policies allow them.",
    responses: { 200: { description: 'The caller.', body: callerSchema } },
    async handle({ caller: { identity } }) {
      const { issuer, subject, roles = [] } = identity;
      const membership = await readMembership(context, identity).catch(throwDatabaseError);
      const scopes = required
        .filter((scope) => scope !== ADMIN_SCOPE || membership.enrolledAs === 'administrator' || !hasUsers)
        .filter((scope) =>
          scope.startsWith('rpc://')
            ? identity.scopes.allows(scope.slice('rpc://'.length))
            : identity.scopes.has(scope),
        );
      const hasAdminScope = identity.scopes.has(ADMIN_SCOPE);
      const body = { issuer, subject, roles, scopes, ...membership, hasAdminScope, ...permitted(context, identity) };
      return { status: 200, body };
    },
  });
}
