/** Handles confirmations, vetoes and recoveries. See docs/adr/0074-git-proposes-and-administrators-confirm.md. */

import { CredentialError } from '../../adapters/sealing/types.ts';
import type { QuorumCheck } from '../../base/caller.ts';
import { changeClosed, changeRefused, confirmationRequired, databaseNotAccepted, RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { RestRequest, RestResponse, RestRoute } from '../../base/rest-route.ts';
import type { Origin } from '../audit/entry.ts';
import type { Organization } from '../users/organization.ts';
import { notAdministrator, sessionInvalid } from '../users/refusals.ts';
import { requesterOf } from '../users/route-shared.ts';
import { validGrants } from '../users/session-rows.ts';
import { ACTIONS, type ActionTerms } from './actions.ts';
import {
  closeChange,
  findChange,
  isConfirmed,
  isDeclared,
  isFor,
  needsRepeating,
  nextStepOf,
  openChange,
  type Proposal,
  vote,
  withdrawChanges,
} from './changes.ts';
import { type Decision, declaredDecision, recoveryDecision, sizeDecision } from './decisions.ts';
import { type Change, expireChange, identityHash } from './rows.ts';
import {
  type ChangeContext,
  inQuorumTransaction,
  lockQuorum,
  type QuorumState,
  type QuorumTransaction,
  readState,
} from './state.ts';

const RECOVERY = 'POST /v1/quorum/recovery';

const originOf = (method: string, { caller }: RestRequest, ...rules: string[]): Origin => ({
  who: caller.identity,
  method,
  verdict: { result: 'allowed', rules: [...caller.rules, ...rules] },
});

/** Whether the caller was an administrator in the accepted database, while the gateway has another one. */
export const isAcceptedAdministrator = ({ status: { kind, record } }: QuorumState, { caller }: RestRequest): boolean =>
  kind === 'unaccepted' && record.administrators.some(({ identity }) => identity === identityHash(caller.identity));

export class Quorum {
  readonly #context: ChangeContext;
  readonly #users: Organization;
  /** Runs a confirmed request, by the kind of its change. */
  readonly #actions = new Map<string, (request: RestRequest, change: Change) => Promise<RestResponse>>();

  constructor(context: ChangeContext, users: Organization) {
    this.#context = context;
    this.#users = users;
  }

  /** Wraps a route of `ACTIONS`, so that a request that needs the quorum counts as its sender's confirmation. */
  protect(route: RestRoute): RestRoute {
    const method = `${route.method} ${route.path}`;
    const [kind, action] = Object.entries(ACTIONS).find(([, each]) => each.route === method) ?? [];
    if (kind === undefined || action === undefined) return route;
    const run = (
      request: RestRequest,
      check: (transaction: QuorumTransaction, proposal?: Proposal) => Promise<void>,
    ): Promise<RestResponse> => {
      const checkQuorum: QuorumCheck = async (queries, record) => {
        const transaction = await lockQuorum(this.#context, originOf(method, request), queries, record);
        await check(
          transaction,
          transaction.status.kind === 'off' ? undefined : await action.rule(transaction, request as never),
        );
      };
      return route.handle({ ...request, caller: { ...request.caller, checkQuorum } });
    };
    const apply = (request: RestRequest, { id }: Change): Promise<RestResponse> =>
      run(request, (transaction, proposal) => useChange(transaction, id, proposal));
    this.#actions.set(kind, apply);

    const handle = async (request: RestRequest): Promise<RestResponse> => {
      // 1. The route validates the request, and completes it unless it needs the quorum.
      let isNeeded = false;
      try {
        return await run(request, async (_, proposal) => {
          isNeeded = proposal !== undefined;
          if (isNeeded) throw changeClosed('outdated');
        });
      } catch (error) {
        if (!isNeeded) throw error;
      }
      // 2. The sender's confirmation is committed, whatever follows.
      const change = await this.#asAdministrator(method, request, async (transaction) => {
        const proposal = transaction.status.kind !== 'off' && (await action.rule(transaction, request as never));
        if (!proposal) throw changeClosed('outdated');
        return vote(transaction, await openChange(transaction, proposal));
      });
      // 3. The route runs again, and uses up the change in its own transaction.
      if (change.votes.length < change.required) throw unconfirmed(change);
      return apply(request, change);
    };
    return { ...route, handle };
  }

  /** The last confirmation applies the change. Safe to repeat. */
  async confirm(request: RestRequest, id: string): Promise<Change> {
    const method = 'POST /v1/changes/{id}/confirm';
    try {
      const change = await this.#asAdministrator(method, request, async (transaction) =>
        confirm(transaction, await findChange(transaction, id)),
      );
      const apply = this.#actions.get(change.kind);
      if (!apply || needsRepeating(change) || change.state !== 'pending' || change.votes.length < change.required)
        return change;
      const { params = {}, body }: ActionTerms = JSON.parse(change.terms);
      await apply({ ...request, params, body }, change);
    } catch (error) {
      const state = error instanceof RpcError && error.data.reason === 'change_closed' && error.data.state;
      const isOutdated = (change: Change): boolean => change.id === id && !isDeclared(change);
      if (state === 'outdated')
        await inQuorumTransaction(this.#context, originOf(method, request), (transaction) =>
          withdrawChanges(transaction, isOutdated),
        );
      if (state !== 'applied') throw error;
    }
    return findChange({ ...this.#context, queries: this.#context.store }, id);
  }

  /** One administrator's veto ends a change. For a recovery, their JWT is enough. Safe to repeat. */
  async reject(request: RestRequest, id: string, reason: string | undefined): Promise<Change> {
    const { store, organization } = this.#context;
    const method = 'POST /v1/changes/{id}/reject';
    const reject = async (transaction: QuorumTransaction): Promise<Change> => {
      const change = await findChange(transaction, id);
      if (change.state === 'rejected') return change;
      if (change.state !== 'pending') throw changeClosed(change.state);
      const target = transaction.administrators.find(
        (each) => each.id === (JSON.parse(change.terms) as ActionTerms).params?.id,
      );
      if (target && isSameUser(target, transaction.origin.who))
        throw changeRefused('you cannot veto your own removal', 'Ask another administrator to reject it.');
      return closeChange(transaction, change, 'rejected', reason);
    };
    // The requester of a recovery could choose a database without the others' passwords, or get their address blocked.
    const { kind } = await findChange({ queries: store, organization }, id);
    return kind === 'recovery'
      ? inQuorumTransaction(this.#context, originOf(method, request), reject)
      : this.#asAdministrator(method, request, reject);
  }

  resize(request: RestRequest, size: number): Promise<Change> {
    return this.#asAdministrator('POST /v1/quorum', request, async (transaction) => {
      const decision = await sizeDecision(transaction, size);
      await withdrawChanges(transaction, (change) => sizeOf(change) === size && !isFor(change, decision));
      return decide(transaction, decision);
    });
  }

  /** Starts a recovery, or completes the caller's own once it is due. */
  async recover(request: RestRequest, pin: string | undefined): Promise<Change> {
    const method = RECOVERY;
    const users = this.#users;
    const state = await readState(this.#context.store, this.#context);
    if (state.status.kind === 'off') throw changeRefused('the administrator quorum is off', 'No recovery is needed.');
    const recover = async (transaction: QuorumTransaction): Promise<Change> => {
      const decision = recoveryDecision(transaction, pin !== undefined);
      const change = await openChange(transaction, decision);
      return change.isDue ? applyDecision(transaction, change, decision) : change;
    };
    if (pin === undefined) {
      if (state.status.kind === 'unaccepted' && !isAcceptedAdministrator(state, request)) throw notAdministrator();
      return this.#asAdministrator(method, request, recover);
    }
    await users
      .withPin(requesterOf(method, request), () => users.requestHsm({ op: 'verify-pin', pin }))
      .catch(explainLogin);
    return inQuorumTransaction(this.#context, originOf(method, request, 'PIN'), recover);
  }

  /** Verifies that the caller has an administrator's session or password, whatever their JWT claims, and runs `work`. */
  async #asAdministrator<T>(
    method: string,
    request: RestRequest,
    work: (transaction: QuorumTransaction) => Promise<T>,
  ): Promise<T> {
    const users = this.#users;
    // A recovery accepts an editor's own JWTs, whose wrong passwords must not block the administrator's votes.
    const requester = { ...requesterOf(method, request), countsApart: method === RECOVERY };
    const proof = await users.guarded(() =>
      users.withProof(requester, request.caller.access, async (proof) => {
        await users.requestHsm({ op: 'verify-administrator', proof });
        return proof;
      }),
    );
    const isSession = proof.kind === 'session';
    const ids = isSession ? { sessions: [proof.session.id], users: [] } : { sessions: [], users: [proof.user.id] };
    const origin = originOf(method, request, isSession ? `session ${proof.session.id}` : 'password');
    return inQuorumTransaction(this.#context, origin, async (transaction) => {
      // A vote with a proof that was just revoked would outlast the revocation.
      const valid = await validGrants(transaction.queries, ids, users.now());
      if (isSession ? valid.sessions.size === 0 : valid.users.get(proof.user.id) !== proof.wrap!.salt)
        throw sessionInvalid();
      return work(transaction);
    });
  }
}

const unconfirmed = (change: Change): RpcError => confirmationRequired({ id: change.id, nextStep: nextStepOf(change) });

function explainLogin(error: unknown): never {
  if (error instanceof RpcError && error.cause instanceof CredentialError && error.cause.code === 'PIN_MISMATCH')
    error.data.action =
      'The gateway is logged in with another PIN. If yours is right, retry after all sessions have ended.';
  throw error;
}

const sizeOf = ({ terms }: Change): number | undefined => JSON.parse(terms).size;

async function useChange(transaction: QuorumTransaction, id: string, proposal: Proposal | undefined): Promise<void> {
  const change = await findChange(transaction, id);
  if (transaction.status.kind === 'unaccepted') throw databaseNotAccepted();
  if (change.state !== 'pending') throw changeClosed(change.state);
  if (!isFor(change, proposal)) throw changeClosed('outdated');
  if (!isConfirmed(transaction, change)) throw unconfirmed(change);
  await closeChange(transaction, change, 'applied');
}

async function confirm(transaction: QuorumTransaction, change: Change): Promise<Change> {
  if (!change.isWaiting) throw changeClosed(change.state);
  if (change.kind === 'recovery')
    throw changeRefused('a recovery takes no confirmations', 'Reject it, or let its waiting time pass.');
  const size = sizeOf(change);
  if (size === undefined && !isDeclared(change)) return vote(transaction, change);
  if (change.signer !== transaction.signer)
    throw changeRefused(`the change belongs to HsmSigner ${change.signer}`, 'Confirm it at a gateway of that signer.');
  const decision = await (size === undefined ? declaredDecision(transaction) : sizeDecision(transaction, size));
  if (!isFor(change, decision)) throw changeClosed('outdated');
  if (change.state === 'rejected') await expireChange(transaction.queries, change.id);
  return decide(transaction, decision);
}

async function decide(transaction: QuorumTransaction, decision: Decision): Promise<Change> {
  const change = await vote(transaction, await openChange(transaction, decision));
  return isConfirmed(transaction, change) ? applyDecision(transaction, change, decision) : change;
}

async function applyDecision(transaction: QuorumTransaction, change: Change, decision: Decision): Promise<Change> {
  const applied = await closeChange(transaction, change, 'applied');
  await decision.apply();
  return applied;
}
