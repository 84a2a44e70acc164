/**
 * Makes eth_estimateGas allow for the sender's unmined transactions (see unmined.ts) and for a payee that empties
 * its account (see payee-gas.ts). Most client libraries estimate before they send.
 */
import { toQuantity } from 'ethers';
import { simulatedTransaction } from '../../adapters/geth/call-params.ts';
import { type CallForwarder, type ChainClient, getNonce } from '../../adapters/geth/chain.ts';
import { isMissingOpcode } from '../../adapters/geth/evm-version.ts';
import { codes } from '../../base/errors.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { ChainFactsCache } from './chain-facts.ts';
import { creditsPayee, withoutPool, withPayeeGas } from './payee-gas.ts';
import { awaitMined, type Backlog, withHeadroom } from './unmined.ts';

export class PendingEstimates implements CallForwarder {
  readonly #forwarder: CallForwarder;
  readonly #chain: ChainClient;
  readonly #facts: ChainFactsCache;

  constructor(forwarder: CallForwarder, chain: ChainClient) {
    this.#forwarder = forwarder;
    this.#chain = chain;
    this.#facts = new ChainFactsCache(chain);
  }

  async pass(call: RpcCall): Promise<string> {
    const sender = senderOf(call);
    const backlog = sender === undefined ? undefined : await this.#backlogOf(sender);
    const text = await this.#forwarder.pass(call);
    if (backlog === undefined && !paysTokens(call)) return text;
    return JSON.stringify(await this.#correct(call, JSON.parse(text) as RpcResponse, backlog));
  }

  async passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const senders = calls.map(senderOf);
    const backlogs = new Map<string | undefined, Backlog | undefined>();
    await Promise.all(
      [...new Set(senders)].map(async (sender) => sender && backlogs.set(sender, await this.#backlogOf(sender))),
    );
    const responses = await this.#forwarder.passBatch(calls);
    // One at a time, so that a batch polls the node no more often than a single call.
    for (const [at, call] of calls.entries()) {
      const backlog = backlogs.get(senders[at]);
      if (backlog !== undefined || paysTokens(call)) responses[at] = await this.#correct(call, responses[at]!, backlog);
    }
    return responses;
  }

  /** @returns undefined if the node's pool holds no transaction of the sender */
  async #backlogOf(address: string): Promise<Backlog | undefined> {
    const since = performance.now();
    const [mined, pending] = await Promise.all([
      getNonce(this.#chain, address),
      getNonce(this.#chain, address, 'pending'),
    ]);
    return pending > mined ? { address, mined, next: pending, since } : undefined;
  }

  async #correct(call: RpcCall, first: RpcResponse, backlog: Backlog | undefined): Promise<RpcResponse> {
    let response = first;
    if ('error' in first && first.error.code !== codes.invalidParams && !isMissingOpcode(first.error.message)) {
      if (backlog === undefined || !(await awaitMined(this.#chain, backlog))) return first;
      response = (await this.#forwarder.passBatch([{ ...call, params: [simulatedTransaction(call), 'latest'] }]))[0]!;
    }
    if ('error' in response) return response;
    const facts = await this.#facts.get();
    const isFree = facts.gasPrice === 0n;
    let gas = BigInt(response.result as string);
    if (!isFree && paysTokens(call)) gas = await withoutPool(this.#chain, simulatedTransaction(call), gas);
    if (backlog === undefined) return { ...response, result: toQuantity(withPayeeGas(gas, isFree, facts)) };
    // Where gas has a price, wallets send their whole balance minus exactly this estimate.
    if (!isFree && (simulatedTransaction(call)?.data ?? '0x') === '0x') return response;
    return { ...response, result: toQuantity(withHeadroom(gas, isFree, facts)) };
  }
}

/** The sender of an estimate on the pending state, which is the default. */
function senderOf(call: RpcCall): string | undefined {
  const from = call.method === 'eth_estimateGas' ? simulatedTransaction(call)?.from : undefined;
  if (typeof from !== 'string' || !/^0x[0-9a-f]{40}$/i.test(from)) return undefined;
  return ((call.params as unknown[])[1] ?? 'pending') === 'pending' ? from.toLowerCase() : undefined;
}

function paysTokens(call: RpcCall): boolean {
  return senderOf(call) !== undefined && creditsPayee(simulatedTransaction(call)?.data);
}
