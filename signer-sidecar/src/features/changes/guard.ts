/** The only source of `CheckedQueries`. */
import { changeClosed, databaseNotAccepted, RpcError } from '../../base/errors.ts';
import type { CheckedQueries, QuorumAction, QuorumCheck } from '../../base/quorum-check.ts';
import type { RestRequest, RestRoute } from '../../base/rest-route.ts';
import type { Origin } from '../audit/entry.ts';
import { ACTIONS } from './actions.ts';
import { closeChange, isConfirmed, isFor, mayDecide, type Proposal, withdrawChanges } from './changes.ts';
import type { Decision } from './decisions.ts';
import { outdatedChanges } from './outdated.ts';
import type { Change } from './rows.ts';
import { type ChangeContext, lockQuorum, type QuorumTransaction } from './state.ts';
import { findChange, unconfirmed } from './views.ts';

/** The check of a signer without users, which can have no quorum. */
export const skipQuorum: QuorumCheck = (queries, _, write) => write(queries as CheckedQueries);

export const withCheck = (request: RestRequest, checkQuorum: QuorumCheck): RestRequest => ({
  ...request,
  caller: { ...request.caller, checkQuorum },
});

export const isAction = (name: string | undefined): name is QuorumAction => name !== undefined && name in ACTIONS;

export const withoutQuorum = (route: RestRoute): RestRoute =>
  isAction(route.quorum) ? { ...route, handle: (request) => route.handle(withCheck(request, skipQuorum)) } : route;

export interface GuardedRequest {
  readonly action: QuorumAction;
  readonly request: RestRequest;
  readonly origin: Origin;
  /** The change that allows the request, and that the check uses up. */
  readonly changeId?: string | undefined;
}

/** Thrown by the check of a request that needs the quorum and has no change. */
export class QuorumNeeded extends RpcError {
  constructor() {
    const { code, message, data, httpStatus } = changeClosed('outdated');
    super(code, message, data, { httpStatus });
  }
}

export function quorumCheck(
  context: ChangeContext,
  { action, request, origin, changeId }: GuardedRequest,
): QuorumCheck {
  return async (queries, record, write) => {
    const transaction = await lockQuorum(context, origin, queries, record);
    const isOff = transaction.status.kind === 'off';
    const proposal = isOff ? undefined : await ACTIONS[action].rule(transaction, request as never);
    if (changeId !== undefined) await useChange(transaction, changeId, proposal);
    else if (proposal && !proposal.isOptional) throw new QuorumNeeded();
    if (isOff) return write(queries as CheckedQueries);
    // Only the changes that this write outdates are recorded under the caller's name.
    await withdrawChanges(transaction, await outdatedChanges(transaction));
    const result = await write(queries as CheckedQueries);
    await withdrawOutdated(transaction, ACTIONS[action].outdates);
    return result;
  };
}

/** Reads the quorum again after a write, and ends the changes that the write has made impossible. */
export async function withdrawOutdated(transaction: QuorumTransaction, reason: string): Promise<void> {
  const changed = await lockQuorum(transaction, transaction.origin, transaction.queries, transaction.record);
  for (const change of await outdatedChanges(changed)) await closeChange(changed, change, 'withdrawn', reason);
}

async function useChange(transaction: QuorumTransaction, id: string, proposal: Proposal | undefined): Promise<void> {
  const change = await findChange(transaction, id);
  if (!mayDecide(transaction, change)) throw databaseNotAccepted();
  if (change.state !== 'pending') throw changeClosed(change.state);
  if (!isFor(change, proposal)) throw changeClosed('outdated');
  if (!isConfirmed(transaction, change)) throw unconfirmed(change);
  await closeChange(transaction, change, 'applied');
}

/** Applies a decision if its change is confirmed or, for a recovery, due. Returns the change in its new state. */
export async function applyIfDecided(
  transaction: QuorumTransaction,
  change: Change,
  decision: Pick<Decision, 'apply'>,
): Promise<Change> {
  if (!(change.kind === 'recovery' ? change.isDue : isConfirmed(transaction, change))) return change;
  const applied = await closeChange(transaction, change, 'applied');
  await decision.apply(transaction.queries as CheckedQueries, change.id);
  return applied;
}
