/** The checks of a forwarded call that need the chain. read-params.ts has those that need only the call. */
import { simulatedTransaction } from '../../adapters/geth/call-params.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { publicCallOf } from '../../adapters/geth/private-guard.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { paced } from '../../base/paced.ts';
import { ChainFactsCache } from '../../features/gas/chain-facts.ts';
import { noBaseFee } from '../../features/gas/prepare.ts';

export class CallChecks {
  readonly #chain: ChainClient;
  readonly #state: PrivateState;
  readonly #facts: ChainFactsCache;

  constructor(chain: ChainClient, state: PrivateState) {
    this.#chain = chain;
    this.#state = state;
    this.#facts = new ChainFactsCache(chain);
  }

  /** @throws RpcError */
  async check(call: RpcCall): Promise<void> {
    const { method, params } = call;
    if (method === 'eth_sendRawTransaction' && this.#state.tesseras().length > 0) {
      const sent = await paced(() => publicCallOf(params));
      if (sent !== undefined) await this.#state.refusePublicTo(sent.to, sent.data);
    }
    // GoQuorum answers false for a block that it lacks. It answers istanbul_getValidators with an error.
    if (method === 'istanbul_isValidator' && Array.isArray(params) && params.length === 1)
      await this.#chain.call('istanbul_getValidators', params);
    // GoQuorum would simulate with a gas price of 0.
    const { maxFeePerGas, maxPriorityFeePerGas } = simulatedTransaction(call) ?? {};
    if (Number(maxFeePerGas) > 0 || Number(maxPriorityFeePerGas) > 0) {
      const facts = await this.#facts.get();
      if (facts.baseFee === undefined) throw noBaseFee(facts);
    }
  }
}
