/**
 * Decides which requests need the caller's session or password beside their JWT, which outlives a revoked session.
 * A route that writes needs one, unless it is listed here. A stolen JWT can then stop things, but neither resume nor destroy them.
 */
import type { Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import type { RestRequest, RestRoute } from '../../base/rest-route.ts';
import { type Accounts, isNamed } from '../accounts/accounts.ts';
import type { Authorization } from '../signing/authorization.ts';
import { hasFlag } from './route-shared.ts';

const STOPS = [
  'POST /v1/accounts/freeze',
  'POST /v1/accounts/{account}/freeze',
  'POST /v1/approvals/{id}/reject',
  'POST /v1/approvals/{id}/withdraw',
  'POST /v1/payee-proposals/{id}/withdraw',
  'DELETE /v1/sessions/{id}',
  'DELETE /v1/websocket-tickets',
];

/** These change no payment, user or rule, and their callers may have no password. */
const HARMLESS = ['POST /v1/websocket-tickets', 'POST /v1/ledger/rescans', 'POST /v1/reports/sign'];

/** As with `verifiesUser`, the handler verifies the session or password, after it has checked that the caller may act at all. */
const VERIFIED_BY_HANDLER = [
  'POST /v1/approvals/{id}/approve',
  'POST /v1/payment-files',
  'POST /v1/payee-proposals',
  'POST /v1/transactions/{id}/replace',
];

const EXEMPT: ReadonlySet<string> = new Set([...STOPS, ...HARMLESS, ...VERIFIED_BY_HANDLER]);

/** Disabling is a stop, but only the PIN can undo that of the last administrator. */
const isStop = (name: string, request: RestRequest): boolean =>
  name === 'POST /v1/users/{id}/disable' && !hasFlag(request, 'force');

interface ProofContext {
  readonly store: Store;
  readonly accounts: Accounts;
  readonly authorization: Authorization;
}

/** Wraps a route that needs a session or password. Its handler finds the verified one in `caller.rules`. */
export function requiringProof(context: ProofContext, route: RestRoute): RestRoute {
  const name = `${route.method} ${route.path}`;
  if (route.method === 'GET' || route.verifiesUser !== undefined || EXEMPT.has(name)) return route;
  return {
    note: "Also requires the caller's session or password.",
    credentials: ['session', 'password'],
    ...route,
    handle: async (request) =>
      route.handle(isStop(name, request) ? request : { ...request, caller: await verified(context, name, request) }),
  };
}

async function verified(context: ProofContext, method: string, { caller, params }: RestRequest): Promise<Caller> {
  const { store, accounts, authorization } = context;
  const account = accounts.known().find((each) => isNamed(each, params.account)) ?? accounts.known()[0]!;
  const rules = await authorization.authenticate(caller, account, { kind: 'message', method });
  // The cache may still have a session that another gateway has just revoked.
  for (const recheck of await authorization.rechecksOf(caller)) await recheck(store).catch(throwDatabaseError);
  return { ...caller, rules };
}
