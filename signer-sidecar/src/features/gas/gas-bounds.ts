/**
 * Replaces the gas search of a token transfer, about twenty executions, with one. If the call succeeds within the gas
 * that a recent one needed, that proves both its execution and its gas. Any other result proves nothing.
 */
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { type ChainClient, callContracts } from '../../adapters/geth/chain.ts';
import { transferredAmount } from '../../adapters/geth/erc20.ts';
import { batched } from '../../base/batched.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { costOf } from './prepare.ts';

/** After this time, one transfer is estimated again. So is every transfer of an account that pays only now and then. */
const KEPT_MS = 2_000;
/** Also limits the size of a result, which no request's budget covers. */
const MAX_GAS = 300_000n;
const MAX_CALLS = 1_000;
/** True, or nothing from a token that returns no value. */
const SUCCESS = /^0x(0{63}1)?$/;

const simulate = batched((chain: ChainClient, calls: object[]) =>
  callContracts(
    chain,
    calls.map((call) => [call, 'latest']),
  ),
);

const keyOf = ({ from, to }: TransactionRequest): string => `${from}/${to}`;

const isPublicTransfer = (request: TransactionRequest): boolean =>
  request.private === undefined && transferredAmount(request.data) !== undefined;

export class GasBounds {
  readonly #chain: ChainClient;
  readonly #now: () => number;
  readonly #bounds = new BoundedMap<string, { gas: bigint; at: number }>(MAX_CALLS);

  constructor(chain: ChainClient, now: () => number = () => performance.now()) {
    this.#chain = chain;
    this.#now = now;
  }

  /** Where gas has a price, the whole gas limit counts against funds and limits, so each transfer needs its own estimate. */
  remember(request: TransactionRequest, body: TransactionBody): void {
    if (!isPublicTransfer(request)) return;
    if (costOf(body) > 0n || body.gas > MAX_GAS) this.#bounds.delete(keyOf(request));
    else this.#bounds.set(keyOf(request), { gas: body.gas, at: this.#now() });
  }

  /** Returns gas with which the call succeeds at the latest block, or undefined. Never rejects. */
  async prove(request: TransactionRequest): Promise<bigint | undefined> {
    const bound = isPublicTransfer(request) ? this.#bounds.get(keyOf(request)) : undefined;
    if (bound === undefined) return undefined;
    if (this.#now() - bound.at > KEPT_MS) {
      bound.at = this.#now();
      return undefined;
    }
    return (await succeedsWithin(this.#chain, request, bound.gas)) ? bound.gas : undefined;
  }
}

/** Whether a transfer succeeds at the latest block with this gas. False proves nothing. Never rejects. */
export async function succeedsWithin(chain: ChainClient, request: TransactionRequest, gas: bigint): Promise<boolean> {
  if (gas > MAX_GAS) return false;
  const { from, to, data, value } = request;
  const call = { from, to, data, gas: hex(gas), value: value > 0n ? hex(value) : undefined };
  const result = await simulate(chain, call).catch(() => undefined);
  return typeof result === 'string' && SUCCESS.test(result);
}
