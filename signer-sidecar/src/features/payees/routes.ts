import type { PayeeReview } from '@quorum-operator/common/contracts/payees.ts';
import {
  MAX_LISTED_EDITS,
  type PayeeProposal,
  payeeProposal,
  payeeProposalList,
  payeeReview,
} from '@quorum-operator/common/contracts/payees.ts';
import { z } from 'zod';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import {
  changeClosed,
  changeRefused,
  mayNotPropose,
  noSuchRecord,
  payeesRefused,
  policiesNotLoaded,
  throwDatabaseError,
} from '../../base/errors.ts';
import { inOrder } from '../../base/file-problems.ts';
import { isSameUser } from '../../base/identity.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import type { Origin } from '../audit/entry.ts';
import { closeChange } from '../changes/changes.ts';
import { assertAsReviewed, editableLists, openProposal } from '../changes/payee-proposals.ts';
import { editsOf } from '../changes/payee-rows.ts';
import type { ChangeServices } from '../changes/routes.ts';
import { type Change, changeById, payeeProposals } from '../changes/rows.ts';
import { inQuorumTransaction, readState } from '../changes/state.ts';
import { briefView } from '../changes/views.ts';
import { payeeKeyOf } from '../configuration/differences.ts';
import { planEdits, type RequestedPayee, withEdits } from '../configuration/payee-edits.ts';
import { payeeWarnings } from '../configuration/payee-warnings.ts';
import type { ViewContext } from '../payments/context.ts';
import { mayUseAccount } from '../policies/check.ts';
import { mergePayees } from '../policies/own-payees.ts';
import { MAX_ROWS, readPayeeSheet } from './sheet.ts';

export interface ProposalContext extends ChangeServices, Pick<ViewContext, 'policies'> {
  /** Verifies the caller's session or password, and returns the rules that have allowed the call. */
  authenticate(caller: Caller, method: string): Promise<string[]>;
}

const PATH = '/v1/payee-proposals';
const ACCESS = { scope: 'rpc://eth_sendTransaction', enrolledOnly: true } as const;

const text = z.string().max(256);
/** Counts first, so that a million wrong entries do not become a million errors. */
const listOf = <Item extends z.ZodType>(item: Item) =>
  z.preprocess((list) => (Array.isArray(list) ? list.slice(0, MAX_ROWS + 1) : list), z.array(item).max(MAX_ROWS));

const proposalBody = z
  .strictObject({
    payees: listOf(z.strictObject({ name: text, address: text })).optional(),
    remove: listOf(text).optional(),
    file: z
      .string()
      .regex(/^[A-Za-z0-9+/=\s]*$/, 'must be base64')
      .optional(),
    edits: listOf(z.strictObject({ name: text, address: text.optional(), formerAddress: text.optional() })).optional(),
    dryRun: z.boolean().default(false),
  })
  .refine(
    ({ payees = [], remove = [], edits = [], file }) =>
      [file !== undefined, edits.length > 0, payees.length + remove.length > 0].filter(Boolean).length === 1,
    'must have exactly one of file, edits, and entries in payees or remove',
  );
type ProposalBody = z.output<typeof proposalBody>;

async function proposalView(queries: Queries, change: Change): Promise<PayeeProposal> {
  const edits = await editsOf(queries, change.id);
  const { summary } = change.outline!;
  return { ...briefView(change), summary, edits: edits.slice(0, MAX_LISTED_EDITS), count: edits.length };
}

function requestedIn({ payees = [], remove = [], edits = [], file }: ProposalBody): ReturnType<typeof readPayeeSheet> {
  if (file !== undefined) return readPayeeSheet(Buffer.from(file, 'base64'));
  const entries: RequestedPayee[] = [...edits, ...payees, ...remove.map((name) => ({ name }))];
  const requested = entries.map(({ name, address }, at) => ({
    line: at + 1,
    name,
    address: address?.trim(),
  }));
  return { requested, errors: [] };
}

const originOf = ({ identity }: Caller, method: string, rules: readonly string[]): Origin => ({
  who: identity,
  method,
  verdict: { result: 'allowed', rules: [...rules] },
});

async function propose(context: ProposalContext, { body, caller }: RestRequest<ProposalBody>): Promise<RestResponse> {
  const { store, accounts, policies } = context;
  const method = `POST ${PATH}`;
  // 1. The caller may pay, and proves it with more than a JWT.
  const snapshot = policies?.engine.snapshot();
  if (policies !== undefined && snapshot === undefined) throw policiesNotLoaded();
  if (snapshot && !accounts.list().some((account) => mayUseAccount(snapshot, caller, account))) throw mayNotPropose();
  const rules = body.dryRun ? [] : await context.authenticate(caller, method);

  // 2. The review takes no lock, so that it delays no vote.
  const lists = await editableLists({ ...context, ...(await readState(store, context)), queries: store });
  if (body.edits !== undefined) assertAsReviewed(lists, body.edits);
  const sheet = requestedIn(body);
  const { edits, unchanged, errors } = planEdits(lists, sheet.requested);
  if (errors.length + sheet.errors.length > 0) throw payeesRefused(inOrder([...errors, ...sheet.errors]));
  const [before, after] = [lists.own, withEdits(lists.own, edits)].map((own) => mergePayees(lists.spec, own).payees);
  const warnings = [...payeeWarnings(before!, after!, await context.formerPayees(store))].map(([name, advice]) => ({
    reason: 'payee_changed',
    message: `${payeeKeyOf(name)}: ${advice}`,
  }));
  const review: PayeeReview = { edits, unchanged, warnings };
  if (body.dryRun || edits.length === 0) return { status: 200, body: review };

  // 3. The proposal is checked again under the quorum's lock.
  const change = await inQuorumTransaction(context, originOf(caller, method, rules), (transaction) =>
    openProposal(transaction, edits),
  );
  await context.refresh();
  return { status: 202, body: { ...review, proposal: await proposalView(store, change) } };
}

function withdraw(context: ProposalContext, { params: { id }, caller }: RestRequest): Promise<Change> {
  const origin = originOf(caller, `POST ${PATH}/{id}/withdraw`, caller.rules);
  return inQuorumTransaction(context, origin, async (transaction) => {
    const isId = z.uuid().safeParse(id).success;
    const change = isId ? await changeById(transaction.queries, context.organization, id!) : undefined;
    if (change?.kind !== 'payees') throw noSuchRecord('this proposal', `Use an id from GET ${PATH}.`);
    if (!isSameUser(change.requester, caller.identity))
      throw changeRefused('only its proposer can withdraw a proposal', 'Ask an administrator to reject it.');
    if (change.state === 'withdrawn') return change;
    if (change.state !== 'pending') throw changeClosed(change.state);
    return closeChange(transaction, change, 'withdrawn');
  });
}

export function proposalRoutes(context: ProposalContext): RestRoute[] {
  const { store, organization } = context;
  const list = async ({ identity }: Caller): Promise<RestResponse> => {
    const proposals: PayeeProposal[] = [];
    for (const each of await payeeProposals(store, organization, identity))
      proposals.push(await proposalView(store, each));
    return { status: 200, body: { proposals } };
  };
  return [
    route({
      ...ACCESS,
      method: 'POST',
      path: '/v1/payee-proposals',
      quorum: 'vote',
      summary: 'Proposes new payees, new addresses and removals, which administrators confirm as one change.',
      note: "Also requires the user's session or password, except for a dry run. A repeated request returns the proposal that waits.",
      credentials: ['session', 'password', 'none'],
      body: proposalBody,
      fields: {
        payees: 'New payees. A name that exists gets the new address.',
        remove: 'The names of payees to remove.',
        file: 'Instead, the bytes of a CSV file in base64. It has the columns name and address, and can have a column action with the value remove.',
        edits: 'Instead, the edits of a dry run. They are refused if they would now do something else.',
        dryRun: 'Returns the edits without proposing them.',
      },
      responses: {
        200: { description: 'The result of a dry run, or nothing would change.', body: payeeReview },
        202: { description: 'The proposal waits for administrators.', body: payeeReview },
      },
      handle: (request) => propose(context, request).catch(throwDatabaseError),
    }),
    route({
      ...ACCESS,
      method: 'GET',
      path: '/v1/payee-proposals',
      readerScope: PAYMENTS_SCOPE,
      summary: 'Lists proposals of payees.',
      responses: { 200: { description: 'The proposals.', body: payeeProposalList } },
      handle: ({ caller }) => list(caller).catch(throwDatabaseError),
    }),
    route({
      ...ACCESS,
      method: 'POST',
      path: '/v1/payee-proposals/{id}/withdraw',
      quorum: 'notNeeded',
      summary: "Withdraws the caller's waiting proposal.",
      params: z.object({ id: z.uuid().meta({ description: `An id from GET ${PATH}.` }) }),
      responses: { 200: { description: 'The withdrawn proposal.', body: payeeProposal } },
      handle: (request) =>
        withdraw(context, request)
          .then(async (change) => ({ status: 200, body: await proposalView(store, change) }))
          .catch(throwDatabaseError),
    }),
  ];
}
