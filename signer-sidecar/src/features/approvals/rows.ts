import type { DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { AuditActor, FileSummary } from '@quorum-operator/common/formats/audit/entry.ts';
import { MAY_BE_OPEN } from '../../adapters/store/list-indexes.ts';
import { REVOKED_VOTE } from '../../adapters/store/migrations/0027-removed-users.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { PrivateArgs } from '../../base/private-args.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import type { ListedCall } from '../payments/call-view.ts';
import type { Call } from '../payments/transfer.ts';
import { mayBeMined } from '../transactions/rows.ts';
import {
  type AnyApproval,
  type Approval,
  type ApprovalState,
  type CallTerms,
  type ErasedTerms,
  type FileTerms,
  type ListedApproval,
  type NewApproval,
  type Participant,
  type Requirement,
  type StoredRequest,
  type TransferTerms,
  withKnownTerms,
} from './approval.ts';
import type { ApprovalContext } from './context.ts';

export const APPROVAL_KINDS = ['payment', 'call', 'any'] as const;

/** A file's approval covers one signature per row, whatever becomes of its transaction. */
const SIGNED = `FROM (SELECT transaction_id, approvers, unit, reference FROM payments WHERE approval_id = a.id
    UNION ALL SELECT transaction_id, approvers, NULL::jsonb, NULL FROM approved_calls WHERE approval_id = a.id) AS p,
    LATERAL (SELECT * FROM transactions WHERE id = p.transaction_id OFFSET 0) AS t
  WHERE (a.kind = 'file' OR ${mayBeMined()}) AND NOT has_unsigned_rows(a.id) OFFSET 0`;

/** SQL for approval request `a`. If the block of an erased request is lost, the request counts as expired. */
export const IS_SIGNED: string = `EXISTS (SELECT 1 ${SIGNED})`;
export const IS_PENDING: string = `(a.closed IS NULL AND a.may_be_unsigned AND a.expires_at > clock_timestamp() AND a.terms <> 'erased' AND NOT ${IS_SIGNED})`;

const isEnabled = (userId: string): string =>
  `(${userId} IS NULL OR EXISTS (SELECT 1 FROM users u WHERE u.id = ${userId} AND u.state <> 'disabled'))`;

const USER_ID = '(SELECT id FROM users WHERE organization = $1 AND issuer = $2 AND subject = $3)';

/** SQL for vote `v`. The payment of a signed request names the votes that counted. */
const IS_VALID_VOTE = `CASE
  WHEN signed.id IS NOT NULL THEN signed.approvers @> jsonb_build_array(jsonb_build_object('issuer', v.issuer, 'subject', v.subject))
  WHEN a.closed IS NULL AND a.expires_at > now() THEN ${isEnabled('v.user_id')}
  ELSE v.user_id IS DISTINCT FROM '${REVOKED_VOTE}' END`;

/** Enough of a call's data for every rule of a policy, in hex digits. */
const LISTED_DATA = 4_096;
const WHOLE_CALL = "'data', data";
const LISTED_CALL = `'dataStart', left(data, ${LISTED_DATA}), 'dataBytes', octet_length(data) / 2 - 1`;

const selectWith = (call: string, requests = 'approval_requests'): string => `SELECT * FROM (
  SELECT a.*, a.amount::text AS amount_text, signed.id AS transaction_id, signed.hash, signed.nonce, signed.private_args AS private_send,
    coalesce(signed.address, a.address) AS payer, signed.unit, signed.reference AS paid_reference, ${isEnabled('a.user_id')} AS enabled,
    (SELECT summary FROM approval_files WHERE approval_id = a.id) AS file,
    CASE WHEN a.kind = 'call' THEN (SELECT json_strip_nulls(json_build_object('to', contract, 'creation', creation, 'roleNames', role_names, ${call}))
      FROM approval_calls WHERE approval_id = a.id) END AS call,
    (SELECT paying_until > clock_timestamp() FROM approval_runs WHERE approval_id = a.id) AS paying,
    (SELECT problem FROM approval_runs WHERE approval_id = a.id) AS run_problem,
    CASE WHEN signed.id IS NOT NULL THEN 'signed' WHEN a.closed IS NOT NULL THEN a.closed
      WHEN a.expires_at <= clock_timestamp() OR a.terms = 'erased' THEN 'expired' ELSE 'pending' END AS state,
    (SELECT coalesce(json_agg(json_build_object('issuer', v.issuer, 'subject', v.subject, 'roles', v.roles,
       'at', v.created_at, 'valid', ${IS_VALID_VOTE}) ORDER BY v.created_at), '[]')
     FROM approval_votes v WHERE v.approval_id = a.id) AS votes
  FROM ${requests} a LEFT JOIN LATERAL (SELECT t.id, t.address, t.hash, t.nonce, t.private_args, p.approvers, p.unit, p.reference ${SIGNED} LIMIT 1) AS signed ON true) AS a`;

/** SQL: a `ListedRow` for each of `requests`, a subquery of approval_requests. */
export const selectListed = (requests: string): string => selectWith(LISTED_CALL, requests);
export type ListedRow = Row<ListedCall>;

interface Row<Data> {
  id: string;
  /** After a rotation, another key may have signed than the one that was requested. */
  payer: string;
  kind: 'transfer' | 'mint' | 'file' | 'call';
  token: string | null;
  recipient: string | null;
  terms: 'kept' | 'temporary' | 'erased';
  amount_text: string;
  reference: string | null;
  paid_reference: string | null;
  send_reference: boolean;
  file: FileSummary | null;
  call: Data | null;
  nonce: string | number;
  paying: boolean | null;
  run_problem: string | null;
  private_args: string | null;
  issuer: string;
  subject: string;
  roles: string[];
  policy: string;
  required_count: number;
  required_roles: string[];
  accepted_doubts: DoubtReason[];
  requested_version: string | null;
  reviewed_version: string | null;
  created_at: Date;
  expires_at: Date;
  closed_by_issuer: string | null;
  closed_by_subject: string;
  reason: string | null;
  state: ApprovalState;
  enabled: boolean;
  votes: Approval['votes'];
  transaction_id: string | null;
  hash: string;
  private_send: string | null;
  unit: Unit | null;
}

async function select(queries: Queries, rest: string, parameters: unknown[], name?: string): Promise<Approval[]> {
  return (await queries.query<Row<Call>>(`${selectWith(WHOLE_CALL)} ${rest}`, parameters, name)).map(approvalOf);
}

function remainsOf({ kind, token, call, file, ...row }: Row<Pick<Call, 'to'>>): ErasedTerms['remains'] {
  return {
    kind: kind === 'mint' ? 'transfer' : kind,
    token: token ?? undefined,
    operation: kind === 'mint' ? kind : undefined,
    reference: (kind !== 'file' && row.paid_reference) || undefined,
    sendReference: row.send_reference || undefined,
    contract: call?.to,
    totals: file?.totals ?? [],
  };
}

type Terms<Data> = TransferTerms | FileTerms | CallTerms<Data> | ErasedTerms;

function termsOf<Data extends Pick<Call, 'to'>>(row: Row<Data>): Terms<Data> {
  if (row.terms === 'erased') return { kind: 'erased', remains: remainsOf(row) };
  const amount = BigInt(row.amount_text);
  const privacy = row.private_args === null ? undefined : (JSON.parse(row.private_args) as PrivateArgs);
  if (row.kind === 'call') return { kind: 'call', call: row.call!, amount, privacy };
  const funds = { token: row.token ?? undefined, amount, sendReference: row.send_reference || undefined, privacy };
  if (row.kind === 'file') return { kind: 'file', file: row.file!, ...funds };
  const operation = row.kind === 'mint' ? 'mint' : undefined;
  return { kind: 'transfer', operation, recipient: row.recipient!, reference: row.reference ?? undefined, ...funds };
}

export function approvalOf<Data extends Pick<Call, 'to'>>(row: Row<Data>): StoredRequest & Terms<Data> {
  const { id, payer: address, issuer, subject, roles, state, transaction_id: transactionId, hash } = row;
  return {
    id,
    address,
    ...termsOf(row),
    requester: { issuer, subject, roles },
    required: { policy: row.policy, count: row.required_count, roles: row.required_roles },
    accepted: row.accepted_doubts,
    requestedVersion: row.requested_version ?? undefined,
    reviewedVersion: row.reviewed_version ?? undefined,
    state,
    keepsTerms: row.terms === 'kept',
    isPaying: state === 'pending' && row.paying === true,
    runProblem: row.run_problem ?? undefined,
    requesterEnabled: row.enabled,
    requestedAt: row.created_at.toISOString(),
    expiresAt: row.expires_at.toISOString(),
    votes: row.votes.map((vote) => ({ ...vote, at: new Date(vote.at).toISOString() })),
    transaction:
      transactionId === null
        ? undefined
        : { id: transactionId, hash, nonce: Number(row.nonce), privateSend: readPrivateSend(row.private_send) },
    closedBy:
      row.closed_by_issuer === null ? undefined : { issuer: row.closed_by_issuer, subject: row.closed_by_subject },
    unit: row.unit ?? undefined,
    reason: row.reason ?? undefined,
  };
}

export async function approvalById(queries: Queries, id: string): Promise<Approval | undefined> {
  return (await select(queries, 'WHERE id = $1', [id]))[0];
}

/** Reads a request again. Its kind never changes. */
export async function reread<Kind extends Approval>(queries: Queries, known: Kind): Promise<Kind> {
  return withKnownTerms(known, (await approvalById(queries, known.id))!);
}

/** Locks the request until the transaction ends. The second statement sees what the previous lock holder committed. */
export async function lockApproval(queries: Queries, id: string): Promise<Approval> {
  await queries.query('SELECT 1 FROM approval_requests WHERE id = $1 FOR UPDATE', [id]);
  return (await approvalById(queries, id))!;
}

/** A key lasts as long as that of a transaction that is signed at the last moment. */
export async function approvalOfKey(queries: Queries, user: AuditActor, key: string): Promise<Approval | undefined> {
  const rest = "WHERE issuer = $1 AND subject = $2 AND expires_at > now() - interval '7 days' AND idempotency_key = $3";
  return (await select(queries, rest, [user.issuer, user.subject, key], 'approvals-key'))[0];
}

/** Limits the data that one list decodes. */
const LISTED_BYTES = 512 * 1_024;

/** Reads the data of the listed calls. A call keeps only its start if it exceeds the limit, or was just erased. */
export async function withCallData(queries: Queries, approvals: readonly ListedApproval[]): Promise<AnyApproval[]> {
  let bytes = 0;
  const ids = approvals.flatMap((approval) => {
    if (approval.kind !== 'call' || bytes + approval.call.dataBytes > LISTED_BYTES) return [];
    bytes += approval.call.dataBytes;
    return approval.id;
  });
  const sql = 'SELECT approval_id AS id, data FROM approval_calls WHERE approval_id = ANY ($1::uuid[])';
  const rows = ids.length === 0 ? [] : await queries.query<{ id: string; data: string | null }>(sql, [ids]);
  return approvals.map((approval) => {
    const data = rows.find(({ id }) => id === approval.id)?.data;
    return approval.kind === 'call' && data ? { ...approval, call: { ...approval.call, data } } : approval;
  });
}

export async function countPending(
  queries: Queries,
  { issuer, subject }: AuditActor,
  kind?: 'file' | 'call',
): Promise<number> {
  const [row] = await queries.query<{ count: string | number }>(
    `SELECT count(*) AS count FROM approval_requests a
     WHERE issuer = $1 AND subject = $2 AND expires_at > now() AND kind = coalesce($3, kind) AND ${IS_PENDING}`,
    [issuer, subject, kind ?? null],
  );
  return Number(row!.count);
}

export async function insertApproval(
  queries: Queries,
  { organization, authorization }: Pick<ApprovalContext, 'organization' | 'authorization'>,
  approval: NewApproval & {
    readonly idempotencyKey: string | undefined;
    readonly expiresAfterMinutes: number;
    readonly policyVersion: string | undefined;
  },
): Promise<void> {
  const { id, address, amount, privacy, requester, required } = approval;
  const payment = approval.kind === 'call' ? undefined : approval;
  const transfer = approval.kind === 'transfer' ? approval : undefined;
  await queries.query(
    `INSERT INTO approval_requests (user_id, issuer, subject, roles, id, address, token, recipient, amount, reference, private_args,
       idempotency_key, policy, required_count, required_roles, expires_at, send_reference, kind, accepted_doubts, terms,
       requested_version, reviewed_version)
     VALUES (${USER_ID}, $2, $3, $4, $5, $6, $7, $8, $9::text::numeric, $10, $11, $12, $13, $14, $15,
       now() + make_interval(mins => $16), $17, $18, $19, $20, $21, $21)`,
    [
      ...[organization, requester.issuer, requester.subject, requester.roles],
      ...[
        id,
        address,
        payment?.token ?? null,
        transfer?.recipient ?? null,
        String(amount),
        transfer?.reference ?? null,
      ],
      privacy ? JSON.stringify(privacy) : null,
      ...[approval.idempotencyKey ?? null, required.policy, required.count, required.roles],
      ...[approval.expiresAfterMinutes, payment?.sendReference ?? false, transfer?.operation ?? approval.kind],
      approval.accepted,
      privacy && !authorization.recordsPrivate(approval.kind) ? 'temporary' : 'kept',
      approval.policyVersion ?? null,
    ],
  );
}

export async function insertCall(queries: Queries, id: string, call: Call, rejectionKey: string): Promise<void> {
  const creation = call.creation ? JSON.stringify(call.creation) : null;
  await queries.query(
    `INSERT INTO approval_calls (approval_id, contract, data, creation, rejection_key, role_names)
     VALUES ($1, $2, $3, $4::text::jsonb, $5, $6)`,
    [id, call.to ?? null, call.data, creation, rejectionKey, call.roleNames ?? null],
  );
}

export async function putVote(queries: Queries, organization: string, id: string, voter: Participant): Promise<void> {
  await queries.query(
    `INSERT INTO approval_votes (user_id, issuer, subject, roles, approval_id) VALUES (${USER_ID}, $2, $3, $4, $5)
     ON CONFLICT (approval_id, issuer, subject)
     DO UPDATE SET user_id = excluded.user_id, roles = excluded.roles, created_at = excluded.created_at`,
    [organization, voter.issuer, voter.subject, voter.roles, id],
  );
}

export async function setRequirement(queries: Queries, id: string, required: Requirement): Promise<void> {
  await queries.query(
    'UPDATE approval_requests SET policy = $2, required_count = $3, required_roles = $4 WHERE id = $1',
    [id, required.policy, required.count, required.roles],
  );
}

/** Records the doubts that an approver has accepted, and the policy version whose payees the approver saw. */
export async function recordReview(
  queries: Queries,
  id: string,
  accepted: readonly DoubtReason[],
  version: string | undefined,
): Promise<void> {
  const sql = 'UPDATE approval_requests SET accepted_doubts = $2::text[], reviewed_version = $3 WHERE id = $1';
  await queries.query(sql, [id, accepted, version ?? null]);
}

export async function closeApproval(
  queries: Queries,
  id: string,
  state: 'rejected' | 'withdrawn',
  { issuer, subject }: AuditActor,
  reason: string | undefined,
): Promise<void> {
  await queries.query(
    'UPDATE approval_requests SET closed = $2, closed_by_issuer = $3, closed_by_subject = $4, reason = $5 WHERE id = $1',
    [id, state, issuer, subject, reason ?? null],
  );
}

/** Withdraws the approval requests that the transactions were signed for. */
export async function withdrawApprovalsOf(
  queries: Queries,
  transactionIds: readonly string[],
  by: AuditActor,
  reason: string,
): Promise<void> {
  // OFFSET 0 keeps the planner from also reading the whole index of open requests.
  const open = await queries.query<{ id: string }>(
    `SELECT id FROM (SELECT id, closed FROM approval_requests WHERE id = ANY (ARRAY(
       SELECT approval_id FROM payments WHERE transaction_id = ANY ($1::uuid[])
       UNION SELECT approval_id FROM approved_calls WHERE transaction_id = ANY ($1::uuid[]))) OFFSET 0) AS a
     WHERE closed IS NULL`,
    [transactionIds],
  );
  for (const { id } of open) await closeApproval(queries, id, 'withdrawn', by, reason);
}

/** For a restored database, which does not know whether a request was signed or closed after the backup. */
export async function expireApprovals(queries: Queries): Promise<void> {
  await queries.query(`UPDATE approval_requests a SET expires_at = now() WHERE expires_at > now() AND ${IS_PENDING}`);
}

const ERASED_AT_ONCE = 20;

/** Erases the terms of the private requests that have ended, and returns whether more may be left. */
export async function erasePrivateTerms(queries: Queries): Promise<boolean> {
  const [row] = await queries.query<{ count: number }>(`SELECT erase_private_terms(${ERASED_AT_ONCE}) AS count`);
  return row!.count === ERASED_AT_ONCE;
}

export interface ApprovalCounts {
  readonly address: string;
  readonly pending: number;
  /** Pending requests that have used up half of their lifetime. */
  readonly expiring: number;
  /** Requests that expired in the last hour. */
  readonly expired: number;
  readonly oldestPendingSeconds: number;
  /** Approved files with unpaid rows that no gateway is paying, until they are closed or expire. */
  readonly stoppedFiles: number;
  /** The other counts leave out calls. */
  readonly pendingCalls: number;
}

/** Counts the undecided approval requests of each account that has any, by the database's clock. A count of 0 can be null. */
export function countApprovals(queries: Queries): Promise<ApprovalCounts[]> {
  return queries.query<ApprovalCounts>(
    `SELECT * FROM (SELECT address, count(*) FILTER (WHERE expires_at > now())::int AS pending,
       count(*) FILTER (WHERE expires_at > now() AND expires_at - now() < now() - created_at)::int AS expiring,
       count(*) FILTER (WHERE expires_at <= now())::int AS expired,
       coalesce(extract(epoch FROM now() - min(created_at) FILTER (WHERE expires_at > now())), 0)::int AS "oldestPendingSeconds"
     FROM approval_requests a WHERE ${MAY_BE_OPEN} AND expires_at > now() - interval '1 hour' AND kind <> 'call' AND NOT ${IS_SIGNED}
     GROUP BY address) AS undecided FULL JOIN (
       SELECT address, count(*)::int AS "stoppedFiles" FROM approval_requests a LEFT JOIN approval_runs r ON r.approval_id = a.id
       WHERE closed IS NULL AND expires_at > now() AND kind = 'file' AND (has_failed_rows OR has_unsigned_rows(a.id))
         AND coalesce(paying_until <= now(), (SELECT true FROM payments WHERE approval_id = a.id LIMIT 1))
       GROUP BY address) AS stopped USING (address) FULL JOIN (
       SELECT address, count(*)::int AS "pendingCalls" FROM approval_requests a
       WHERE ${MAY_BE_OPEN} AND expires_at > now() AND kind = 'call' AND NOT ${IS_SIGNED} GROUP BY address) AS calls USING (address)`,
    [],
    'approvals-count',
  );
}
