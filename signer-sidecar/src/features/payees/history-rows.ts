/** SQL for the history of payees. Payments of all accounts count, so that another key hides no change. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import type { AuditActor, Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import { fingerprint } from '../../adapters/store/migrations/0048-private-terms.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Moment, StoredVersion, VersionEdits } from './timeline.ts';

/** Bounds each search of an address's or a user's payments. */
const MAX_COMPARED = 1_000;

export interface NamedAddress {
  readonly address: string;
  /** Hashes of the policy versions in which the payee had this address. */
  readonly versions: readonly string[];
}

export interface FormerPayment {
  readonly address: string;
  /** A Postgres timestamp. `-infinity` if the address was paid only while it had another name, or none. */
  readonly at: string;
}

const COLUMNS = 'status, receipt_status, policy_version, issuer, subject, created_at, ended_at';

/** SQL: the payments `p` that have paid or may still pay, with their transactions `t`. */
const paying = (
  payments: string,
): string => `${payments} AS p, LATERAL (SELECT ${COLUMNS} FROM transactions WHERE id = p.transaction_id
    UNION ALL SELECT ${COLUMNS} FROM signed_transfers WHERE id = p.transaction_id LIMIT 1) AS t
  WHERE t.status NOT IN ('failed', 'replaced') AND t.receipt_status IS DISTINCT FROM 0`;

interface SignedPayment extends AuditActor {
  readonly payee?: string | undefined;
  readonly policyVersion?: string | undefined;
  readonly payment?: Payment | undefined;
}

/** Remembers that a named payee was paid privately, because the payment's record does not say so. */
export async function insertPaidPayees(queries: Queries, signed: readonly SignedPayment[]): Promise<void> {
  const paid = signed.flatMap(({ payee, policyVersion = '', payment, issuer, subject }) =>
    payee === undefined ? [] : [[payee, policyVersion, ...(payment?.approvalId ? ['', ''] : [issuer, subject])]],
  );
  if (paid.length === 0) return;
  await queries.query(
    `INSERT INTO paid_payees SELECT DISTINCT ${fingerprint('paid ->> 0')}, paid ->> 1, paid ->> 2, paid ->> 3, now()
     FROM json_array_elements($1::json) AS paid ORDER BY 1, 2, 3, 4
     ON CONFLICT (payee, policy_version, issuer, subject) DO UPDATE SET paid_at = excluded.paid_at`,
    [JSON.stringify(paid)],
  );
}

export async function lastPayment(
  queries: Queries,
  addresses: readonly NamedAddress[],
): Promise<FormerPayment | undefined> {
  if (addresses.length === 0) return undefined;
  const [last] = await queries.query<FormerPayment>(
    `SELECT address, named_at::text AS at FROM json_to_recordset($1::json) AS w (address text, versions text[]), LATERAL (
       SELECT created_at, CASE WHEN policy_version = ANY (versions) THEN created_at ELSE '-infinity' END AS named_at
       FROM ((SELECT created_at, policy_version FROM ${paying('(SELECT * FROM payments WHERE recipient = w.address ORDER BY signed_at DESC OFFSET 0)')}
           LIMIT ${MAX_COMPARED})
         UNION ALL SELECT paid_at, policy_version FROM paid_payees WHERE payee = ${fingerprint('w.address')}) AS signed) AS paid
     ORDER BY named_at DESC, created_at DESC LIMIT 1`,
    [JSON.stringify(addresses)],
  );
  return last;
}

/** Whether an approved payment, or one by `payer`, was signed after `since`, and is mined. */
export async function isPaidSince(
  queries: Queries,
  { address, versions }: NamedAddress,
  since: string,
  payer: AuditActor | undefined,
): Promise<boolean> {
  const sinceThen = 'SELECT * FROM payments WHERE recipient = $1 AND signed_at > $3::text::timestamptz';
  const candidates = `((${sinceThen} AND approval_id IS NOT NULL ORDER BY signed_at)
    UNION ALL (${sinceThen} AND $5::text IS NOT NULL ORDER BY signed_at LIMIT ${MAX_COMPARED})
    UNION ALL SELECT own.* FROM (SELECT id FROM transactions WHERE issuer = $4 AND subject = $5
      AND created_at > $3::text::timestamptz ORDER BY created_at DESC LIMIT ${MAX_COMPARED}) AS sent,
      LATERAL (SELECT * FROM payments WHERE transaction_id = sent.id OFFSET 0) AS own)`;
  const found = await queries.query(
    `SELECT 1 FROM ${paying(candidates)} AND p.recipient = $1 AND policy_version = ANY ($2::text[])
       AND (SELECT outcome <> 'moved' FROM payment_outcomes WHERE transaction_id = p.transaction_id) IS NOT TRUE
       AND (p.approval_id IS NOT NULL OR (issuer = $4 AND subject = $5)) AND created_at > $3::text::timestamptz
       AND ended_at IS NOT NULL
     UNION ALL SELECT 1 FROM paid_payees WHERE payee = ${fingerprint('$1')} AND policy_version = ANY ($2::text[])
       AND (subject = '' OR (issuer = $4 AND subject = $5)) AND paid_at > $3::text::timestamptz LIMIT 1`,
    [address, versions, since, payer?.issuer ?? null, payer?.subject ?? null],
  );
  return found.length > 0;
}

/** Returns the versions from number `first` on. */
export async function readVersions(queries: Queries, organization: string, first: number): Promise<StoredVersion[]> {
  const rows = await queries.query<{ number: number; hash: string; at: Date }>(
    'SELECT number, hash, stored_at AS at FROM policy_versions WHERE organization = $1 AND number >= $2 ORDER BY number',
    [organization, first],
  );
  return rows.map(({ number, hash, at }) => ({ number, hash, time: at.getTime() }));
}

/** Returns the edits of each of the consecutive versions. */
export async function readEdits(
  queries: Queries,
  organization: string,
  versions: readonly StoredVersion[],
): Promise<VersionEdits[]> {
  if (versions.length === 0) return [];
  const first = versions[0]!.number;
  const spans = await queries.query<{ entry: string; added: number; removed: number | null }>(
    'SELECT entry, added, removed FROM payee_spans WHERE organization = $1 AND (added >= $2 OR removed >= $2)',
    [organization, first],
  );
  const edits = versions.map(() => ({ added: [] as Payee[], removed: [] as Payee[] }));
  for (const { entry, added, removed } of spans) {
    const payee = JSON.parse(entry);
    edits[added - first]?.added.push(payee);
    if (removed !== null) edits[removed - first]?.removed.push(payee);
  }
  return edits;
}

/** Returns every name with every address that it has had. The latest is first. */
export async function formerPayees(queries: Queries, organization: string): Promise<Payee[]> {
  const sql = 'SELECT entry FROM payee_spans WHERE organization = $1 GROUP BY entry ORDER BY max(added) DESC';
  return (await queries.query<{ entry: string }>(sql, [organization])).map(({ entry }) => JSON.parse(entry));
}

/** SQL: the `Moment` at which the transaction with this id was signed. */
export const signingOf = (
  id: string,
): string => `(SELECT json_strip_nulls(json_build_object('policyVersion', policy_version, 'at', created_at))
  FROM (SELECT policy_version, created_at FROM transactions signed WHERE signed.id = ${id}
    UNION ALL SELECT policy_version, created_at FROM signed_transfers signed WHERE signed.id = ${id} LIMIT 1) AS signed)`;

export async function readSignings(queries: Queries, ids: readonly string[]): Promise<Map<string, Moment>> {
  if (ids.length === 0) return new Map();
  const sql = `SELECT wanted AS id, ${signingOf('wanted')} AS moment FROM unnest($1::uuid[]) AS wanted`;
  const rows = await queries.query<{ id: string; moment: Moment | null }>(sql, [ids]);
  return new Map(rows.flatMap(({ id, moment }) => (moment ? [[id, moment]] : [])));
}

/** SQL: the number of the version under which transaction `t` was signed, as `PayeeTimeline.numberAt` finds it. */
export const versionOf = (organization: string): string => `coalesce(
  (SELECT coalesce(max(number) FILTER (WHERE stored_at <= t.created_at), min(number)) FROM policy_versions v
   WHERE organization = ${organization} AND v.hash = t.policy_version),
  (SELECT max(number) FROM policy_versions WHERE organization = ${organization} AND stored_at <= t.created_at), 0)`;

export async function payeesOfVersion(queries: Queries, organization: string, hash: string): Promise<Payee[]> {
  const sql = 'SELECT document FROM policies WHERE organization = $1 AND hash = $2';
  const [row] = await queries.query<{ document: string }>(sql, [organization, hash]);
  return JSON.parse(row!.document).payees ?? [];
}
