/** Users' names. Only administrators set them, because users can edit their own profiles at an identity provider. */
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { identityKey } from '../../base/identity.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import { conflict } from './refusals.ts';

export interface NameContext {
  readonly store: Queries;
  readonly organization: string;
}

/**
 * Returns the other users who had this name or one that looks the same, and have since been renamed or deleted.
 * @throws RpcError name_taken if the name looks like a current user's name or subject
 */
export async function formerHolders(
  queries: Queries,
  organization: string,
  user: AuditActor,
  name: string,
): Promise<AuditActor[]> {
  const holders = await queries.query<AuditActor & { isCurrent: boolean | null }>(
    `SELECT issuer, subject, u.id IS NOT NULL AND wanted IN (lower(reference_key(name)), lower(reference_key(subject))) AS "isCurrent"
     FROM users u FULL JOIN user_names USING (organization, issuer, subject), lower(reference_key($4)) AS wanted
     WHERE organization = $1 AND (issuer, subject) <> ($2, $3)
       AND wanted IN (SELECT lower(reference_key(each)) FROM unnest(former || ARRAY[name, subject]) AS each)
     ORDER BY subject, issuer`,
    [organization, user.issuer, user.subject, name],
  );
  const holder = holders.find(({ isCurrent }) => isCurrent);
  if (holder === undefined) return holders.map(({ issuer, subject }) => ({ issuer, subject }));
  const action =
    'Add something that distinguishes them, such as the department. Delete a user who was invited by mistake.';
  throw conflict('name_taken', `the user ${holder.subject} has this name, or one that looks the same`, action);
}

/**
 * @returns false if the user already has the name
 * @throws RpcError name_taken
 */
export async function putName(
  queries: CheckedQueries,
  organization: string,
  user: AuditActor,
  name: string,
): Promise<boolean> {
  await formerHolders(queries, organization, user, name);
  const written = await queries.query(
    `INSERT INTO user_names AS n VALUES ($1, $2, $3, $4) ON CONFLICT (organization, subject, issuer)
     DO UPDATE SET name = $4, former = array_remove(n.former, n.name) || n.name WHERE n.name <> $4 RETURNING 1`,
    [organization, user.issuer, user.subject, name],
  );
  return written.length > 0;
}

/** Unlike `withNames`, fails if the database does, so that no change is described without the name. */
export async function withName(
  queries: Queries,
  organization: string,
  { issuer, subject }: AuditActor,
): Promise<AuditActor & { name: string | undefined }> {
  const sql = 'SELECT name FROM user_names WHERE organization = $1 AND issuer = $2 AND subject = $3';
  const [row] = await queries.query<{ name: string }>(sql, [organization, issuer, subject]);
  return { issuer, subject, name: row?.name };
}

/** Applies `change` to each user in a JSON value, and copies only what changes. */
function mapUsers(value: unknown, change: (user: AuditActor) => AuditActor): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('issuer' in value && 'subject' in value) return change(value as AuditActor);
  let copy: object | undefined;
  for (const [key, field] of Object.entries(value)) {
    const mapped = mapUsers(field, change);
    if (mapped !== field)
      copy = Object.assign(copy ?? (Array.isArray(value) ? [...value] : { ...value }), { [key]: mapped });
  }
  return copy ?? value;
}

/** Adds the current name to each user in a JSON value. Never rejects, because the value may report a payment. */
export async function withNames<Value>({ store, organization }: NameContext, value: Value): Promise<Value> {
  const subjects = new Set<string>();
  mapUsers(value, (user) => subjects.add(user.subject) && user);
  if (subjects.size === 0) return value;
  const sql = 'SELECT issuer, subject, name FROM user_names WHERE organization = $1 AND subject = ANY ($2::text[])';
  const rows = await store.query<AuditActor>(sql, [organization, [...subjects]]).catch(() => []);
  if (rows.length === 0) return value;
  const named = new Map(rows.map((row) => [identityKey(row), row]));
  return mapUsers(value, (user) => ({ ...user, ...named.get(identityKey(user)) })) as Value;
}

export function namingUsers(context: NameContext, route: RestRoute): RestRoute {
  return {
    ...route,
    async handle(request) {
      const response = await route.handle(request);
      return { ...response, body: await withNames(context, response.body) };
    },
  };
}
