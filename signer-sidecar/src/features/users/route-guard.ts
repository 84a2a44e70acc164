/** Checks the caller of a REST route against the organization's users, because a JWT outlives its user's removal. */
import type { Identity } from '../../base/identity.ts';
import type { RestRequest, RestRoute } from '../../base/rest-route.ts';
import { ADMIN_SCOPE, Scopes } from '../../base/scopes.ts';
import type { Organization } from './organization.ts';
import { notAdministrator, notEnrolled, userDeleted, userDisabled } from './refusals.ts';
import { activeAdministrators, findUser, isDeletedUser } from './rows.ts';
import type { StoredDisabledUsers } from './stored-disabled-users.ts';

type Directory = Pick<Organization, 'store' | 'name' | 'guarded'>;

interface CallerStatus {
  readonly user: 'administrator' | 'enrolled' | 'unenrolled' | 'disabled' | 'deleted';
  readonly signerHasAdministrator: boolean;
}

/** Wraps a route so that it refuses disabled and deleted users, and honours `signer:admin` only for an active administrator. */
export function guardRoute(route: RestRoute, organization: Directory, disabled: StoredDisabledUsers): RestRoute {
  const { verifiesUser, readerScope } = route;
  if (verifiesUser === true) return route;
  const handle = async (request: RestRequest) => {
    const { caller, query } = request;
    const { identity } = caller;
    if (verifiesUser?.(request.body)) return route.handle(request).catch((error) => disabled.rethrow(identity, error));
    const hasAdminScope = identity.scopes.has(ADMIN_SCOPE);
    const isReader = readerScope !== undefined && identity.scopes.has(readerScope);
    // Ignoring all=true would pass the caller's own records off as those of all users.
    const mustBeAdministrator = hasAdminScope && route.administrator !== 'notRequired';
    const isAdministrative =
      mustBeAdministrator && !isReader && (route.scope === ADMIN_SCOPE || query.get('all') === 'true');
    // Payments are read from the database anyway. Other routes must survive its outage, and use the cached list.
    const needsDatabase = isAdministrative || route.enrolledOnly || readerScope !== undefined;
    const status =
      needsDatabase || hasAdminScope
        ? await readCallerStatus(organization, identity).catch((error: unknown) => {
            if (needsDatabase) throw error;
            return undefined;
          })
        : undefined;
    // After a failover, the database may still lack a removal that the cached list has.
    const isInDoubt = status !== undefined && !['disabled', 'deleted'].includes(status.user) && disabled.has(identity);
    if (isInDoubt) await disabled.refresh();
    if (status === undefined || isInDoubt) disabled.refuse(identity);
    if (status?.user === 'disabled') throw userDisabled();
    const isBeforeInit = status?.signerHasAdministrator === false && route.administrator === 'requiredIfAnyExists';
    if (status?.user === 'administrator' || isBeforeInit) return route.handle(request);
    if (isAdministrative) throw notAdministrator();
    if (status?.user === 'deleted') throw userDeleted();
    if (status?.user === 'unenrolled' && route.enrolledOnly && !isReader) throw notEnrolled();
    return route.handle(
      mustBeAdministrator ? { ...request, caller: { ...caller, identity: withoutAdminScope(identity) } } : request,
    );
  };
  return { ...route, handle };
}

function readCallerStatus(organization: Directory, identity: Identity): Promise<CallerStatus> {
  const { store, name } = organization;
  return organization.guarded(async (): Promise<CallerStatus> => {
    const [found, administrators] = await Promise.all([
      findUser(store, name, identity),
      identity.scopes.has(ADMIN_SCOPE) ? activeAdministrators(store, name) : undefined,
    ]);
    const signerHasAdministrator = administrators?.length !== 0;
    if (found?.state === 'disabled') return { user: 'disabled', signerHasAdministrator };
    if (found?.state === 'active') {
      return { user: administrators?.includes(found.user.id) ? 'administrator' : 'enrolled', signerHasAdministrator };
    }
    return { user: (await isDeletedUser(store, name, identity)) ? 'deleted' : 'unenrolled', signerHasAdministrator };
  });
}

function withoutAdminScope(identity: Identity): Identity {
  return { ...identity, scopes: new Scopes(identity.scopes.granted.filter((scope) => scope !== ADMIN_SCOPE)) };
}
