/** Prepares a transaction, and repeats a failed simulation once the account's earlier transactions are mined (see unmined.ts). */
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { isFailedEstimate } from '../../adapters/geth/node-errors.ts';
import type { PrivateSender } from '../../adapters/geth/send-raw.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import type { Caller } from '../../base/caller.ts';
import { privateNotAvailable, RpcError } from '../../base/errors.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { payloadOf } from '../transactions/request.ts';
import type { ChainFactsCache } from './chain-facts.ts';
import { type PrepareOptions, prepare, privateBody } from './prepare.ts';
import { awaitMined } from './unmined.ts';

export interface SimulationContext {
  readonly chainConfig: { chainId: number };
  readonly chain: ChainClient;
  readonly state: PrivateState | undefined;
  readonly privates: (PayloadStore & PrivateSender) | undefined;
  readonly facts: ChainFactsCache;
  readonly allocator: NonceAllocator;
}

/** @param attempt gets the account's mined nonce, and `latest` if it is repeated after a wait */
export async function inTurn<T>(
  context: SimulationContext,
  request: TransactionRequest,
  caller: Caller,
  attempt: (mined: number, block?: 'latest') => Promise<T>,
): Promise<T> {
  const { from: address } = request;
  const since = performance.now();
  const mined = await context.allocator.minedNonce(address);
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

/** @throws RpcError for a public transaction to a contract that exists only in private state */
export async function refuseLeak({ state }: SimulationContext, request: TransactionRequest): Promise<void> {
  if (request.private === undefined) await state?.refusePublicTo(request.to, request.data);
}

/**
 * Prepares everything but the nonce. A private payload is stored in Tessera and replaced by its digest.
 * @throws RpcError with nothing signed
 */
export async function prepareFor(
  { chain, chainConfig, facts, privates }: SimulationContext,
  request: TransactionRequest,
  options?: PrepareOptions,
): Promise<{ body: TransactionBody; privateSend?: PrivateSend }> {
  const body = await prepare(request, await facts.get(), chain, chainConfig.chainId, options);
  if (request.private === undefined) return { body };
  if (privates === undefined) throw privateNotAvailable();
  const { digest, manager } = await privates.store(payloadOf(request), request.private.privateFrom);
  return { body: privateBody(body, digest), privateSend: { args: request.private, manager } };
}
