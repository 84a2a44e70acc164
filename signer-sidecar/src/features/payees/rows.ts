/** SQL for the organization's own payees, and for the edits of their proposals. */
import { hash } from 'node:crypto';
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import type { PayeeEdit } from '@quorum-operator/common/contracts/payees.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';

/** The list that was read last. It stays the same object until it changes, so that its index in edits.ts is built once. */
let latest: { document: string; payees: readonly Payee[] } = { document: '[]', payees: [] };

export async function readOwnPayees(queries: Queries, organization: string): Promise<readonly Payee[]> {
  const sql = 'SELECT document FROM own_payees WHERE organization = $1';
  const [row] = await queries.query<{ document: string }>(sql, [organization]);
  const document = row?.document ?? '[]';
  if (document !== latest.document) latest = { document, payees: JSON.parse(document) };
  return latest.payees;
}

export async function putOwnPayees(
  queries: CheckedQueries,
  organization: string,
  payees: readonly Payee[],
): Promise<void> {
  const document = JSON.stringify(payees);
  await queries.query(
    'INSERT INTO own_payees VALUES ($1, $2, $3) ON CONFLICT (organization) DO UPDATE SET version = $2, document = $3',
    [organization, hash('sha256', document), document],
  );
}

export async function editsOf(queries: Queries, changeId: string): Promise<PayeeEdit[]> {
  const [row] = await queries.query<{ edits: string }>('SELECT edits FROM changes WHERE id = $1', [changeId]);
  return JSON.parse(row!.edits);
}

export async function putEdits(queries: Queries, changeId: string, edits: readonly PayeeEdit[]): Promise<void> {
  await queries.query('UPDATE changes SET edits = $2 WHERE id = $1', [changeId, JSON.stringify(edits)]);
}

/** Counts the edits that a user has proposed in the last 24 hours. */
export async function countRecentEdits(queries: Queries, organization: string, user: AuditActor): Promise<number> {
  const [row] = await queries.query<{ count: number }>(
    `SELECT coalesce(sum((terms::json ->> 'count')::integer), 0)::integer AS count FROM changes
     WHERE organization = $1 AND kind = 'payees' AND issuer = $2 AND subject = $3 AND created_at > now() - interval '1 day'`,
    [organization, user.issuer, user.subject],
  );
  return row!.count;
}

/** Returns a value that changes when one of these users is disabled, deleted or enrolled again. */
export async function readProposerStates(
  queries: Queries,
  organization: string,
  users: readonly AuditActor[],
): Promise<object[]> {
  if (users.length === 0) return [];
  return queries.query(
    'SELECT id, state, changed_at FROM users WHERE organization = $1 AND subject = ANY ($2::text[]) ORDER BY id',
    [organization, users.map(({ subject }) => subject)],
  );
}
