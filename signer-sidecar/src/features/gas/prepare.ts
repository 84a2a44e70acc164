/** Turns a request into a transaction without nonce and signature. All node queries happen here, before any lock. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { type ChainClient, estimateGas, getBalance } from '../../adapters/geth/chain.ts';
import { evmVersionOf, isBefore, rethrowWithEvmVersion } from '../../adapters/geth/evm-version.ts';
import { USE_PRICE_ZERO } from '../../adapters/geth/node-advice.ts';
import { gasPriceNotZero } from '../../adapters/geth/outcome.ts';
import { invalidParams, type RpcError, transactionRejected } from '../../base/errors.ts';
import type { TransactionBody } from '../../base/intent.ts';
import { intrinsicGas } from '../accounts/encode.ts';
import { asFreeLegacy, type TransactionRequest } from '../transactions/fields.ts';
import type { ChainFacts } from './chain-facts.ts';
import { withoutPool } from './payee-gas.ts';
import { COSTLIEST_DIGEST, privateGas } from './private-gas.ts';

/** An estimate is exact only for its state, which other transactions can change before the block. */
const GAS_MARGIN_PERCENT = 25n;

/** The gas of a transaction that has no data and runs no code. */
export const PLAIN_GAS = 21_000;

export interface PrepareOptions {
  /** State for the estimate. Default: the pending state. */
  readonly block?: 'latest' | undefined;
  /** Set if the caller checks the funds itself, net of pending transactions. */
  readonly checkFunds?: boolean | undefined;
  /** See gas-bounds.ts. Replaces the estimate where gas is free. */
  readonly provenGas?: bigint | undefined;
}

/**
 * Chooses type and fees, estimates gas if none is given, and refuses what the node would refuse after signing.
 * @throws RpcError; a revert during estimation is the node's own error
 */
export async function prepare(
  request: TransactionRequest,
  facts: ChainFacts,
  chain: ChainClient,
  chainId: number,
  options: PrepareOptions = {},
): Promise<TransactionBody> {
  const fees = chooseFees(await inChainsForm(request, facts, chain), facts);
  if (fees.type !== 2 && fees.gasPrice < facts.minGasPrice) throw underpriced(facts);
  const common = {
    chainId,
    value: request.value,
    data: request.data,
    ...(request.to === undefined ? {} : { to: request.to }),
  };
  const gas =
    request.gas ??
    (await (request.private ? privateGas(request, facts, chain) : estimate(request, fees, facts, chain, options)));
  const body: TransactionBody = { ...common, gas, ...fees };
  checkGas(request.private ? { ...body, data: COSTLIEST_DIGEST } : body, facts, request.accessList);
  if (!options.checkFunds) await checkBalance(request, body, facts, chain);
  return body;
}

/** Removes zero fees and empty access lists if the chain does not support their transaction types. */
async function inChainsForm(
  request: TransactionRequest,
  facts: ChainFacts,
  chain: ChainClient,
): Promise<TransactionRequest> {
  if (facts.baseFee !== undefined) return request;
  const legacy = asFreeLegacy(request);
  if (legacy.accessList?.length !== 0) return legacy;
  const version = await evmVersionOf(chain);
  if (version === undefined || !isBefore(version, 'berlin')) return legacy;
  return { ...legacy, accessList: undefined, type: legacy.type === 1 ? 0 : legacy.type };
}

type Fees =
  | { type: 0; gasPrice: bigint }
  | { type: 1; gasPrice: bigint; accessList: NonNullable<TransactionRequest['accessList']> }
  | {
      type: 2;
      maxFeePerGas: bigint;
      maxPriorityFeePerGas: bigint;
      accessList: NonNullable<TransactionRequest['accessList']>;
    };

/** Uses the requested type, else the one that the given fields need, else the chain's default. */
export function chooseFees(request: TransactionRequest, facts: ChainFacts): Fees {
  const { type, gasPrice, maxFeePerGas, maxPriorityFeePerGas, accessList } = request;
  const dynamic = maxFeePerGas !== undefined || maxPriorityFeePerGas !== undefined;
  if (gasPrice !== undefined && dynamic)
    throw feeError('gasPrice and maxFeePerGas are both set', 'Send only one of them.');
  if (type === 0 && accessList !== undefined && accessList.length > 0) {
    throw feeError('a transaction of type 0x0 does not accept accessList', 'Omit accessList, or use type 0x1.');
  }
  if (request.private) return { type: 0, gasPrice: gasPrice ?? facts.gasPrice };
  const chosen =
    type ?? (dynamic ? 2 : gasPrice !== undefined || facts.baseFee === undefined ? (accessList ? 1 : 0) : 2);
  if (chosen !== 2) {
    if (dynamic)
      throw feeError(`a transaction of type 0x${chosen} does not accept maxFeePerGas`, 'Send gasPrice instead.');
    const price = gasPrice ?? facts.gasPrice;
    return chosen === 0 ? { type: 0, gasPrice: price } : { type: 1, gasPrice: price, accessList: accessList ?? [] };
  }
  if (facts.baseFee === undefined) throw noBaseFee(facts);
  if (gasPrice !== undefined)
    throw feeError('a transaction of type 0x2 does not accept gasPrice', 'Send maxFeePerGas instead.');
  const tip = maxPriorityFeePerGas ?? suggestedTip(facts);
  const cap = maxFeePerGas ?? facts.baseFee * 2n + tip;
  if (tip > cap) throw feeError('maxPriorityFeePerGas is above maxFeePerGas', 'Lower maxPriorityFeePerGas.');
  return { type: 2, maxFeePerGas: cap, maxPriorityFeePerGas: tip, accessList: accessList ?? [] };
}

/** Returns the default priority fee. A base fee of 0 means that gas is free, whatever the node suggests. */
export function suggestedTip(facts: ChainFacts): bigint {
  if (facts.baseFee === undefined || facts.baseFee === 0n) return 0n;
  return facts.gasPrice > facts.baseFee ? facts.gasPrice - facts.baseFee : 0n;
}

function isFree({ baseFee, gasPrice }: ChainFacts): boolean {
  return (baseFee ?? gasPrice) === 0n;
}

export function noBaseFee(facts: ChainFacts): RpcError {
  const action = isFree(facts) ? USE_PRICE_ZERO : 'Send gasPrice, or omit all fee fields.';
  return feeError('this chain has no base fee (EIP-1559)', action);
}

function feeError(message: string, action: string): RpcError {
  return invalidParams(message, { action });
}

async function estimate(
  request: TransactionRequest,
  fees: Fees,
  facts: ChainFacts,
  chain: ChainClient,
  { block, provenGas }: PrepareOptions,
): Promise<bigint> {
  const call = {
    from: request.from,
    ...(request.to === undefined ? {} : { to: request.to }),
    value: hex(request.value),
    data: request.data,
    ...(fees.type === 0 ? {} : { accessList: fees.accessList }),
  };
  let estimated =
    (isFree(facts) ? provenGas : undefined) ??
    (await estimateGas(chain, call, block).catch((error) => rethrowWithEvmVersion(chain, error)));
  if (!isFree(facts)) {
    // Without a margin, a plain transfer can empty the account.
    if (estimated === BigInt(PLAIN_GAS)) return estimated;
    if (block === undefined) estimated = await withoutPool(chain, call, estimated);
  }
  const withMargin = estimated + (estimated * GAS_MARGIN_PERCENT) / 100n;
  return withMargin > facts.blockGasLimit ? facts.blockGasLimit : withMargin;
}

/** Replaces the payload with its digest (64 bytes, hex with 0x). */
export function privateBody(body: TransactionBody, digest: string): TransactionBody {
  if (body.type !== 0) throw new Error('a private transaction must be a legacy transaction');
  return { ...body, data: digest, private: true };
}

function checkGas(body: TransactionBody, facts: ChainFacts, accessList: TransactionRequest['accessList']): void {
  const least = intrinsicGas({ ...body, accessList: accessList ?? [] });
  if (body.gas < least) {
    throw transactionRejected('intrinsic gas too low', `Set gas to at least ${hex(least)}, or omit it.`);
  }
  if (body.gas > facts.blockGasLimit) {
    throw transactionRejected('exceeds block gas limit', `Set gas to at most ${hex(facts.blockGasLimit)}.`);
  }
}

/** Returns the maximum cost in wei: the value plus the whole gas limit at the highest allowed price. */
export function costOf(body: TransactionBody): bigint {
  return body.value + body.gas * (body.type === 2 ? body.maxFeePerGas : body.gasPrice);
}

async function checkBalance(
  request: TransactionRequest,
  body: TransactionBody,
  facts: ChainFacts,
  chain: ChainClient,
): Promise<void> {
  const cost = costOf(body);
  if (cost === 0n) return;
  const balance = await getBalance(chain, request.from);
  if (balance >= cost) return;
  // GoQuorum checks the price before the funds, and funding the account would not help.
  if (cost > body.value && isFree(facts)) throw gasPriceNotZero();
  throw transactionRejected(
    'insufficient funds for gas * price + value',
    `The account has ${formatAmount(balance, COIN)} but needs ${formatAmount(cost, COIN)}. Fund ${request.from}, or send less.`,
  );
}

/** Uses geth's exact message. */
export function underpriced({ minGasPrice }: ChainFacts): RpcError {
  const action = `The validators drop a transaction below ${minGasPrice} wei per gas. Omit gasPrice, or raise it. Nothing was signed.`;
  const error = transactionRejected('transaction underpriced', action);
  Object.assign(error.data, { essential: true, minGasPrice: String(minGasPrice) });
  return error;
}
