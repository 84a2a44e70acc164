/** Prepares a transaction, and repeats a failed simulation once the account's earlier transactions are mined (see unmined.ts). */
import { getBalance } from '../../adapters/geth/chain.ts';
import { isFailedEstimate } from '../../adapters/geth/node-errors.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { SignerContext } from '../sending/context.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { prepareFor, refuseLeak } from '../transactions/request.ts';
import { creditsPayee, withPayeeGas } from './payee-gas.ts';
import { costOf, type PrepareOptions } from './prepare.ts';
import { awaitMined, withHeadroom } from './unmined.ts';

export interface Prepared {
  body: TransactionBody;
  privateSend?: PrivateSend | undefined;
  /** The body with extra gas, if another sender can make it costlier than its estimate (see payee-gas.ts). */
  forEmptyPayee?: TransactionBody | undefined;
  /** The body with extra gas, if its estimate may have missed transactions before this nonce. */
  withHeadroomAt(nonce: number): TransactionBody | undefined;
}

export interface SimulationSteps extends Pick<PrepareOptions, 'checkFunds'> {
  /** Runs before each simulation, and may refuse the request. */
  check?: (() => Promise<void>) | undefined;
  /** Runs after a wait, during which the caller may have lost access. */
  reauthorize(): Promise<unknown>;
}

/** @throws RpcError with nothing signed */
export async function prepareInTurn(
  context: SignerContext,
  request: TransactionRequest,
  caller: Caller,
  { check, checkFunds, reauthorize }: SimulationSteps,
): Promise<Prepared> {
  const attempt = async (mined: number, block?: 'latest'): Promise<Prepared> => {
    if (block !== undefined) await reauthorize();
    await refuseLeak(context, request);
    await check?.();
    const prepared = await prepareFor(context, request, { block, checkFunds });
    const larger = await enlarged(context, request, prepared.body, withHeadroom);
    const forEmptyPayee = mayPayOut(prepared.body)
      ? await enlarged(context, request, prepared.body, withPayeeGas)
      : undefined;
    return { ...prepared, forEmptyPayee, withHeadroomAt: (nonce) => (nonce > mined ? larger : undefined) };
  };
  if (request.gas !== undefined) return attempt(Number.POSITIVE_INFINITY);
  return inTurn(context, request, caller, attempt);
}

/** @param attempt gets the account's mined nonce, and `latest` if it is repeated after a wait */
export async function inTurn<T>(
  context: SignerContext,
  request: TransactionRequest,
  caller: Caller,
  attempt: (mined: number, block?: 'latest') => Promise<T>,
): Promise<T> {
  const { from: address } = request;
  const since = performance.now();
  const mined = await context.minedNonces.get(address);
  try {
    return await attempt(mined);
  } catch (error) {
    if (!dependsOnState(error)) throw error;
    await caller.turn?.reached;
    const next = Math.min(await context.allocator.nextNonce(address), request.nonce ?? Number.POSITIVE_INFINITY);
    if (next <= mined || !(await awaitMined(context.chain, { address, mined, next, since }, caller.stopWaiting))) {
      throw error;
    }
    // The pending state follows a new block with a delay.
    return attempt(next, 'latest');
  }
}

/** Whether a simulation failed for a reason that an earlier transaction can remove. */
export function dependsOnState(error: unknown): boolean {
  if (!(error instanceof RpcError) || error.data.evmVersion !== undefined) return false;
  return isFailedEstimate(error) || error.data.reason === 'would_revert';
}

/** Any contract may pay out tokens. Where gas has a price, only a call that surely does is worth the extra gas. */
function mayPayOut(body: TransactionBody): boolean {
  return body.to !== undefined && (costOf(body) === body.value ? body.data !== '0x' : creditsPayee(body.data));
}

/** @returns undefined if the gas was not estimated, or if the account cannot pay for more */
async function enlarged(
  { chain, facts }: SignerContext,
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

/**
 * Charges the first body that the funds and limits allow, so that extra gas never causes a refusal.
 * @param bodies in descending order of gas, ending with the estimate
 */
export async function chargeFirst<T>(
  bodies: readonly (TransactionBody | undefined)[],
  charge: (body: TransactionBody) => Promise<T>,
): Promise<T> {
  const [body, ...smaller] = bodies.filter((each) => each !== undefined);
  return charge(body!).catch((error: unknown) => {
    const cheaper = smaller.filter((each) => costOf(each) < costOf(body!));
    if (!(error instanceof RpcError) || cheaper.length === 0) throw error;
    return chargeFirst(cheaper, charge);
  });
}
