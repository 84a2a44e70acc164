import type { AuditActor, AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { LANE, type Organization } from './organization.ts';

/** A user became the first administrator. `at` is RFC 3339. */
export interface Bootstrap {
  readonly user: AuditActor;
  readonly at: string;
}

/** Reads the audit log, because a first administrator can delete their own user, and let another person start again. */
async function readBootstraps(queries: Queries): Promise<Bootstrap[]> {
  const rows = await queries.query<{ entry: string }>(
    `SELECT entry FROM audit WHERE writer = ANY (ARRAY(SELECT writer FROM audit_heads WHERE writer LIKE $1))
       AND entry LIKE '%"action":"bootstrap"%' ORDER BY created_at`,
    [`%/${LANE}`],
  );
  return rows.map(({ entry }): AuditEntry => JSON.parse(entry)).map(({ who, time }) => ({ user: who, at: time }));
}

/** The search reads the audit entry of every login, so its result is kept until the organization's key changes. */
export function bootstrapReader(organization: Organization): () => Promise<Bootstrap[]> {
  let known: { key: string | undefined; bootstraps: Bootstrap[] } | undefined;
  return () =>
    organization.guarded(async () => {
      const { store, name } = organization;
      const sql = "SELECT concat(key_version, ' ', created_at) AS key FROM organizations WHERE name = $1";
      const [row] = await store.query<{ key: string }>(sql, [name]);
      if (!known || known.key !== row?.key) known = { key: row?.key, bootstraps: await readBootstraps(store) };
      return known.bootstraps;
    });
}
