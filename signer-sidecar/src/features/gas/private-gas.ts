/** Private transactions are never simulated, because an estimate would give the plaintext payload to a node. */
import { toQuantity, ZeroAddress } from 'ethers';
import { simulatedTransaction } from '../../adapters/geth/call-params.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { evmVersionOf, isBefore, refuseMissingOpcode } from '../../adapters/geth/evm-version.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import { privateNotAvailable } from '../../base/errors.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { intrinsicGas } from '../accounts/encode.ts';
import { parseTransaction, type TransactionRequest } from '../transactions/fields.ts';
import { type ChainFacts, ChainFactsCache } from './chain-facts.ts';

/** Gas on top of the intrinsic cost. Unused gas costs nothing and takes no space in a block. */
const PRIVATE_GAS = 10_000_000n;
/** A deployment's gas per byte of stored code. */
const CODE_BYTE_GAS = 200n;
/** The highest contract size limit that a GoQuorum genesis can set. */
const MAX_CODE_BYTES = 128 * 1024;
/** GoQuorum charges intrinsic gas for the 64-byte digest, not for the payload. This digest has the highest cost. */
export const COSTLIEST_DIGEST = `0x${'ff'.repeat(64)}`;

export function isPrivateEstimate(call: RpcCall): boolean {
  return call.method === 'eth_estimateGas' && Array.isArray(simulatedTransaction(call)?.privateFor);
}

/** Serves private estimates with the gas that eth_sendTransaction would choose. */
export class PrivateEstimates {
  readonly #chain: ChainClient;
  readonly #facts: ChainFactsCache;
  readonly #privates: Pick<PayloadStore, 'available' | 'host'>;

  constructor(chain: ChainClient, privates: Pick<PayloadStore, 'available' | 'host'>) {
    this.#chain = chain;
    this.#facts = new ChainFactsCache(chain);
    this.#privates = privates;
  }

  /** Returns a hex quantity. Throws RpcError for fields that eth_sendTransaction would refuse. */
  async estimate(call: RpcCall): Promise<string> {
    // An estimate needs no sender, and the chain id is checked when the transaction is signed.
    const { chainId, from, ...fields } = simulatedTransaction(call)!;
    const request = parseTransaction([{ ...fields, from: from ?? ZeroAddress }], 0);
    if (!this.#privates.available()) throw privateNotAvailable(this.#privates.host);
    return toQuantity(await privateGas(request, await this.#facts.get(), this.#chain));
  }
}

/** @throws RpcError for a constructor that was compiled for a later EVM, as an estimate would */
export async function privateGas(
  request: Pick<TransactionRequest, 'to' | 'data'>,
  { blockGasLimit, gasPrice }: ChainFacts,
  chain: ChainClient,
): Promise<bigint> {
  if (request.to === undefined) await refuseMissingOpcode(chain, request.data);
  // A constructor can return more code than it contains. Where gas has a price, the account need not be able to pay for that.
  const codeBytes = gasPrice === 0n ? MAX_CODE_BYTES : Math.min(request.data.length / 2 - 1, MAX_CODE_BYTES);
  const codeGas = request.to === undefined ? CODE_BYTE_GAS * BigInt(codeBytes) : 0n;
  const gas = intrinsicGas(request) + PRIVATE_GAS + codeGas;
  return gas > blockGasLimit ? blockGasLimit : gas;
}

/**
 * Returns the gas that a private transaction pays for, although its receipt says 0 (core/state_transition.go).
 * @param digest the transaction's public input
 */
export async function chargedPrivateGas(chain: ChainClient, to: string | null, digest: string): Promise<number> {
  const isOld = isBefore((await evmVersionOf(chain)) ?? 'istanbul', 'istanbul');
  return Number(intrinsicGas({ ...(to !== null && { to }), data: digest }, isOld ? 68 : 16));
}
