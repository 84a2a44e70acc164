import {
  type PayeeEdit,
  type PayeeProposal,
  type PayeeReview,
  payeeProposal,
  payeeProposalList,
  payeeReview,
} from '@quorum-operator/common/contracts/payees.ts';
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { payeesRefused, throwDatabaseError } from '../../base/errors.ts';
import { inOrder } from '../../base/file-problems.ts';
import { mapPaced, paced } from '../../base/paced.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { type KnownAddresses, payeeKeyOf, payeeWarnings } from './edit-warnings.ts';
import { type PayeeLists, planEdits, type RequestedPayee, withEdits } from './edits.ts';
import { mergePayees } from './merge.ts';
import { assertAsReviewed } from './proposals.ts';
import { MAX_ROWS, type PayeeSheet, readPayeeSheet } from './sheet.ts';

/** The administrators' vote on proposals. Each method throws RpcError. */
export interface ProposalVotes {
  assertMayPropose(caller: Caller): void;
  /** Verifies the caller's session or password, and returns the rules that have allowed the call. */
  authenticate(caller: Caller, method: string): Promise<string[]>;
  /** Reads the lists without a lock, and throws unless the organization can edit its payees now. */
  editableLists(): Promise<PayeeLists & { readonly known: KnownAddresses }>;
  waitingPayments(caller: Caller, edits: readonly PayeeEdit[]): Promise<PayeeReview['waitingPayments']>;
  open(caller: Caller, method: string, rules: readonly string[], edits: readonly PayeeEdit[]): Promise<PayeeProposal>;
  withdraw(caller: Caller, method: string, id: string): Promise<PayeeProposal>;
  list(caller: Caller): Promise<PayeeProposal[]>;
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

async function requestedIn(
  { payees = [], remove = [], edits = [], file }: ProposalBody,
  chainId: bigint,
): Promise<PayeeSheet> {
  if (file !== undefined) return readPayeeSheet(Buffer.from(file, 'base64'), chainId);
  const entries: RequestedPayee[] = [...edits, ...payees, ...remove.map((name) => ({ name }))];
  const requested = entries.map(({ name, address }, at) => ({
    line: at + 1,
    name,
    address: address?.trim(),
  }));
  return { requested, errors: [] };
}

async function propose(
  votes: ProposalVotes,
  chainId: bigint,
  { body, caller }: RestRequest<ProposalBody>,
): Promise<RestResponse> {
  const method = `POST ${PATH}`;
  // 1. The caller may pay, and proves it with more than a JWT.
  votes.assertMayPropose(caller);
  const rules = body.dryRun ? [] : await votes.authenticate(caller, method);

  // 2. The review takes no lock, so that it delays no vote.
  const lists = await votes.editableLists();
  if (body.edits !== undefined) await assertAsReviewed(lists, body.edits);
  const sheet = await requestedIn(body, chainId);
  const { edits, unchanged, errors } = await planEdits(lists, sheet.requested);
  if (errors.length + sheet.errors.length > 0) throw payeesRefused(inOrder([...errors, ...sheet.errors]));
  const [before, after] = await mapPaced(
    [lists.own, withEdits(lists.own, edits)],
    (own) => mergePayees(lists.spec, own).payees,
  );
  const warnings = [...(await paced(() => payeeWarnings(before!, after!, lists.known)))].map(
    ([name, { reason, text }]) => ({
      reason,
      message: `${payeeKeyOf(name)}: ${text}`,
    }),
  );
  const review: PayeeReview = {
    edits,
    unchanged,
    warnings,
    waitingPayments: await votes.waitingPayments(caller, edits),
  };
  if (body.dryRun || edits.length === 0) return { status: 200, body: review };

  // 3. The proposal is checked again under the quorum's lock.
  return { status: 202, body: { ...review, proposal: await votes.open(caller, method, rules, edits) } };
}

export function proposalRoutes(votes: ProposalVotes, chainId: () => bigint): RestRoute[] {
  const list = async (caller: Caller): Promise<RestResponse> => ({
    status: 200,
    body: { proposals: await votes.list(caller) },
  });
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
        file: 'Instead, the bytes of a CSV file in base64. It has the columns name and address, and can have a column action with the value remove. A row with another chainId is refused.',
        edits: 'Instead, the edits of a dry run. They are refused if they would now do something else.',
        dryRun: 'Returns the edits without proposing them.',
      },
      responses: {
        200: { description: 'The result of a dry run, or nothing would change.', body: payeeReview },
        202: { description: 'The proposal waits for administrators.', body: payeeReview },
      },
      handle: (request) => propose(votes, chainId(), request).catch(throwDatabaseError),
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
      handle: ({ caller, params }) =>
        votes
          .withdraw(caller, `POST ${PATH}/{id}/withdraw`, params.id!)
          .then((body) => ({ status: 200, body }))
          .catch(throwDatabaseError),
    }),
  ];
}
