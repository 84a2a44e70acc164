import { randomUUID } from 'node:crypto';
import { raiseFence, stopWriters } from './fence.ts';
import { LIST_INDEXES, MAY_BE_OPEN } from './list-indexes.ts';
import { sql as signer } from './migrations/0001-signer.ts';
import { sql as audit } from './migrations/0002-audit.ts';
import { sql as users } from './migrations/0003-users.ts';
import { sql as transactions } from './migrations/0004-transactions.ts';
import { sql as spending } from './migrations/0005-policies.ts';
import { sql as anchors } from './migrations/0006-anchors.ts';
import { sql as ledger } from './migrations/0010-ledger.ts';
import { sql as ledgerColumns } from './migrations/0011-ledger-columns.ts';
import { sql as pinLogins } from './migrations/0012-pin-logins.ts';
import { sql as webSocketTickets } from './migrations/0013-websocket-tickets.ts';
import { sql as policies } from './migrations/0014-policy-history.ts';
import { sql as followed } from './migrations/0015-followed-transactions.ts';
import { sql as ended } from './migrations/0016-ended-transactions.ts';
import { sql as privateOutcomes } from './migrations/0017-private-outcomes.ts';
import { sql as wrongPasswords } from './migrations/0018-wrong-passwords.ts';
import { sql as gateways } from './migrations/0019-gateways.ts';
import { sql as tokenReplacements } from './migrations/0020-token-replacements.ts';
import { sql as filters } from './migrations/0021-filters.ts';
import { sql as payments } from './migrations/0022-payments.ts';
import { sql as ledgerSummaries } from './migrations/0023-ledger-summaries.ts';
import { IS_UNUSUAL, sql as paymentRecord } from './migrations/0024-payment-record.ts';
import { sql as lineages } from './migrations/0025-lineages.ts';
import { sql as mints } from './migrations/0026-mints.ts';
import { sql as removedUsers } from './migrations/0027-removed-users.ts';
import { sql as sentInPlace } from './migrations/0028-sent-in-place.ts';
import { sql as identity } from './migrations/0029-identity.ts';
import { sql as replacements } from './migrations/0030-replacements.ts';
import { sql as sentReferences } from './migrations/0031-sent-references.ts';
import { sql as events } from './migrations/0032-events.ts';
import { sql as amountTotals } from './migrations/0033-amount-totals.ts';
import { sql as paymentFiles } from './migrations/0034-payment-files.ts';
import { sql as approvalWarnings, digitsOf } from './migrations/0035-approval-warnings.ts';
import { sql as approvedRuns } from './migrations/0036-approved-runs.ts';
import { sql as debitReview } from './migrations/0037-debit-review.ts';
import { sql as userNames } from './migrations/0038-user-names.ts';
import { sql as administratorQuorum } from './migrations/0039-administrator-quorum.ts';
import { sql as changeReviews } from './migrations/0040-change-reviews.ts';
import { sql as approvedCalls } from './migrations/0041-approved-calls.ts';
import { sql as ownPayees } from './migrations/0042-own-payees.ts';
import { sql as fence } from './migrations/0043-fence.ts';
import { sql as approvalKinds } from './migrations/0044-approval-kinds.ts';
import { step as backfill, sql as backfills } from './migrations/0045-backfills.ts';
import { sql as privateContracts } from './migrations/0046-private-contracts.ts';
import { sql as acceptedDoubts } from './migrations/0047-accepted-doubts.ts';
import { sql as privateTerms } from './migrations/0048-private-terms.ts';
import { sql as comparedNonces } from './migrations/0049-compared-nonces.ts';
import { sql as callOutcomes } from './migrations/0050-call-outcomes.ts';
import { sql as stops } from './migrations/0051-stops.ts';
import { sql as heldTransactions } from './migrations/0052-held-transactions.ts';
import { sql as payeeSpans, step as splitVersions } from './migrations/0053-payee-spans.ts';
import { sql as carriedTotals } from './migrations/0054-carried-totals.ts';
import { sql as redeemedCodes } from './migrations/0055-redeemed-codes.ts';
import { sql as listOrder } from './migrations/0056-list-order.ts';
import { sql as adminScopes } from './migrations/0057-admin-scopes.ts';
import { sql as reportRanges } from './migrations/0058-report-ranges.ts';
import { sql as fasterKeys } from './migrations/0059-faster-keys.ts';
import type { Exec, Queries } from './store.ts';

interface Migration {
  readonly version: number;
  readonly name: string;
  readonly sql: string;
  /** Runs after `sql`, for what SQL cannot compute. */
  readonly step?: (queries: Queries) => Promise<unknown>;
}

/** Postgres 12 has no function for a random UUID. */
const insertIdentity = (queries: Queries) =>
  queries.query('INSERT INTO database_identity (id) VALUES ($1)', [randomUUID()]);

/** In order. Never change a released migration: add a new one instead. */
const migrations: Migration[] = [
  { version: 1, name: 'signer', sql: signer },
  { version: 2, name: 'audit', sql: audit },
  { version: 3, name: 'users', sql: users },
  { version: 4, name: 'transactions', sql: transactions },
  { version: 5, name: 'policies', sql: spending },
  { version: 6, name: 'anchors', sql: anchors },
  { version: 10, name: 'ledger', sql: ledger },
  { version: 11, name: 'ledger-columns', sql: ledgerColumns },
  { version: 12, name: 'pin-logins', sql: pinLogins },
  { version: 13, name: 'websocket-tickets', sql: webSocketTickets },
  { version: 14, name: 'policy-history', sql: policies },
  { version: 15, name: 'followed-transactions', sql: followed },
  { version: 16, name: 'ended-transactions', sql: ended },
  { version: 17, name: 'private-outcomes', sql: privateOutcomes },
  { version: 18, name: 'wrong-passwords', sql: wrongPasswords },
  { version: 19, name: 'gateways', sql: gateways },
  { version: 20, name: 'token-replacements', sql: tokenReplacements },
  { version: 21, name: 'filters', sql: filters },
  { version: 22, name: 'payments', sql: payments },
  { version: 23, name: 'ledger-summaries', sql: ledgerSummaries },
  { version: 24, name: 'payment-record', sql: paymentRecord },
  { version: 25, name: 'lineages', sql: lineages },
  { version: 26, name: 'mints', sql: mints },
  { version: 27, name: 'removed-users', sql: removedUsers },
  { version: 28, name: 'sent-in-place', sql: sentInPlace },
  { version: 29, name: 'identity', sql: identity, step: insertIdentity },
  { version: 30, name: 'replacements', sql: replacements },
  { version: 31, name: 'sent-references', sql: sentReferences },
  { version: 32, name: 'events', sql: events },
  { version: 33, name: 'amount-totals', sql: amountTotals },
  { version: 34, name: 'payment-files', sql: paymentFiles },
  { version: 35, name: 'approval-warnings', sql: approvalWarnings },
  { version: 36, name: 'approved-runs', sql: approvedRuns },
  { version: 37, name: 'debit-review', sql: debitReview },
  { version: 38, name: 'user-names', sql: userNames },
  { version: 39, name: 'administrator-quorum', sql: administratorQuorum },
  { version: 40, name: 'change-reviews', sql: changeReviews },
  { version: 41, name: 'approved-calls', sql: approvedCalls },
  { version: 42, name: 'own-payees', sql: ownPayees },
  { version: 43, name: 'fence', sql: fence },
  { version: 44, name: 'approval-kinds', sql: approvalKinds },
  { version: 45, name: 'backfills', sql: backfills, step: backfill },
  { version: 46, name: 'private-contracts', sql: privateContracts },
  { version: 47, name: 'accepted-doubts', sql: acceptedDoubts },
  { version: 48, name: 'private-terms', sql: privateTerms },
  { version: 49, name: 'compared-nonces', sql: comparedNonces },
  { version: 50, name: 'call-outcomes', sql: callOutcomes },
  { version: 51, name: 'stops', sql: stops },
  { version: 52, name: 'held-transactions', sql: heldTransactions },
  { version: 53, name: 'payee-spans', sql: payeeSpans, step: splitVersions },
  { version: 54, name: 'carried-totals', sql: carriedTotals },
  { version: 55, name: 'redeemed-codes', sql: redeemedCodes },
  { version: 56, name: 'list-order', sql: listOrder },
  { version: 57, name: 'admin-scopes', sql: adminScopes },
  { version: 58, name: 'report-ranges', sql: reportRanges },
  { version: 59, name: 'faster-keys', sql: fasterKeys },
];

export const NEWEST_MIGRATION: number = migrations.at(-1)!.version;

/** Whether `applied`, a result of `migrateTo`, began with an empty database. */
export const createdSchema = (applied: readonly string[]): boolean => applied[0] === migrations[0]!.name;

/**
 * Indexes of tables that grow without bound. They are separate from the migrations, because they take minutes on a
 * large table and must be built while gateways keep writing. A new gateway signs once they are ready, so an index that
 * only a list needs belongs in list-indexes.ts.
 */
export const SIGNING_INDEXES: Readonly<Record<string, string>> = {
  approvals_open: 'approval_requests (expires_at) WHERE closed IS NULL',
  approvals_unsigned: `approval_requests (expires_at) WHERE ${MAY_BE_OPEN}`,
  approvals_unsigned_of_user: `approval_requests (issuer, subject, expires_at) WHERE ${MAY_BE_OPEN}`,
  approvals_open_files: "approval_requests (expires_at) WHERE closed IS NULL AND kind = 'file'",
  approvals_keys: 'approval_requests (idempotency_key) WHERE idempotency_key IS NOT NULL',
  // Some failed transactions turn out to be mined.
  transactions_failed: "transactions (address, ended_at) WHERE status = 'failed'",
  transactions_ended: "transactions (address, nonce) WHERE status IN ('failed', 'replaced')",
  transactions_unchecked:
    "transactions (address, nonce) WHERE status = 'mined' AND private_args IS NOT NULL AND private_status IS NULL",
  transactions_ended_keys:
    "transactions (issuer, subject, idempotency_key) WHERE status IN ('failed', 'replaced') AND idempotency_key IS NOT NULL",
  transactions_earlier_hashes: 'transactions USING gin (earlier_hashes) WHERE earlier_hashes IS NOT NULL',
  transactions_identical: 'transactions (left(request_hash, 16), subject, created_at)',
  payments_reference_key: `payments (reference_key(reference)) WHERE ${IS_UNUSUAL}`,
  payments_terms: `payments (coalesce(recipient, ''), coalesce(amount, 0), ${digitsOf('reference')}) WHERE reference IS NOT NULL`,
  approvals_reference_key: `approval_requests (reference_key(reference)) WHERE ${IS_UNUSUAL}`,
  statement_alerts: 'statement_entries (alerted_at) WHERE alerted_at IS NOT NULL',
  statement_alerted_terms: 'statement_entries (counterparty, amount) WHERE alerted_at IS NOT NULL',
  statement_minor: 'statement_entries (time) WHERE quota IS NOT NULL',
  statement_unexplained: "statement_entries (address, token, block) WHERE kind = 'difference'",
};

/** Arbitrary advisory lock IDs, so that only one gateway at a time migrates or builds indexes. */
const LOCK = 7_202_611;
const INDEX_LOCK = 7_202_613; // 7_202_612 is used in audit/checkpoints.ts

/**
 * Migrates the schema to this program's version. Call it inside a transaction. From then on, the fence refuses writes
 * by gateways that lack one of the migrations.
 * @param exec runs several SQL statements without parameters
 * @param concurrently leaves the indexes of a non-empty table to `buildIndexes`
 * @returns names of the applied migrations
 */
export async function migrate(queries: Queries, exec: Exec, concurrently = false): Promise<string[]> {
  const applied = await migrateTo(queries, exec, NEWEST_MIGRATION);
  const [row] = await queries.query<{ some: boolean }>('SELECT EXISTS (SELECT 1 FROM transactions) AS some');
  if (!concurrently || !row!.some) await buildIndexes(queries, exec, { ...SIGNING_INDEXES, ...LIST_INDEXES });
  return applied;
}

/** Applies the migrations up to and including `target`, and returns their names. Builds no index of a large table. */
export async function migrateTo(queries: Queries, exec: Exec, target: number): Promise<string[]> {
  await queries.query('SELECT pg_advisory_xact_lock($1)', [LOCK]);
  // A statement that waits for a table lock blocks all others, and a backup can hold the table for minutes. Fail and
  // retry instead.
  await exec("SET LOCAL lock_timeout = '1s'");
  await exec(`CREATE TABLE IF NOT EXISTS schema_migrations (
    version integer PRIMARY KEY, name text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())`);
  const rows = await queries.query<{ version: number }>('SELECT version FROM schema_migrations');
  const done = new Set(rows.map((row) => row.version));
  const pending = migrations.filter(({ version }) => version <= target && !done.has(version));
  // A migration of a large table takes as long as it takes. With a limit, it would be retried for ever.
  if (pending.length > 0) await exec('SET LOCAL statement_timeout = 0');
  if (done.size > 0 && pending.length > 0) await stopWriters(queries, exec);
  for (const migration of pending) {
    await exec(migration.sql);
    await migration.step?.(queries);
    await queries.query('INSERT INTO schema_migrations (version, name) VALUES ($1, $2)', [
      migration.version,
      migration.name,
    ]);
  }
  if (pending.length > 0) await raiseFence(queries, exec, target);
  return pending.map(({ name }) => name);
}

/** Lists the indexes to build. `partly` marks an invalid index left by an interrupted build. */
export function missingIndexes(
  queries: Queries,
  indexes: typeof SIGNING_INDEXES,
): Promise<{ name: string; partly: boolean }[]> {
  return queries.query(
    `SELECT name, indexrelid IS NOT NULL AS partly FROM unnest($1::text[]) AS name
     LEFT JOIN pg_index ON indexrelid = to_regclass(name) WHERE indisvalid IS NOT TRUE`,
    [Object.keys(indexes)],
  );
}

/**
 * Takes the index lock for the current transaction, and returns whether no other build is running. Two builds would
 * deadlock, and the server would abort one after minutes of work.
 */
export async function mayBuildIndexes(queries: Queries): Promise<boolean> {
  const [lock] = await queries.query<{ ours: boolean }>('SELECT pg_try_advisory_xact_lock($1) AS ours', [INDEX_LOCK]);
  // The server continues a build after its gateway is killed.
  const building =
    "SELECT pid FROM pg_stat_progress_create_index WHERE relid = ANY ('{transactions,signed_transfers,payments,approval_requests,approval_votes,statement_entries}'::regclass[])";
  return lock!.ours && (await queries.query(building)).length === 0;
}

/** @param concurrently allows writes during the build. It cannot run inside a transaction, and waits for open ones. */
export async function buildIndexes(
  queries: Queries,
  exec: Exec,
  indexes: typeof SIGNING_INDEXES,
  concurrently = false,
): Promise<void> {
  const how = concurrently ? 'CONCURRENTLY' : '';
  for (const { name, partly } of await missingIndexes(queries, indexes)) {
    if (partly) await exec(`DROP INDEX ${how} ${name}`);
    await exec(`CREATE INDEX ${how} ${name} ON ${indexes[name]}`);
  }
}
