/**
 * Records whether each administrator's tokens have signer:admin, which only the identity provider decides. The record
 * shows who can confirm. It never lowers the quorum, and never revokes a confirmation.
 */
import type { Queries } from '../../adapters/store/store.ts';
import type { Identity } from '../../base/identity.ts';
import type { RestRequest, RestRoute } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import type { NameContext } from './names.ts';

/** `unknown`: the administrator enrolled at an earlier release, and has not been seen since. They count until then. */
export type AdminScope = 'granted' | 'missing' | 'unknown';

/** SQL: the `AdminScope` of user `u`. A narrow token changes nothing while a token with the scope is still valid. */
export const ADMIN_SCOPE_OF_USER = `coalesce((SELECT CASE WHEN is_granted OR granted_until > now() THEN 'granted' ELSE 'missing' END
  FROM admin_scopes WHERE user_id = u.id), 'unknown')`;

export const canConfirm = ({ adminScope }: { readonly adminScope: AdminScope }): boolean => adminScope !== 'missing';

/** Writes only if the record changes. If the client that got the scope no longer does, the scope was withdrawn. */
async function recordAdminScope(queries: Queries, organization: string, identity: Identity): Promise<void> {
  const { issuer, subject, scopes, client = null, expiresAt } = identity;
  await queries.query(
    `INSERT INTO admin_scopes SELECT * FROM (
       SELECT u.id, $4::boolean, CASE WHEN $4 THEN $5::text ELSE s.client END,
         CASE WHEN $4 THEN greatest(s.granted_until, to_timestamp($6::float8 / 1000))
           WHEN s.client = $5 THEN NULL ELSE s.granted_until END
       FROM users u LEFT JOIN admin_scopes s ON s.user_id = u.id
       WHERE (u.organization, u.issuer, u.subject, u.role) = ($1, $2, $3, 'administrator')
       EXCEPT SELECT * FROM admin_scopes) AS changed
     ON CONFLICT (user_id) DO UPDATE
       SET is_granted = excluded.is_granted, client = excluded.client, granted_until = excluded.granted_until`,
    [organization, issuer, subject, scopes.has(ADMIN_SCOPE), client, expiresAt],
  );
}

/**
 * Wraps the routes with which a person signs in, enrolls or administers. Other routes record nothing, because programs
 * call them with narrow tokens. A database that refuses the record does not fail the request.
 */
export function recordingAdminScope({ store, organization }: NameContext, route: RestRoute): RestRoute {
  const enrols = route.quorum === 'enrol' || route.quorum === 'bootstrap';
  const isProfile = route.path === '/v1/me';
  if (!enrols && !isProfile && route.scope !== ADMIN_SCOPE) return route;
  const handle = async (request: RestRequest) => {
    const { identity } = request.caller;
    const record = (): Promise<void> => recordAdminScope(store, organization, identity).catch(() => undefined);
    // An auditor's token also reads some routes of administrators.
    if (!enrols && (isProfile || identity.scopes.has(ADMIN_SCOPE))) await record();
    const response = await route.handle(request);
    if (enrols) await record();
    return response;
  };
  return { ...route, handle };
}

/** Returns the number of the other active administrators who can confirm. */
export async function countOtherAdministrators(queries: Queries, organization: string, id: string): Promise<number> {
  const others = await queries.query(
    `SELECT FROM users u WHERE organization = $1 AND id <> $2 AND role = 'administrator' AND state = 'active'
       AND ${ADMIN_SCOPE_OF_USER} <> 'missing'`,
    [organization, id],
  );
  return others.length;
}
