import { getBalance } from '../../adapters/geth/chain.ts';
import type { Caller } from '../../base/caller.ts';
import { privateNotAvailable } from '../../base/errors.ts';
import type { TransactionBody, TransactionIntent } from '../../base/intent.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { Account } from '../accounts/accounts.ts';
import { examine } from '../doubts/doubts.ts';
import { creditsPayee, withPayeeGas } from '../gas/payee-gas.ts';
import { costOf } from '../gas/prepare.ts';
import { inTurn, prepareFor, refuseLeak } from '../gas/simulate.ts';
import { withHeadroom } from '../gas/unmined.ts';
import { checkTransfer } from '../payments/check.ts';
import type { Examination } from '../payments/payments.ts';
import type { Signable } from '../payments/transfer.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import { parseTransaction, type TransactionRequest } from '../transactions/fields.ts';
import type { SendContext } from './context.ts';

export interface SigningRequest {
  readonly request: TransactionRequest;
  readonly account: Account;
  readonly caller: Caller;
  readonly intent: TransactionIntent;
  /** Set for POST /v1/transfers, POST /v1/calls and an approved request. */
  readonly transfer?: Signable;
}

/**
 * @param repeating the account of the transaction that the request may repeat, which is accepted even if it is retired
 * @throws RpcError if the request is malformed, its account is unknown, or the database or HSM is unavailable
 */
export function requested(
  context: SendContext,
  params: unknown,
  repeating?: Account,
): { request: TransactionRequest; account: Account } {
  const request = parseTransaction(params, context.chainConfig.chainId);
  const account = repeating?.address === request.from ? repeating : context.accounts.get(request.from);
  if (request.private !== undefined && !context.privates?.available())
    throw privateNotAvailable(context.privates?.host);
  context.assertUsable();
  return { request, account };
}

export interface Prepared {
  body: TransactionBody;
  privateSend?: PrivateSend | undefined;
  examination: Examination;
  /** The body with extra gas, if another sender can make it costlier than its estimate (see payee-gas.ts). */
  forEmptyPayee?: TransactionBody | undefined;
  /** The body with extra gas, if its estimate may have missed transactions before this nonce. */
  withHeadroomAt(nonce: number): TransactionBody | undefined;
}

/** @throws RpcError with nothing signed */
export async function prepareInTurn(context: SendContext, signing: SigningRequest): Promise<Prepared | NeedsApproval> {
  // The node and the database are asked at the same time. The node's refusal says more.
  const examining = examine(context, signing, signing.caller);
  examining.catch(() => undefined);
  const priced = await priceInTurn(context, signing);
  return 'needsApproval' in priced ? priced : { ...priced, examination: await examining };
}

type Priced = Omit<Prepared, 'examination'>;

async function priceInTurn(
  context: SendContext,
  { request, account, caller, intent, transfer }: SigningRequest,
): Promise<Priced | NeedsApproval> {
  const attempt = async (mined: number, block?: 'latest'): Promise<Priced | NeedsApproval> => {
    // The caller may have lost access during the wait.
    const again = block && (await context.authorization.authorize(caller, account, intent));
    if (again && 'needsApproval' in again) return again;
    await refuseLeak(context, request);
    const provenGas = transfer && (await checkTransfer(context, transfer, context.gasBounds));
    const prepared = await prepareFor(context, request, { block, provenGas, checkFunds: transfer !== undefined });
    if (transfer && provenGas === undefined) context.gasBounds.remember(request, prepared.body);
    const larger = await enlarged(context, request, prepared.body, withHeadroom);
    const forEmptyPayee = mayPayOut(prepared.body)
      ? await enlarged(context, request, prepared.body, withPayeeGas)
      : undefined;
    return { ...prepared, forEmptyPayee, withHeadroomAt: (nonce) => (nonce > mined ? larger : undefined) };
  };
  if (request.gas !== undefined) return attempt(Number.POSITIVE_INFINITY);
  return inTurn(context, request, caller, attempt);
}

/** Any contract may pay out tokens. Where gas has a price, only a call that surely does is worth the extra gas. */
function mayPayOut(body: TransactionBody): boolean {
  return body.to !== undefined && (costOf(body) === body.value ? body.data !== '0x' : creditsPayee(body.data));
}

/** @returns undefined if the gas was not estimated, or if the account cannot pay for more */
async function enlarged(
  { chain, facts }: SendContext,
  request: TransactionRequest,
  body: TransactionBody,
  addGas: typeof withHeadroom,
): Promise<TransactionBody | undefined> {
  if (request.gas !== undefined || request.private !== undefined) return undefined;
  const isFree = costOf(body) === body.value;
  const larger = { ...body, gas: addGas(body.gas, isFree, await facts.get()) };
  if (isFree) return larger;
  if (body.data === '0x') return undefined;
  const balance = await getBalance(chain, request.from);
  return costOf(larger) <= balance ? larger : undefined;
}
