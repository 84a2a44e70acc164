/**
 * Makes the `pending` nonce of a signer's account count every transaction that the signer has accepted. A node lacks
 * those that wait for their send window, and those that another gateway has just sent to another node.
 */
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { CallForwarder } from '../../adapters/geth/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { throwDatabaseError, toRpcError } from '../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse } from '../../base/jsonrpc.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { readNextNonce } from './rows.ts';

interface Context {
  readonly store: Queries;
  readonly accounts: Pick<Accounts, 'list'>;
}

export class PendingNonces implements CallForwarder {
  readonly #forwarder: CallForwarder;
  readonly #context: Context;

  constructor(forwarder: CallForwarder, context: Context) {
    this.#forwarder = forwarder;
    this.#context = context;
  }

  async pass(call: RpcCall): Promise<string> {
    const text = await this.#forwarder.pass(call);
    const address = this.#accountOf(call);
    return address === undefined ? text : JSON.stringify(await this.#raise(address, JSON.parse(text)));
  }

  async passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const responses = await this.#forwarder.passBatch(calls);
    for (const [at, call] of calls.entries()) {
      const address = this.#accountOf(call);
      if (address === undefined) continue;
      responses[at] = await this.#raise(address, responses[at]!).catch((error) => failure(call.id, toRpcError(error)));
    }
    return responses;
  }

  #accountOf({ method, params }: RpcCall): string | undefined {
    if (method !== 'eth_getTransactionCount' || !Array.isArray(params) || params[1] !== 'pending') return undefined;
    const given = String(params[0]).toLowerCase();
    return this.#context.accounts.list().find(({ address }) => address === given)?.address;
  }

  async #raise(address: string, response: RpcResponse): Promise<RpcResponse> {
    if ('error' in response) return response;
    const next = (await readNextNonce(this.#context.store, address).catch(throwDatabaseError)) ?? 0;
    return next > Number(response.result) ? { ...response, result: hex(next) } : response;
  }
}
