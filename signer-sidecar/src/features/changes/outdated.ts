/** Finds the waiting requests that can no longer be applied as they were shown. */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { QuorumAction } from '../../base/quorum-check.ts';
import { ACTIONS } from './actions.ts';
import { type ActionTerms, isFor } from './changes.ts';
import { type Change, needsRepeating, waitingChanges } from './rows.ts';
import type { QuorumTransaction } from './state.ts';

type Terms = ActionTerms & { readonly body?: { readonly subject?: string }; readonly withPin?: boolean };

/** Only a change of their user outdates these. */
const OF_A_USER: readonly Change['kind'][] = ['invite', 'rename', 'enable', 'disable', 'delete'];

/** By change, the terms and the user with which its rule last held. Without it, each write would run the rules of all waiting changes. */
const heldWith = new BoundedMap<string, string>(10_000);

export async function outdatedChanges(transaction: QuorumTransaction): Promise<Change[]> {
  const { queries, organization, signer } = transaction;
  const waiting = (await waitingChanges(queries, organization)).filter((change) => change.signer === signer);
  if (waiting.length === 0) return [];
  const terms = waiting.map((change): Terms => JSON.parse(change.terms));
  const users = await queries.query<{ id: string; subject: string }>(
    `SELECT u.*, name FROM users u LEFT JOIN user_names USING (organization, issuer, subject)
     WHERE organization = $1 AND (id::text = ANY ($2::text[]) OR subject = ANY ($3::text[]))`,
    [organization, terms.flatMap(({ params }) => params?.id ?? []), terms.flatMap(({ body }) => body?.subject ?? [])],
  );
  const outdated: Change[] = [];
  for (const [at, change] of waiting.entries()) {
    const { params, body } = terms[at]!;
    const named = users.filter(({ id, subject }) => id === params?.id || subject === body?.subject);
    if (await isOutdated(transaction, change, terms[at]!, change.terms + JSON.stringify(named))) outdated.push(change);
  }
  return outdated;
}

async function isOutdated(
  transaction: QuorumTransaction,
  change: Change,
  { params = {}, body, withPin }: Terms,
  basis: string,
): Promise<boolean> {
  const { id, kind, requester } = change;
  const needsRequester = needsRepeating(change) || withPin === false;
  if (needsRequester && !transaction.administrators.some((each) => isSameUser(each, requester))) return true;
  if (!(kind in ACTIONS) || kind === 'pin' || heldWith.get(id) === basis) return false;
  try {
    const asRequester = { ...transaction, origin: { ...transaction.origin, who: requester } };
    if (!isFor(change, await ACTIONS[kind as QuorumAction].rule(asRequester, { params, body: body as never })))
      return true;
    if (OF_A_USER.includes(kind)) heldWith.set(id, basis);
  } catch (error) {
    // An obstacle, such as too few administrators, may pass.
    if (!(error instanceof RpcError)) throw error;
  }
  return false;
}
