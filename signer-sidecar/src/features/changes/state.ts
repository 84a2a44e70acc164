/** Reads and writes the quorum's state within a transaction. */
import { randomUUID } from 'node:crypto';
import type { QuorumRecord } from '@quorum-operator/common/contracts/changes.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange, type RecordEntry } from '../audit/audited-change.ts';
import { type Origin, ownOrigin } from '../audit/entry.ts';
import { type Configuration, versionOf } from '../configuration/configuration.ts';
import type { SignerName } from '../configuration/rows.ts';
import { identityHash, type Member, readMembers } from './member-rows.ts';
import { lockAdministration, putQuorum, type QuorumRows, readQuorum } from './rows.ts';
import { type QuorumStatus, quorumStatusOf } from './status.ts';

export interface QuorumSource extends SignerName {
  /** Returns the record in database.json. */
  readonly outsideRecord: () => QuorumRecord | undefined;
}

export interface ChangeContext extends AuditedStore, QuorumSource {
  readonly node: string;
  readonly accounts: Accounts;
  readonly units: TokenUnits;
  /** See `Freezes.awaitRestored`. */
  readonly awaitRestored: () => Promise<void>;
  readonly gasHasPrice: () => boolean;
  readonly statementTokens: () => readonly string[];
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
