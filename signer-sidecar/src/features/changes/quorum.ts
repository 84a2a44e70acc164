/** Handles requests that need the quorum, confirmations, vetoes and recoveries. See docs/adr/0074-git-proposes-and-administrators-confirm.md. */

import { CredentialError } from '../../adapters/sealing/types.ts';
import { changeClosed, changeRefused, RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { RestRequest, RestResponse, RestRoute } from '../../base/rest-route.ts';
import type { Origin } from '../audit/entry.ts';
import type { Organization } from '../users/organization.ts';
import { notAdministrator, sessionInvalid } from '../users/refusals.ts';
import { requesterOf } from '../users/route-shared.ts';
import { validGrants } from '../users/session-rows.ts';
import { ACTIONS } from './actions.ts';
import { type ActionTerms, isFor, openChange, requestChange, veto, vote, voterOf, withdrawWhere } from './changes.ts';
import { declaredDecision, recoveryDecision, type SizeRequest, sizeDecision } from './decisions.ts';
import { demoteIfConfirmed } from './demotions.ts';
import { applyIfDecided, isAction, QuorumNeeded, quorumCheck, withCheck } from './guard.ts';
import { identityHash } from './member-rows.ts';
import { confirmProposal } from './payee-proposals.ts';
import { type Change, expireChange, isDeclared, needsRepeating, removedBy } from './rows.ts';
import {
  type ChangeContext,
  inQuorumTransaction,
  type QuorumState,
  type QuorumTransaction,
  readState,
} from './state.ts';
import { findChange, unconfirmed } from './views.ts';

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
  readonly #actions = new Map<string, (request: RestRequest, changeId: string) => Promise<RestResponse>>();

  constructor(context: ChangeContext, users: Organization) {
    this.#context = context;
    this.#users = users;
  }

  /** Wraps a route that declares an action, so that a request that needs the quorum counts as its sender's confirmation. */
  protect(route: RestRoute): RestRoute {
    const { quorum: action } = route;
    if (!isAction(action)) return route;
    if (this.#actions.has(action)) throw new Error(`two routes declare the quorum's action ${action}`);
    const method = `${route.method} ${route.path}`;
    const run = (request: RestRequest, changeId?: string): Promise<RestResponse> => {
      const check = quorumCheck(this.#context, { action, request, origin: originOf(method, request), changeId });
      return route.handle(withCheck(request, check));
    };
    this.#actions.set(action, run);

    const handle = async (request: RestRequest): Promise<RestResponse> => {
      // 1. The route validates the request, and completes it unless it needs the quorum.
      try {
        return await run(request);
      } catch (error) {
        if (!(error instanceof QuorumNeeded)) throw error;
      }
      // 2. The sender's confirmation is committed, whatever follows.
      const change = await this.#asAdministrator(method, request, async (transaction) => {
        const proposal =
          transaction.status.kind !== 'off' && (await ACTIONS[action].rule(transaction, request as never));
        if (!proposal) throw changeClosed('outdated');
        return demoteIfConfirmed(transaction, await requestChange(transaction, proposal));
      });
      // 3. The route runs again, and uses up the change in its own transaction.
      if (change.votes.length < change.required) throw unconfirmed(change);
      return run(request, change.id);
    };
    return { ...route, handle };
  }

  /**
   * The last confirmation applies the change. Safe to repeat.
   * @param shownState the state in which the caller read the change
   */
  async confirm(request: RestRequest, id: string, shownState?: string): Promise<Change> {
    const method = 'POST /v1/changes/{id}/confirm';
    try {
      const change = await this.#asAdministrator(method, request, async (transaction) =>
        confirm(transaction, await findChange(transaction, id), shownState),
      );
      const apply = this.#actions.get(change.kind);
      if (!apply || needsRepeating(change) || change.state !== 'pending' || change.votes.length < change.required)
        return change;
      const { params = {}, body }: ActionTerms = JSON.parse(change.terms);
      await apply({ ...request, params, body }, id);
    } catch (error) {
      const state = error instanceof RpcError && error.data.reason === 'change_closed' && error.data.state;
      const isOutdated = (change: Change): boolean => change.id === id && !isDeclared(change);
      if (state === 'outdated')
        await inQuorumTransaction(this.#context, originOf(method, request), (transaction) =>
          withdrawWhere(transaction, isOutdated),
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
      assertMayVeto(transaction, change, request);
      return veto(transaction, change, reason);
    };
    // The requester of a recovery could choose a database without the others' passwords, or get their address blocked.
    const { kind } = await findChange({ queries: store, organization }, id);
    return kind === 'recovery'
      ? inQuorumTransaction(this.#context, originOf(method, request), reject)
      : this.#asAdministrator(method, request, reject);
  }

  resize(request: RestRequest, wanted: SizeRequest): Promise<Change> {
    return this.#asAdministrator('POST /v1/quorum', request, async (transaction) => {
      const decision = await sizeDecision(transaction, wanted);
      await withdrawWhere(
        transaction,
        (change) => sizeRequestOf(change)?.size === wanted.size && !isFor(change, decision),
      );
      return applyIfDecided(transaction, await requestChange(transaction, decision), decision);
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
      return applyIfDecided(transaction, await openChange(transaction, decision), decision);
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
      // A demotion leaves the password valid.
      if (!transaction.administrators.some((each) => isSameUser(each, origin.who))) throw notAdministrator();
      return work(transaction);
    });
  }
}

function explainLogin(error: unknown): never {
  if (error instanceof RpcError && error.cause instanceof CredentialError && error.cause.code === 'PIN_MISMATCH')
    error.data.action =
      'The gateway is logged in with another PIN. If yours is right, retry after all sessions have ended.';
  throw error;
}

const sizeRequestOf = ({ kind, terms }: Change): SizeRequest | undefined =>
  kind === 'quorum' ? JSON.parse(terms) : undefined;

async function confirm(
  transaction: QuorumTransaction,
  change: Change,
  shownState: string | undefined,
): Promise<Change> {
  // Otherwise a confirmation that crosses a veto would start a new vote, although its sender has not seen the veto.
  if (!change.isWaiting || (shownState ?? change.state) !== change.state) throw changeClosed(change.state);
  if (change.kind === 'recovery')
    throw changeRefused('a recovery takes no confirmations', 'Reject it, or let its waiting time pass.');
  const size = sizeRequestOf(change);
  if (size === undefined && !isDeclared(change) && change.kind !== 'payees')
    return demoteIfConfirmed(transaction, await vote(transaction, change));
  if (change.signer !== transaction.signer)
    throw changeRefused(`the change belongs to HsmSigner ${change.signer}`, 'Confirm it at a gateway of that signer.');
  if (change.kind === 'payees') return confirmProposal(transaction, change);
  const decision = await (size === undefined ? declaredDecision(transaction) : sizeDecision(transaction, size));
  if (!isFor(change, decision)) throw changeClosed('outdated');
  if (change.state === 'rejected') await expireChange(transaction.queries, change.id);
  return applyIfDecided(transaction, await vote(transaction, await openChange(transaction, decision)), decision);
}

/** @throws RpcError if the transaction's actor may not veto the change */
function assertMayVeto(transaction: QuorumTransaction, change: Change, request: RestRequest): void {
  // An older database has administrators who were removed since.
  if (change.kind === 'recovery') {
    if (transaction.status.kind === 'unaccepted' && !isAcceptedAdministrator(transaction, request))
      throw notAdministrator();
    return;
  }
  if (voterOf(transaction).id === removedBy(change))
    throw changeRefused('you cannot veto your own removal', 'Ask another administrator to reject it.');
}
