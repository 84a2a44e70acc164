import { actor } from '@quorum-operator/common/contracts/actor.ts';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { z } from 'zod';
import type { Queries } from '../../adapters/store/store.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { LANE, type Organization } from './organization.ts';
import { time } from './route-shared.ts';

const setupSchema = z
  .strictObject({
    bootstraps: z
      .array(z.strictObject({ user: actor, at: time }))
      .meta({ description: 'Everyone who has become the first administrator with the PIN, oldest first.' }),
  })
  .meta({ id: 'Setup' });

type Bootstraps = z.output<typeof setupSchema>['bootstraps'];

/** Reads the audit log, because a first administrator can delete their own user, and let another person start again. */
async function readBootstraps(queries: Queries): Promise<Bootstraps> {
  const rows = await queries.query<{ entry: string }>(
    `SELECT entry FROM audit WHERE writer = ANY (ARRAY(SELECT writer FROM audit_heads WHERE writer LIKE $1))
       AND entry LIKE '%"action":"bootstrap"%' ORDER BY created_at`,
    [`%/${LANE}`],
  );
  return rows.map(({ entry }): AuditEntry => JSON.parse(entry)).map(({ who, time }) => ({ user: who, at: time }));
}

export function setupRoute(organization: Organization): RestRoute {
  // The search reads every login's audit entry, so its result is kept until the organization's key changes.
  let known: { key: string | undefined; bootstraps: Bootstraps } | undefined;
  const read = async (): Promise<Bootstraps> => {
    const { store, name } = organization;
    const sql = "SELECT concat(key_version, ' ', created_at) AS key FROM organizations WHERE name = $1";
    const [row] = await store.query<{ key: string }>(sql, [name]);
    if (!known || known.key !== row?.key) known = { key: row?.key, bootstraps: await readBootstraps(store) };
    return known.bootstraps;
  };
  return route({
    method: 'GET',
    path: '/v1/setup',
    scope: ADMIN_SCOPE,
    // A customer who expected to be the first administrator must see who was.
    administrator: 'notRequired',
    summary: 'Returns who became the first administrator, and when.',
    responses: { 200: { description: 'The history of the setup.', body: setupSchema } },
    handle: async () => ({ status: 200, body: { bootstraps: await organization.guarded(read) } }),
  });
}
