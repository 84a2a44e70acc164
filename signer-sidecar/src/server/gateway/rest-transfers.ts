import { z } from 'zod';
import {
  listTransactions,
  type Owner,
  type TransactionView,
  transactionById,
} from '../../adapters/store/transaction-views.ts';
import { databaseError, noSuchTransaction, privateStateUnavailable } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../domain/credentials/route-shared.ts';
import type { SignerContext } from '../../domain/signing/transactions/context.ts';
import { checkNow } from '../../domain/signing/transactions/private-outcomes.ts';
import { TRANSFER_OUTCOMES, transferOutcomes } from '../../domain/signing/transfers/outcomes.ts';
import { receiptOf, whyReverted } from '../../domain/signing/transfers/receipt.ts';
import { revertText } from '../../domain/signing/transfers/revert.ts';
import {
  type TransferBody,
  transfer,
  transferBody,
  transferResponse,
} from '../../domain/signing/transfers/transfer.ts';
import { parseQuery } from './rest.ts';

const DEFAULT_PAGE = 50;
const MAX_PAGE = 200;

const states = ['accepted', 'signed', 'sent', 'mined', 'replaced', 'failed'] as const;

const idempotencyKey = z.string().max(200).optional().meta({
  description:
    'Makes the request safe to retry: requests with the same key and body result in one transfer. 1 to 200 visible ASCII characters.',
});

const transactionResponse = z
  .strictObject({
    id: z.uuid(),
    hash: z.string(),
    from: z.string(),
    nonce: z.int().min(0),
    state: z.enum(states),
    history: z
      .array(z.strictObject({ state: z.enum(states), at: z.iso.datetime() }))
      .meta({ description: 'The states of the transaction in order, each with the time it was entered.' }),
    node: z.string().meta({ description: 'The node whose gateway signed the transaction.' }),
    private: z.boolean(),
    receipt: z
      .strictObject({ blockNumber: z.int(), status: z.enum(['success', 'reverted']), gasUsed: z.int() })
      .optional()
      .meta({
        description:
          'Set when the transaction is mined. Absent for a private transaction whose outcome no party has reported.',
      }),
    outcome: z.enum(TRANSFER_OUTCOMES).optional().meta({
      description:
        'Set for a mined ERC-20 transfer. Only "moved" means paid: a token can refuse without reverting, which is "not_moved". "unknown" means that no node can supply the receipt now.',
    }),
    received: z.string().optional().meta({
      description: "Base units that the recipient of a public transfer received, according to the token's events.",
    }),
    revert: z.strictObject({ text: z.string() }).loose().optional().meta({
      description:
        'Why the transaction reverted, if that can be determined. `kind` is error, panic, custom, silent or out-of-gas.',
    }),
    reason: z.string().optional().meta({ description: 'Why the transaction failed or was replaced.' }),
  })
  .meta({ id: 'Transaction' });

const listQuery = z.strictObject({
  state: z.enum(states).optional().meta({ description: 'Return only transactions in this state.' }),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(MAX_PAGE)
    .default(DEFAULT_PAGE)
    .meta({ description: 'The maximum number of transactions to return.' }),
  before: z.uuid().optional().meta({
    description: 'Return only transactions older than the one with this id. Use `next` from the previous page.',
  }),
  all: z
    .enum(['true', 'false'])
    .default('false')
    .meta({
      description: `Return the transactions of all users. Ignored without the scope ${ADMIN_SCOPE}.`,
    }),
});

const listResponse = z
  .strictObject({
    transactions: z.array(transactionResponse),
    next: z
      .uuid()
      .optional()
      .meta({ description: 'Pass this as `before` to get the next page. Absent when there are no more transactions.' }),
  })
  .meta({ id: 'Transactions' });

const accountsResponse = z
  .strictObject({
    chainId: z.int(),
    accounts: z.array(z.strictObject({ name: z.string(), address: z.string() })),
  })
  .meta({ id: 'Accounts' });

export function transferRoutes(context: SignerContext): RestRoute[] {
  return [
    route<TransferBody>({
      method: 'POST',
      path: '/v1/transfers',
      scope: 'rpc://eth_sendTransaction',
      verifiesUser: true,
      summary: 'Transfers ERC-20 tokens or the native coin after checking the balance, and waits for the receipt.',
      note: "Also requires the user's session or password. The password can be sent in the body instead of a header.",
      credentials: ['session', 'password', 'none'],
      headers: z.object({ 'Idempotency-Key': idempotencyKey }),
      body: transferBody,
      responses: {
        200: { description: 'The transaction was mined and the funds were transferred.', body: transferResponse },
        202: { description: 'The transaction was signed and sent, but is not mined yet.', body: transferResponse },
      },
      async handle({ body, caller }) {
        const response = await transfer(context, body, caller);
        const location = `/v1/transactions/${response.id}`;
        return { status: response.state === 'mined' ? 200 : 202, body: response, headers: { location } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/transactions/{id}',
      scope: 'rpc://eth_getTransactionByHash',
      summary: `Returns one of the caller's transactions by id or hash. An administrator with the scope ${ADMIN_SCOPE} can get any user's transaction.`,
      params: z.object({ id: z.string().meta({ description: "The transaction's id or hash." }) }),
      responses: { 200: { description: 'The transaction.', body: transactionResponse } },
      handle: (request) => getTransaction(context, request),
    }),
    route({
      method: 'GET',
      path: '/v1/transactions',
      scope: 'rpc://eth_getTransactionByHash',
      summary: "Lists the caller's transactions, newest first.",
      query: listQuery,
      responses: { 200: { description: 'One page of transactions.', body: listResponse } },
      handle: (request) => transactionListRoute(context, request),
    }),
    route({
      method: 'GET',
      path: '/v1/accounts',
      scope: 'rpc://eth_accounts',
      summary: "Lists the signer's accounts.",
      responses: { 200: { description: 'The chain ID and the accounts.', body: accountsResponse } },
      async handle() {
        const accounts = context.accounts.list().map(({ name, address }) => ({ name, address }));
        return { status: 200, body: { chainId: context.chainConfig.chainId, accounts } };
      },
    }),
  ];
}

const isAdministrator = ({ scopes }: Identity) => scopes.has(ADMIN_SCOPE);

async function getTransaction(context: SignerContext, { params, caller }: RestRequest): Promise<RestResponse> {
  const found = await withDatabaseErrors(() => transactionById(context.store, params.id!));
  // Another user's transaction is indistinguishable from one that does not exist.
  if (found === undefined || !(isAdministrator(caller.identity) || owns(caller.identity, found.owner))) {
    throw noSuchTransaction();
  }
  const { store, state } = context;
  let { transaction } = found;
  if (transaction.private && transaction.state === 'mined') {
    const { unchecked, cause } = await withDatabaseErrors(() => checkNow(store, state, [transaction]));
    if (unchecked.length > 0) throw privateStateUnavailable(unchecked[0]!.tessera, cause);
    transaction = (await withDatabaseErrors(() => transactionById(store, transaction.id)))!.transaction;
  }
  const outcomes = await withDatabaseErrors(() => transferOutcomes(context, [transaction]));
  return { status: 200, body: { ...(await withRevert(context, transaction)), ...outcomes.get(transaction.id) } };
}

function owns({ issuer, subject }: Identity, owner: Owner): boolean {
  return owner.issuer === issuer && owner.subject === subject;
}

/** Adds the revert reason, determined on demand. Omits it if the node is unavailable. */
async function withRevert({ chain }: SignerContext, transaction: TransactionView): Promise<object> {
  const { hash, receipt } = transaction;
  if (receipt?.status !== 'reverted' || transaction.private) return transaction;
  try {
    const minedReceipt = await receiptOf(chain, hash);
    if (minedReceipt === undefined) return transaction;
    const revert = await whyReverted(chain, hash, minedReceipt);
    return { ...transaction, revert: { ...revert, text: revertText(revert) } };
  } catch {
    return transaction;
  }
}

async function transactionListRoute(context: SignerContext, { query, caller }: RestRequest): Promise<RestResponse> {
  const { state, limit, before, all } = parseQuery(listQuery, query);
  const owner = all === 'true' && isAdministrator(caller.identity) ? undefined : caller.identity;
  const read = () => withDatabaseErrors(() => listTransactions(context.store, owner, { limit, before, state }));
  let transactions = await read();
  if (transactions.some((one) => one.private && one.state === 'mined')) {
    const { unchecked } = await withDatabaseErrors(() => checkNow(context.store, context.state, transactions));
    const isUnchecked = new Set(unchecked.map(({ id }) => id));
    transactions = (await read()).map(({ receipt, ...rest }) =>
      receipt === undefined || isUnchecked.has(rest.id) ? rest : { ...rest, receipt },
    );
  }
  const next = transactions.length === limit ? transactions.at(-1)!.id : undefined;
  const outcomes = await withDatabaseErrors(() => transferOutcomes(context, transactions));
  const listed = transactions.map((transaction) => ({ ...transaction, ...outcomes.get(transaction.id) }));
  return { status: 200, body: { transactions: listed, ...(next === undefined ? {} : { next }) } };
}

async function withDatabaseErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw databaseError(error);
  }
}
