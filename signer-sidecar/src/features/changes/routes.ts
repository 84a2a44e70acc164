import {
  type ChangeList,
  type ChangeView,
  change,
  changeList,
  quorumSize,
  RECOVERY_HOURS,
} from '@quorum-operator/common/contracts/changes.ts';
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { invalidParams } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { pageQuery, reasonBody, unknownCursor } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE, AUDIT_SCOPE } from '../../base/scopes.ts';
import { awaitAccountLock } from '../freezes/rows.ts';
import type { AdminScope } from '../users/admin-scopes.ts';
import { notAdministrator, toRefusal, userDeleted, userDisabled } from '../users/refusals.ts';
import { findUser, isDeletedUser } from '../users/rows.ts';
import { readMembers } from './member-rows.ts';
import { isAcceptedAdministrator, type Quorum } from './quorum.ts';
import { type Change, changeById, decidedChanges, waitingChanges } from './rows.ts';
import { type ChangeContext, readState, votersOf } from './state.ts';
import { changeView, findChange } from './views.ts';
import { waitingForChange } from './waiting-payments.ts';

export interface ChangeServices extends ChangeContext {
  /** Brings the database and this gateway up to date with each other. Never rejects. */
  readonly refresh: () => Promise<void>;
}

/** A page of decided changes ends early once their descriptions have this many characters. */
const MAX_PAGE_LENGTH = 1_000_000;

const ACCESS = { scope: ADMIN_SCOPE, verifiesUser: true, issuersFor: 'votes' } as const;
const READ = { ...ACCESS, method: 'GET', readerScope: AUDIT_SCOPE } as const;
const responses = { 200: { description: 'The change. It has taken effect if its state is `applied`.', body: change } };
const WRITE = {
  ...ACCESS,
  method: 'POST',
  quorum: 'vote',
  note: "Also requires the administrator's session or password.",
  credentials: ['session', 'password'],
  responses,
} as const;

const params = z.object({ id: z.uuid().meta({ description: 'An id from GET /v1/changes.' }) });

const listQuery = z.object({
  state: z.enum(['waiting', 'decided']).default('waiting').meta({ description: 'Only decided changes come in pages.' }),
  ...pageQuery('changes'),
});

const confirmBody = z
  .strictObject({
    state: change.shape.state.optional().meta({
      description: 'The state in which you read the change. With it, a veto in the meantime stops your confirmation.',
    }),
  })
  .prefault({});

function idOf(request: RestRequest): string {
  const { data } = params.safeParse(request.params);
  if (data !== undefined) return data.id.toLowerCase();
  throw invalidParams('id: must be a UUID', { field: 'id', action: 'Use an id from GET /v1/changes.' });
}

/** Replaces the route guard, which would refuse the PIN's holder, and administrators whom another database lacks. */
function guarded(context: ChangeServices, route: RestRoute): RestRoute {
  const { store, organization } = context;
  const handle = async (request: RestRequest): Promise<RestResponse> => {
    const hasPin = (request.body as { pin?: string } | undefined)?.pin !== undefined;
    if (!hasPin && !isAcceptedAdministrator(await readState(store, context), request)) {
      const found = await findUser(store, organization, request.caller.identity);
      if (found?.state === 'disabled') throw userDisabled();
      const isReader = route.readerScope !== undefined && request.caller.identity.scopes.has(route.readerScope);
      if (!isReader && (found?.state !== 'active' || found.user.role !== 'administrator')) throw notAdministrator();
      if (isReader && (await isDeletedUser(store, organization, request.caller.identity))) throw userDeleted();
    }
    return route.handle(request);
  };
  return { ...route, handle: (request) => handle(request).catch((error) => Promise.reject(toRefusal(error))) };
}

async function viewFor(context: ChangeServices, found: Change, caller: Caller): Promise<ChangeView> {
  return {
    ...(await changeView(context.store, found)),
    waitingPayments: await waitingForChange(context, found, caller),
  };
}

async function readList(
  context: ChangeServices,
  query: z.output<typeof listQuery>,
  caller: Caller,
): Promise<ChangeList> {
  const { store, organization } = context;
  const state = await readState(store, context);
  const voters = votersOf(state, await readMembers(store, organization, 'administrator'));
  const actors = (...scopes: AdminScope[]) =>
    voters.filter(({ adminScope }) => scopes.includes(adminScope)).map(({ issuer, subject }) => ({ issuer, subject }));
  const list: ChangeList = {
    required: state.status.record.required,
    administrators: actors('granted', 'unknown'),
    withoutAdminScope: actors('missing'),
    unchecked: actors('unknown'),
    changes: [],
  };
  if (query.state === 'waiting') {
    const rejected: ChangeView[] = [];
    for (const each of await waitingChanges(store, organization))
      (each.state === 'pending' ? list.changes : rejected).push(await viewFor(context, each, caller));
    return { ...list, rejected };
  }
  const { before, limit } = query;
  if (before !== undefined && !(await changeById(store, organization, before))) throw unknownCursor();
  let length = 0;
  for (const each of await decidedChanges(store, organization, { before, limit: limit + 1 })) {
    if (list.changes.length === limit || length > MAX_PAGE_LENGTH) return { ...list, next: list.changes.at(-1)!.id };
    const view = await changeView(store, each);
    list.changes.push(view);
    length += view.description.join().length;
  }
  return list;
}

export function changeRoutes(context: ChangeServices, quorum: Quorum): RestRoute[] {
  const { store, organization } = context;
  const respond = async (found: Change): Promise<RestResponse> => {
    await context.refresh();
    // A batch that has read the former rules ends before the response. A failed wait cannot undo the change.
    for (const { address } of found.state === 'applied' ? context.accounts.list() : [])
      await awaitAccountLock(store, address).catch(() => undefined);
    return { status: 200, body: await changeView(store, found) };
  };
  return [
    route({
      ...READ,
      path: '/v1/changes',
      summary: 'Returns the administrator quorum, and the changes that wait for it or are decided.',
      query: listQuery,
      responses: { 200: { description: 'The quorum and the changes.', body: changeList } },
      handle: async ({ query, caller }) => ({
        status: 200,
        body: await readList(context, parseQuery(listQuery, query), caller),
      }),
    }),
    route({
      ...READ,
      path: '/v1/changes/{id}',
      summary: 'Returns a change in any state.',
      params,
      responses,
      async handle(request) {
        const found = await findChange({ queries: store, organization }, idOf(request));
        return { status: 200, body: await viewFor(context, found, request.caller) };
      },
    }),
    route({
      ...WRITE,
      path: '/v1/changes/{id}/confirm',
      summary: 'Confirms a change. The last confirmation applies it, unless it is an invitation or a PIN.',
      params,
      body: confirmBody,
      handle: (request) => quorum.confirm(request, idOf(request), request.body.state).then(respond),
    }),
    route({
      ...WRITE,
      path: '/v1/changes/{id}/reject',
      summary: 'Vetoes a change or a recovery.',
      note: "Also requires the administrator's session or password, except for a recovery.",
      credentials: ['session', 'password', 'none'],
      params,
      body: reasonBody,
      handle: (request) => quorum.reject(request, idOf(request), request.body.reason).then(respond),
    }),
    route({
      ...WRITE,
      issuersFor: undefined,
      path: '/v1/quorum',
      summary: 'Requests another size of the administrator quorum, and confirms that change for the caller.',
      body: z.strictObject({ required: quorumSize, acceptKnownPin: z.boolean().optional() }),
      fields: {
        acceptKnownPin:
          "Turns the quorum on although people know the account token's PIN. Allowed only after the HSM has refused a random PIN.",
      },
      handle(request) {
        const { required: size, acceptKnownPin } = request.body;
        return quorum.resize(request, { size, acceptKnownPin }).then(respond);
      },
    }),
    route({
      ...WRITE,
      issuersFor: 'recovery',
      path: '/v1/quorum/recovery',
      administrator: 'notRequired',
      summary: `Starts a recovery. Repeated after ${RECOVERY_HOURS} hours without a veto, it turns the administrator quorum off.`,
      note: "Also requires an administrator's session or password, or the PIN.",
      credentials: ['session', 'password', 'none'],
      body: z.strictObject({ pin: z.string().min(1).max(255).optional() }).prefault({}),
      fields: { pin: "The account token's PIN. A recovery with it disables all administrators." },
      handle: (request) => quorum.recover(request, request.body.pin).then(respond),
    }),
  ].map((each) => guarded(context, each));
}
