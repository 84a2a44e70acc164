import { callView } from '@quorum-operator/common/contracts/call.ts';
import { recipientFields } from '@quorum-operator/common/contracts/payee-fields.ts';
import { strandedStepField } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import { receiptOf } from '../../adapters/geth/receipts.ts';
import { revertText, whyReverted } from '../../adapters/geth/revert.ts';
import { noSuchTransaction, privateStateUnavailable, throwDatabaseError } from '../../base/errors.ts';
import { reference } from '../../base/reference.ts';
import { parseQuery, timeParameter as time } from '../../base/rest-input.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { address, isAdministrator, nextPage, pageQuery, unknownCursor, userSchema } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { namedAccount } from '../accounts/accounts.ts';
import type { AccessByRequest } from '../approvals/outcome-access.ts';
import { recipientText } from '../payees/names.ts';
import { loadHistory, payeeFields } from '../payees/past.ts';
import {
  mayNotListAll,
  readsAllPayments,
  restrictedSchema,
  restrictedTransaction,
  transactionAccess,
  wantsAll,
} from '../payments/access.ts';
import type { OutcomeContext, PaymentContext, ViewContext } from '../payments/context.ts';
import { feeFields, feesOf } from '../payments/fees.ts';
import { listTransactions, momentOf, type TransactionView, transactionById } from '../payments/history-rows.ts';
import { TRANSFER_OUTCOMES, transferOutcomes } from '../payments/outcomes.ts';
import { paymentFields } from '../payments/payment-fields.ts';
import { amountFields, movedFields, withAmountText } from '../payments/readable.ts';
import { strandedStep } from '../transactions/next-step.ts';
import { checkNow } from '../transactions/private-outcomes.ts';
import { amountFilters } from './amount-filters.ts';
import { payeeFilters } from './payee-filters.ts';
import { settlementSchema } from './settlement-routes.ts';
import { signedCallOf } from './signed-call.ts';

type HistoryContext = OutcomeContext & ViewContext & Pick<PaymentContext, 'sender'> & { readonly organization: string };

const states = ['accepted', 'signed', 'sent', 'mined', 'replaced', 'failed'] as const;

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
    user: userSchema.meta({ description: 'The user who requested the transaction.' }),
    token: z.string().optional().meta({ description: 'Set for a token transfer.' }),
    recipient: z
      .string()
      .optional()
      .meta({ description: 'Set for a transfer, unless it is private and not recorded.' }),
    ...recipientFields,
    amount: z.string().optional().meta({ description: 'Base units, as a decimal string. Set like recipient.' }),
    reference: z.string().optional(),
    ...paymentFields,
    call: callView.optional().meta({
      description: 'Set for a public contract call or creation that is no token payment. Absent in a list.',
    }),
    approvalId: z.uuid().optional(),
    approvers: z.array(userSchema).optional(),
    policyVersion: z.string().optional().meta({ description: 'SHA-256 of the policies that allowed the transaction.' }),
    receipt: z
      .strictObject({ blockNumber: z.int(), status: z.enum(['success', 'reverted']), gasUsed: z.int() })
      .optional()
      .meta({
        description:
          'Set when the transaction is mined. Absent for a private transaction whose outcome no party has reported.',
      }),
    outcome: z.enum(TRANSFER_OUTCOMES).optional().meta({
      description:
        'Set for a mined ERC-20 transfer or mint, and for a replaced payment that the other transaction may have made. Only "moved" means paid: a token can refuse without reverting, which is "not_moved". "unknown" means that no node can supply the evidence now. "unconfirmed" means that the chain does not show the outcome, which an administrator can then settle.',
    }),
    received: z.string().optional().meta({
      description:
        "Base units that the recipient of a public transfer received, according to the token's events or balances.",
    }),
    revert: z.strictObject({ text: z.string() }).loose().optional().meta({
      description:
        'Why the transaction reverted, if that can be determined. `kind` is error, panic, custom, silent or out-of-gas.',
    }),
    reason: z.string().optional().meta({ description: 'Why the transaction failed or was replaced.' }),
    nextStep: strandedStepField,
    settlement: settlementSchema.optional(),
    signedOnly: z
      .literal(true)
      .optional()
      .meta({ description: 'Set for a transfer of eth_signTransaction, which the gateway does not send.' }),
    ...amountFields,
    ...movedFields,
    ...feeFields,
    earlierHashes: z
      .array(z.string())
      .optional()
      .meta({ description: 'Hashes of the same call at other gas prices. Each also finds this transaction.' }),
    cancelled: z.literal(true).optional().meta({
      description: 'Set for a failed transaction that was cancelled before any node saw it. It paid nothing.',
    }),
    cancellation: z
      .string()
      .optional()
      .meta({ description: 'Hash of the transaction that was sent to cancel this one.' }),
    replacedBy: z
      .string()
      .optional()
      .meta({ description: 'Hash of the transaction that took the nonce, if it is known.' }),
  })
  .meta({ id: 'Transaction' });

const text = z
  .string()
  .min(1)
  .max(1024)
  .refine((value) => !value.includes('\0'), 'must not contain NUL');
const quantity = z.string().min(1).max(160);
const filter = <Schema extends z.ZodType>(schema: Schema, selection: string) =>
  schema.optional().meta({ description: `Return only ${selection}.` });

const listQuery = z.strictObject({
  state: z.enum(states).optional().meta({ description: 'Return only transactions in this state.' }),
  payments: filter(z.enum(['true', 'false']), 'transfers of a token or the native coin'),
  account: filter(text, 'transactions of the account with this name or address'),
  user: filter(text, 'transactions of the user with this subject'),
  token: filter(
    z.union([address, z.literal('native')], 'must be an address or native'),
    'transfers of this token, or of the native coin',
  ),
  operation: filter(z.enum(['transfer', 'mint']), 'transfers, or only mints'),
  recipient: filter(
    recipientText,
    'transfers to this address, or to the payee that has or had this name, at any of its addresses',
  ),
  search: filter(
    text.max(256),
    'transfers with this text, in any letter case, in their reference or in a name of their payee',
  ),
  amount: filter(quantity, 'transfers of this amount'),
  minAmount: filter(quantity, 'transfers of at least this amount'),
  maxAmount: filter(quantity, 'transfers of at most this amount'),
  amountUnits: z
    .enum(['base', 'token'])
    .optional()
    .meta({ description: 'Unit of the amount filters. Defaults to base units. "token" needs the filter token.' }),
  reference: filter(reference, 'transfers with this reference'),
  approver: filter(
    text,
    'transfers that the user with this subject approved. Also searches those that the caller approved',
  ),
  policyVersion: filter(text, 'transactions that this policy version allowed'),
  since: filter(time, 'transactions signed at or after this time'),
  until: filter(time, 'transactions signed before this time'),
  ...pageQuery('transactions'),
  all: z
    .enum(['true', 'false'])
    .default('false')
    .meta({
      description: `Return the transactions of all users. Needs the scope ${ADMIN_SCOPE}, or ${PAYMENTS_SCOPE}, which returns only payments. Without either, it is refused.`,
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

export function transactionRoutes(context: HistoryContext, byRequest: AccessByRequest): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/transactions/{id}',
      scope: 'rpc://eth_getTransactionByHash',
      readerScope: PAYMENTS_SCOPE,
      summary: `Returns a transaction that the caller sent, or whose approval request they may read, by id or hash. An administrator with the scope ${ADMIN_SCOPE} can get any user's transaction.`,
      params: z.object({ id: z.string().meta({ description: "The transaction's id or hash." }) }),
      responses: {
        200: {
          description: 'The transaction, or only its state for another user of the account.',
          body: z.union([transactionResponse, restrictedSchema]),
        },
      },
      handle: (request) => getTransaction(context, byRequest, request).catch(throwDatabaseError),
    }),
    route({
      method: 'GET',
      path: '/v1/transactions',
      scope: 'rpc://eth_getTransactionByHash',
      readerScope: PAYMENTS_SCOPE,
      summary: "Lists the caller's transactions, newest first.",
      query: listQuery,
      responses: { 200: { description: 'One page of transactions.', body: listResponse } },
      handle: (request) => transactionListRoute(context, request).catch(throwDatabaseError),
    }),
  ];
}

async function getTransaction(
  context: HistoryContext,
  byRequest: AccessByRequest,
  { params, caller }: RestRequest,
): Promise<RestResponse> {
  const found = await transactionById(context.store, params.id!);
  if (found === undefined) throw noSuchTransaction();
  const own = transactionAccess(context, caller, found, params.id!);
  const access = own === 'full' ? [own] : [own, await byRequest(caller, found)];
  // Another user's transaction is indistinguishable from one that does not exist.
  if (access.every((each) => each === 'none')) throw noSuchTransaction();
  const { store, state } = context;
  let transaction = found;
  if (transaction.private && transaction.state === 'mined') {
    const { unchecked, cause } = await checkNow(store, state, [transaction]);
    if (unchecked.length > 0) throw privateStateUnavailable(unchecked[0]!.tessera, cause);
    transaction = (await transactionById(store, transaction.id))!;
  }
  if (!access.includes('full')) {
    return { status: 200, body: await restrictedTransaction(context, transaction) };
  }
  const [response] = await responsesOf(context, [await withRevert(context, transaction)]);
  return { status: 200, body: { ...response, call: await signedCallOf(context, transaction) } };
}

async function responsesOf(context: HistoryContext, views: readonly TransactionView[]): Promise<object[]> {
  const versions = views.map(({ policyVersion }) => policyVersion);
  const [outcomes, fees] = await Promise.all([
    transferOutcomes(context, views),
    feesOf(context, views),
    loadHistory(context, versions),
  ]);
  return Promise.all(
    views.map(({ inDoubt: _, ...view }) =>
      withAmountText(context.units, {
        ...view,
        ...payeeFields(context, view.recipient, momentOf(view)),
        ...outcomes.get(view.id),
        ...fees.get(view.id),
        ...((view.state === 'signed' || view.state === 'sent') && strandedStep(context, view.from)),
      }),
    ),
  );
}

/** Adds the revert reason, determined on demand. Omits it if the node is unavailable. */
async function withRevert(
  { chain }: HistoryContext,
  transaction: TransactionView,
): Promise<TransactionView & { revert?: object }> {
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

async function transactionListRoute(context: HistoryContext, { query, caller }: RestRequest): Promise<RestResponse> {
  const { state, limit, before, all, recipient, search, ...filters } = parseQuery(listQuery, query);
  // An administrator's report must not silently shrink to the caller's own payments.
  if (all === 'true' && !readsAllPayments(caller)) throw mayNotListAll();
  const owner = wantsAll(caller, all) && readsAllPayments(caller) ? undefined : caller.identity;
  const payments = filters.payments === 'true' || (owner === undefined && !isAdministrator(caller));
  const account = filters.account && namedAccount(context.accounts.known(), filters.account).address;
  const amounts = await amountFilters(context, filters);
  const payees = await payeeFilters(context, { recipient, search });
  const page = { ...filters, ...amounts, ...payees, account, payments, limit: limit + 1, before, state };
  if (before !== undefined && !(await transactionById(context.store, before))) throw unknownCursor();
  const read = () => listTransactions(context.store, owner, page);
  let transactions = await read();
  if (transactions.some((one) => one.private && one.state === 'mined')) {
    const { unchecked } = await checkNow(context.store, context.state, transactions);
    const isUnchecked = new Set(unchecked.map(({ id }) => id));
    transactions = (await read()).map(({ receipt, ...rest }) =>
      receipt === undefined || isUnchecked.has(rest.id) ? rest : { ...rest, receipt },
    );
  }
  const next = nextPage(transactions, limit);
  const listed = await responsesOf(context, transactions.slice(0, limit));
  return { status: 200, body: { transactions: listed, ...(next === undefined ? {} : { next }) } };
}
