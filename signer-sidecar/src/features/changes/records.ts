/** Writes the audit entries and events of changes. */
import { hash } from 'node:crypto';
import type { Purpose } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { arranged, type Description } from '../../base/change-lines.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { type Configuration, isSame, versionOf, withOwnPayees } from '../configuration/configuration.ts';
import { type DescriptionSources, describeDifference, type OwnPayeeVersions } from '../configuration/describe.ts';
import { insertEvents } from '../events/rows.ts';
import { formerPayees } from '../payees/history-rows.ts';
import { readOwnPayees } from '../payees/rows.ts';
import { type Change, descriptionOf, insertChange, markClosed } from './rows.ts';
import type { ChangeContext, QuorumTransaction } from './state.ts';
import { findChange, hashOf } from './views.ts';

/** Limits of a description in an audit entry or an event. */
const MAX_LINES = 50;
const MAX_LINE_LENGTH = 1_000;

function abridged(lines: readonly string[]): string[] {
  const kept = lines
    .slice(0, MAX_LINES)
    .map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line));
  // Postgres refuses a NUL and half of a surrogate pair in JSON.
  const safe = kept.map((line) => line.replace(/[\p{Cc}\p{Cs}]/gu, '\ufffd'));
  return lines.length > MAX_LINES ? [...safe, `${lines.length - MAX_LINES} more lines are not shown.`] : safe;
}

async function unchangedPayees({ queries, organization }: QuorumTransaction): Promise<OwnPayeeVersions> {
  const own = await readOwnPayees(queries, organization);
  return { before: own, after: own };
}

export const payeeSources = (
  { organization, units, statementTokens }: ChangeContext,
  queries: Queries,
): Pick<DescriptionSources, 'formerPayees' | 'isToken'> => ({
  formerPayees: () => formerPayees(queries, organization),
  isToken: (address) => statementTokens().includes(address) || units.known(address)?.decimals !== undefined,
});

/** @param own defaults to the organization's payees as they are stored */
export async function describeEdit(
  transaction: QuorumTransaction,
  before: Configuration,
  after: Configuration,
  own?: OwnPayeeVersions,
): Promise<Description> {
  const { units, gasHasPrice, queries } = transaction;
  return describeDifference(
    { units, gasHasPrice, ...payeeSources(transaction, queries) },
    before,
    after,
    own ?? (await unchangedPayees(transaction)),
  );
}

/** Records a step of a change, and returns the change as it is now. */
export async function announce(
  transaction: QuorumTransaction,
  action: Extract<Purpose, { kind: 'change' }>['action'],
  changeId: string,
): Promise<Change> {
  const { queries, origin } = transaction;
  const change = await findChange(transaction, changeId);
  const description = await descriptionOf(queries, changeId);
  const facts = { changeId, description: abridged(description), reason: change.reason ?? undefined };
  const account = transaction.accounts.all()[0]!;
  const entry = auditEntry(origin, account, NO_DIGEST, {
    kind: 'change',
    action,
    ...facts,
    descriptionSha256: hashOf(description),
    confirmations: [...change.votes],
  });
  await transaction.record(entry);
  await insertEvents(queries, [
    { type: `change.${action}`, address: account.address, data: { ...facts, by: entry.who } },
  ]);
  return change;
}

/**
 * Records that gateways enforce another configuration. If the description must be cut, the record names a change that has all of it.
 * @param shownIn the change whose description has this edit
 */
export async function announceConfiguration(
  transaction: QuorumTransaction,
  before: Configuration,
  after: Configuration,
  shownIn?: string,
  editedPayees?: OwnPayeeVersions,
): Promise<void> {
  if (isSame(before, after) && editedPayees === undefined) return;
  const { origin, queries } = transaction;
  const own = editedPayees ?? (await unchangedPayees(transaction));
  const edit = await describeEdit(transaction, before, after, own);
  const whole = arranged(edit.lines).description;
  if (whole.length === 0) return;
  const description = abridged(whole);
  const changeId = isSame(description, whole) ? undefined : (shownIn ?? (await storeEdit(transaction, edit, after)));
  const [previousPolicyVersion, policyVersion] = [
    withOwnPayees(before, own.before),
    withOwnPayees(after, own.after),
  ].map(({ policies }) => policies && hash('sha256', policies));
  const account = transaction.accounts.all()[0]!;
  await transaction.record(
    auditEntry({ ...origin, verdict: { ...origin.verdict, policyVersion } }, account, NO_DIGEST, {
      kind: 'configuration',
      description,
      ...(changeId && { changeId, descriptionSha256: hashOf(await descriptionOf(queries, changeId)) }),
      previousPolicyVersion,
    }),
  );
  await insertEvents(queries, [
    { type: 'configuration.changed', address: account.address, data: { description, changeId } },
  ]);
}

/** Stores an edit that needed no confirmation as an applied change. */
async function storeEdit(transaction: QuorumTransaction, edit: Description, after: Configuration): Promise<string> {
  const { queries, signer, origin } = transaction;
  const terms = { signer, version: versionOf(after) };
  const id = await insertChange(
    queries,
    transaction,
    { kind: 'configuration', terms, required: 0, requester: origin.who },
    edit,
  );
  await markClosed(queries, id, 'applied', origin.who);
  return id;
}
