/** Users' names. Only administrators set them, because users can edit their own profiles at an identity provider. */
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { isSameUser } from '../../base/identity.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import { conflict } from './refusals.ts';

export interface NameContext {
  readonly store: Queries;
  readonly organization: string;
}

/**
 * Call it under the organization's lock.
 * @throws RpcError name_taken if the name looks like another user's name or subject
 */
export async function putName(queries: Queries, organization: string, user: AuditActor, name: string): Promise<void> {
  const parameters = [organization, user.issuer, user.subject, name];
  const [holder] = await queries.query<{ subject: string }>(
    `SELECT subject FROM users LEFT JOIN user_names USING (organization, issuer, subject)
     WHERE organization = $1 AND (issuer, subject) <> ($2, $3)
       AND lower(reference_key($4)) IN (lower(reference_key(name)), lower(reference_key(subject)))`,
    parameters,
  );
  if (holder !== undefined) {
    const action =
      'Add something that distinguishes them, such as the department. Delete a user who was invited by mistake.';
    throw conflict('name_taken', `the user ${holder.subject} has this name, or one that looks the same`, action);
  }
  const sql =
    'INSERT INTO user_names VALUES ($1, $2, $3, $4) ON CONFLICT (organization, subject, issuer) DO UPDATE SET name = $4';
  await queries.query(sql, parameters);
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
  return mapUsers(value, (user) => ({ ...user, ...rows.find((row) => isSameUser(row, user)) })) as Value;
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
