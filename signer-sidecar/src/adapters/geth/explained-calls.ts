/** Adds hints about the chain's EVM version and free gas to a node's errors for simulated calls. */
import { failure, type RpcCall, type RpcResponse } from '../../base/jsonrpc.ts';
import { simulatedTransaction } from './call-params.ts';
import type { CallForwarder, ChainClient } from './chain.ts';
import { isMissingOpcode, withEvmVersion } from './evm-version.ts';
import { adviceOn, isErrorText, USE_PRICE_ZERO } from './node-advice.ts';

/** Errors for an account without funds. GoQuorum charges the gas price of a simulated call even where gas is free. */
const CANNOT_PAY = /^(err: )?insufficient funds|^gas required exceeds allowance/i;

export class ExplainedCalls implements CallForwarder {
  readonly #forwarder: CallForwarder;
  readonly #chain: ChainClient;

  constructor(forwarder: CallForwarder, chain: ChainClient) {
    this.#forwarder = forwarder;
    this.#chain = chain;
  }

  async pass(call: RpcCall): Promise<string> {
    const text = await this.#forwarder.pass(call);
    if (simulatedTransaction(call) === undefined || !isErrorText(text)) return text;
    const response = JSON.parse(text) as RpcResponse;
    const explained = await this.#explain(call, response);
    return explained === response ? text : JSON.stringify(explained);
  }

  async passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const responses = await this.#forwarder.passBatch(calls);
    return Promise.all(responses.map((response, at) => this.#explain(calls[at]!, response)));
  }

  async #explain(call: RpcCall, response: RpcResponse): Promise<RpcResponse> {
    const transaction = simulatedTransaction(call);
    if (transaction === undefined || !('error' in response) || typeof response.error?.message !== 'string') {
      return response;
    }
    const { code, message } = response.error;
    if (isMissingOpcode(message)) {
      return failure(call.id, await withEvmVersion(this.#chain, call.method, response.error));
    }
    if (!CANNOT_PAY.test(message) || !(Number(transaction.gasPrice) > 0)) return response;
    if ((await this.#chain.call('eth_gasPrice', []).catch(() => undefined)) !== '0x0') return response;
    const data = { ...adviceOn(call.method, response.error), action: USE_PRICE_ZERO };
    return { ...response, error: { code, message: `${message} (gas is free on this chain; use gasPrice 0)`, data } };
  }
}
