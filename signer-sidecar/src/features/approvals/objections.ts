/** Shows the approvers of a pending request the earlier rejections of its content, and the approvals that no longer count. */
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { fingerprint } from '../../adapters/store/migrations/0048-private-terms.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Warning } from '../payments/warnings.ts';
import { namedText, reasonText, timeText } from '../users/people.ts';
import type { AnyApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';

const MAX_PER_USER = 3;
const RECIPIENT_DAYS = 90;

interface Rejection extends AuditActor {
  readonly id: string;
  readonly reason: string | null;
  /** When the rejected request was made. */
  readonly at: Date;
  /** The first row of a file that the rejection applies to. */
  readonly line: number | null;
}

/** SQL: what a rejection of request $1 applies to. For a file, that is each unsigned row. */
function contentOf(isFile: boolean): string {
  return isFile
    ? 'SELECT recipient, key, line FROM approval_rows WHERE approval_id = $1 AND NOT signed'
    : `SELECT coalesce(recipient, rejection_key) AS recipient, reference_key(reference) COLLATE "C" AS key, NULL::integer AS line
       FROM approval_requests LEFT JOIN approval_calls ON approval_id = id WHERE id = $1`;
}

export async function recordRejection(queries: Queries, { id, kind }: Pick<AnyApproval, 'id' | 'kind'>): Promise<void> {
  await queries.query(
    `INSERT INTO rejected_payments SELECT $1::uuid, recipient, key, now() FROM (${contentOf(kind === 'file')}) AS content`,
    [id],
  );
}

/**
 * A rejection stays with its references. It stays with its recipients until a later request for them is approved and paid.
 * Returns each user's latest rejections, so that one user cannot displace another's.
 * An erased request's rejection has only the fingerprints of its references and recipients.
 */
function rejectionsOf(queries: Queries, { id, kind }: AnyApproval): Promise<Rejection[]> {
  const sql = `WITH content AS (${contentOf(kind === 'file')}), own AS (SELECT *, recipient AS address FROM content
       UNION ALL SELECT ${fingerprint('recipient')}, ${fingerprint('key')} COLLATE "C", line, recipient FROM content), matches AS (
       SELECT r.approval_id, r.rejected_at, own.line FROM own JOIN rejected_payments r USING (key)
       UNION ALL SELECT approval_id, rejected_at, line FROM (
         SELECT DISTINCT r.approval_id, r.rejected_at, address, mine.line
         FROM (SELECT recipient, address, min(line) AS line FROM own GROUP BY recipient, address) AS mine JOIN rejected_payments r USING (recipient)
         WHERE rejected_at > now() - interval '${RECIPIENT_DAYS} days') AS r
       WHERE NOT EXISTS (SELECT 1 FROM payments p JOIN approval_requests later ON later.id = p.approval_id
         WHERE p.recipient = r.address AND p.signed_at > r.rejected_at AND later.created_at > r.rejected_at OFFSET 0))
     SELECT * FROM (
       SELECT id, closed_by_issuer AS issuer, closed_by_subject AS subject, reason, created_at AS at, line,
         row_number() OVER (PARTITION BY closed_by_issuer, closed_by_subject ORDER BY rejected_at DESC) AS n
       FROM (SELECT approval_id AS id, max(rejected_at) AS rejected_at, min(line) AS line FROM matches GROUP BY approval_id) AS m
         JOIN approval_requests USING (id)) AS found
     WHERE n <= ${MAX_PER_USER} ORDER BY at DESC`;
  return queries.query(sql, [id]);
}

export async function objectionsTo(
  { store, organization }: ApprovalContext,
  approval: AnyApproval,
): Promise<Warning[]> {
  if (approval.state !== 'pending') return [];
  const directory = { queries: store, organization };
  const warnings: Warning[] = [];
  for (const { id, at, line, reason, ...user } of await rejectionsOf(store, approval)) {
    const shared =
      line === null
        ? approval.kind === 'call'
          ? 'the same call, or the same first address'
          : 'the same reference or recipient'
        : `references or recipients of this file, first that of line ${line}`;
    warnings.push({
      reason: 'rejected_before',
      message: `User ${await namedText(directory, user)} rejected request ${id}, which was made ${timeText(at.toISOString())} and had ${shared}.${reasonText(reason)}`,
    });
  }
  for (const vote of approval.votes.filter(({ valid }) => !valid)) {
    warnings.push({
      reason: 'approval_revoked',
      message: `The approval of ${await namedText(directory, vote)} no longer counts, because that user was disabled or deleted, or has a new password.`,
    });
  }
  return warnings;
}
