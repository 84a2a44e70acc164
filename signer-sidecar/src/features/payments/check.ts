import { hex } from '@quorum-operator/common/base/hex.ts';
import { type ChainClient, callContract, hasCode } from '../../adapters/geth/chain.ts';
import { balanceOf, isTokenFailure } from '../../adapters/geth/erc20.ts';
import { rethrowWithEvmVersion } from '../../adapters/geth/evm-version.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { revertOf, revertText } from '../../adapters/geth/revert.ts';
import { batched } from '../../base/batched.ts';
import {
  invalidParams,
  notAContract,
  throwDatabaseError,
  tokenRefusesReference,
  wouldRevert,
} from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { GasBounds } from '../gas/gas-bounds.ts';
import { costOf, prepare } from '../gas/prepare.ts';
import { refuseLeak } from '../gas/simulate.ts';
import { Funds } from '../nonces/funds.ts';
import { areNewReferences } from '../nonces/new-references.ts';
import type { PaymentContext } from './context.ts';
import { transactionById } from './history-rows.ts';
import { storeOutcome } from './outcome-rows.ts';
import { currentOutcome } from './outcomes.ts';
import { paymentWithReference } from './references.ts';
import { type CallRequest, chainOf, requestOf, type Signable, type Transfer, transferIntent } from './transfer.ts';

/**
 * Refuses a transfer that would fail, before gas is estimated. Funds are checked again under the account's lock.
 * @param bounds only for a transfer that goes on to that lock, because a proven bound leaves the funds to it
 * @returns the gas that is proven to be enough, if there is such a bound
 */
export async function checkTransfer(
  context: PaymentContext,
  transfer: Signable,
  bounds?: GasBounds,
): Promise<bigint | undefined> {
  if (transfer.call === undefined) await freeUnpaidReference(context, transfer).catch(throwDatabaseError);
  const gas = await bounds?.prove(requestOf(transfer));
  if (gas !== undefined) return gas;
  await checkExecution({ ...context, chain: chainOf(context, transfer.privacy) }, transfer).catch((error) =>
    rethrowWithEvmVersion(context.chain, error),
  );
  return undefined;
}

export type PricedIntent = TransactionIntent & { cost: bigint; gas: bigint };

/** Checks a transfer that is not signed now, and returns its intent with the cost, for the caller to check. Stores no private payload. */
export async function simulateTransfer(
  context: PaymentContext,
  transfer: Signable,
  block?: 'latest',
): Promise<PricedIntent> {
  const { facts, chain, chainConfig } = context;
  const request = requestOf(transfer);
  await refuseLeak(context, request);
  await checkTransfer(context, transfer);
  const body = await prepare(request, await facts.get(), chain, chainConfig.chainId, { block, checkFunds: true });
  return { ...transferIntent(transfer), cost: costOf(body), gas: body.gas };
}

const isNewReference = batched(areNewReferences);

/** Frees the reference from each payment that provably moved nothing. */
async function freeUnpaidReference(context: PaymentContext, { account, reference }: Transfer): Promise<void> {
  const { store } = context;
  if (reference === undefined || (await isNewReference(store, reference))) return;
  for (;;) {
    const id = await paymentWithReference(store, account.address, reference);
    const holder = id === undefined ? undefined : await transactionById(store, id);
    if (holder === undefined) return;
    const outcome = (await currentOutcome(context, holder))?.outcome;
    if (outcome !== 'reverted' && outcome !== 'not_moved') return;
    await storeOutcome(store, holder.id, { outcome });
  }
}

async function checkExecution(context: PaymentContext, transfer: Signable): Promise<void> {
  const request = requestOf(transfer);
  const { to } = request;
  if (request.private !== undefined && to !== undefined && (await context.state?.kindOf(to)) === 'public') {
    throw invalidParams(`privateFor: ${to} is public, and a private transaction cannot change a public contract`, {
      field: 'privateFor',
      action: 'Remove privateFor, or use a contract that was deployed with privateFor.',
    });
  }
  await (transfer.call === undefined ? checkPayment(context, transfer) : checkCall(context, transfer));
}

async function checkCall({ chain, store, units }: PaymentContext, request: CallRequest): Promise<void> {
  const { account, call, amount } = request;
  // A call of an address without code succeeds, and does nothing.
  if (call.to !== undefined && !(await hasCode(chain, call.to, 'latest'))) throw notAContract(call.to);
  await new Funds(store, account.address).check(chain, { native: amount }, units);
  const failure = await failureOf(chain, request);
  if (failure !== undefined) throw failure;
}

async function checkPayment({ chain, store, units }: PaymentContext, transfer: Transfer): Promise<void> {
  const { account, token, amount } = transfer;
  const outflow = token === undefined ? { native: amount } : { native: 0n, token: { address: token, amount } };
  // A mint needs no funds, but its simulation would also succeed at an address without a contract.
  if (transfer.operation === 'mint') await balanceOf(chain, token!, account.address);
  else await new Funds(store, account.address).check(chain, outflow, units);
  const failure = await failureOf(chain, transfer);
  if (failure === undefined) return;
  // Some tokens check the length of their calldata.
  if (transfer.sendReference)
    throw (await failureOf(chain, { ...transfer, sendReference: undefined })) ?? tokenRefusesReference();
  throw failure;
}

/** Simulates the transfer, and returns the error if the contract refuses it. */
async function failureOf(chain: ChainClient, transfer: Signable): Promise<Error | undefined> {
  const { from, to, value, data } = requestOf(transfer);
  try {
    const result = await callContract(chain, { from, to, value: hex(value), data });
    const isFalse = transfer.call === undefined && transfer.token !== undefined && /^0x0{64}$/.test(result);
    return isFalse ? wouldRevert('the token contract returned false', { kind: 'silent' }) : undefined;
  } catch (error) {
    if (!(error instanceof UpstreamRpcError)) throw error;
    const revert = revertOf(error.upstream);
    if (revert !== undefined) return wouldRevert(revertText(revert), revert);
    if (isTokenFailure(error)) return error;
    throw error;
  }
}
