/** Reads and writes the quorum's state within a transaction. */
import { hash, randomUUID } from 'node:crypto';
import type { QuorumRecord } from '@quorum-operator/common/contracts/changes.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange, type RecordEntry } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST, type Origin, ownOrigin } from '../audit/entry.ts';
import { type Configuration, isSame, versionOf } from '../configuration/configuration.ts';
import { describeDifference } from '../configuration/describe.ts';
import type { SignerName } from '../configuration/rows.ts';
import { insertEvents } from '../events/rows.ts';
import {
  identityHash,
  lockAdministration,
  type Member,
  putQuorum,
  type QuorumRows,
  readMembers,
  readQuorum,
} from './rows.ts';
import { type QuorumStatus, quorumStatusOf } from './status.ts';

/** Limits of a description in an audit entry or an event. */
const MAX_LINES = 50;
const MAX_LINE_LENGTH = 1_000;

export interface QuorumSource extends SignerName {
  /** Returns the record in database.json. */
  readonly outsideRecord: () => QuorumRecord | undefined;
}

export interface ChangeContext extends AuditedStore, QuorumSource {
  readonly node: string;
  readonly accounts: Accounts;
  readonly units: TokenUnits;
}

export type QuorumState = QuorumRows & { readonly status: QuorumStatus };

export async function readState(queries: Queries, source: QuorumSource): Promise<QuorumState> {
  // First, because the operator's record follows the database, and must not seem to be ahead of it.
  const outside = source.outsideRecord();
  const rows = await readQuorum(queries, source);
  return { ...rows, status: quorumStatusOf(rows.stored ?? undefined, { ...rows, signer: source.signer }, outside) };
}

export interface QuorumTransaction extends ChangeContext, QuorumState {
  readonly queries: Queries;
  readonly record: RecordEntry;
  /** The actor of the transaction's audit entries. */
  readonly origin: Origin;
  readonly administrators: readonly Member[];
  readonly voters: readonly Member[];
}

export async function lockQuorum(
  context: ChangeContext,
  origin: Origin,
  queries: Queries,
  record: RecordEntry,
): Promise<QuorumTransaction> {
  await lockAdministration(queries, context.organization);
  const state = await readState(queries, context);
  const administrators = await readMembers(queries, context.organization, 'administrator');
  return { ...context, ...state, queries, record, origin, administrators, voters: votersOf(state, administrators) };
}

/** An older database may have administrators who were removed since, and passwords that were replaced. */
export function votersOf({ status: { kind, record } }: QuorumState, administrators: readonly Member[]): Member[] {
  return administrators.filter(
    ({ credential }) => kind !== 'unaccepted' || record.administrators.some((known) => known.credential === credential),
  );
}

export const gatewayOrigin = ({ node }: ChangeContext): Origin =>
  ownOrigin(node, 'configuration', "the signer's resources");

/** @throws RpcError */
export function inQuorumTransaction<T>(
  context: ChangeContext,
  origin: Origin,
  work: (transaction: QuorumTransaction) => Promise<T>,
): Promise<T> {
  return auditedChange(context, async (queries, record) => work(await lockQuorum(context, origin, queries, record)));
}

export const recordedAdministrators = (members: readonly Member[]): QuorumRecord['administrators'] =>
  members.map((member) => ({ identity: identityHash(member), credential: member.credential }));

/** Stores the quorum for this database and signer, which accepts both. */
export async function storeQuorum(
  transaction: QuorumTransaction,
  confirmed: Configuration,
  required = transaction.status.record.required,
): Promise<void> {
  const { queries, organization, database, stored, status } = transaction;
  const administrators = required === 0 ? [] : recordedAdministrators(transaction.voters);
  const id = status.record.id || randomUUID();
  const record = {
    id,
    required,
    revision: status.record.revision + 1,
    version: versionOf(confirmed),
    administrators,
  };
  const signers = [...new Set([...(stored?.database === database ? stored.signers : []), transaction.signer])];
  await putQuorum(queries, organization, { record, database, signers }, confirmed);
}

export function abridged(lines: readonly string[]): string[] {
  const kept = lines
    .slice(0, MAX_LINES)
    .map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line));
  // Postgres refuses a NUL and half of a surrogate pair in JSON.
  const safe = kept.map((line) => line.replace(/[\p{Cc}\p{Cs}]/gu, '\ufffd'));
  return lines.length > MAX_LINES ? [...safe, `${lines.length - MAX_LINES} more lines are not shown.`] : safe;
}

/** Writes the audit entry and the event for a change of the configuration that gateways enforce. */
export async function announceConfiguration(
  transaction: QuorumTransaction,
  before: Configuration,
  after: Configuration,
): Promise<void> {
  if (isSame(before, after)) return;
  const { origin } = transaction;
  const description = abridged(await describeDifference(transaction.units, before, after));
  const [previousPolicyVersion, policyVersion] = [before, after].map(
    ({ policies }) => policies && hash('sha256', policies),
  );
  const account = transaction.accounts.all()[0]!;
  const purpose = { kind: 'configuration' as const, description, previousPolicyVersion };
  await transaction.record(
    auditEntry({ ...origin, verdict: { ...origin.verdict, policyVersion } }, account, NO_DIGEST, purpose),
  );
  await insertEvents(transaction.queries, [
    { type: 'configuration.changed', address: account.address, data: { description } },
  ]);
}
