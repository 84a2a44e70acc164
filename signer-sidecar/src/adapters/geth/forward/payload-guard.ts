/**
 * The client for a geth that uses Tessera. geth exits with code 112 when five requests for a payload fail (`receive` in
 * private/engine/tessera/tessera.go), also when they serve a user's read. So the gateway makes each such request first.
 * PrivateRoute does the same for `eth_sendRawPrivateTransaction`.
 */
import { randomBytes } from 'node:crypto';
import { codes, payloadUnreadable, toRpcError } from '../../../base/errors.ts';
import type { RpcCall, RpcResponse } from '../../../base/jsonrpc.ts';
import type { TesseraClient } from '../../tessera/client.ts';
import type { ReadOptions, UpstreamResponse } from '../chain.ts';
import { UpstreamRpcError } from '../node-errors.ts';
import { publicCallOf } from '../private-guard.ts';
import { isPrivateV, PRIVACY_MARKER } from '../rpc-types.ts';
import { Upstream } from '../upstream.ts';
import type { Call } from './private-reads.ts';

/** geth's response for a transaction whose payload Tessera does not have. */
const NOT_A_PARTY: Readonly<Record<string, UpstreamResponse>> = {
  eth_getPrivateTransactionByHash: { result: null },
  eth_getPrivateTransactionReceipt: {
    error: { code: codes.server, message: 'private transaction not found for this participant' },
  },
};

interface Transaction {
  readonly hash: string;
  readonly blockHash: string | null;
  readonly to: string | null;
  readonly input: string;
  readonly v: string;
}

export class PayloadGuard extends Upstream {
  readonly #tessera: TesseraClient;

  constructor({ http, ws }: { readonly http: string; readonly ws: string }, tessera: TesseraClient) {
    super(http, { webSocketUrl: ws, hasPrivateState: true });
    this.#tessera = tessera;
  }

  override async call(method: string, params: unknown[], options?: ReadOptions): Promise<unknown> {
    const response = await this.#intercept({ method, params });
    if (response === undefined) return super.call(method, params, options);
    if ('error' in response) throw new UpstreamRpcError(method, response.error);
    return response.result;
  }

  override async pass(call: RpcCall): Promise<string> {
    const response = await this.#intercept(call);
    return response === undefined ? super.pass(call) : JSON.stringify({ jsonrpc: '2.0', id: call.id, ...response });
  }

  override batch(calls: { method: string; params: unknown[] }[], options?: ReadOptions): Promise<UpstreamResponse[]> {
    return this.#split(
      calls,
      (rest) => super.batch(rest, options),
      (_, response) => response,
    );
  }

  override passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const respond = ({ id }: RpcCall, response: UpstreamResponse) =>
      ({ jsonrpc: '2.0', id, ...response }) as RpcResponse;
    return this.#split(calls, (rest) => super.passBatch(rest), respond);
  }

  /**
   * To trace a transaction, geth first replays the earlier ones of its block, and earlier blocks if it has pruned their state.
   * @throws RpcError if geth would exit
   */
  async beforeReplay(hash: string): Promise<void> {
    await this.#tessera.lookUp(`0x${randomBytes(64).toString('hex')}`);
    const blockHash = (await this.#mined(hash))?.blockHash;
    if (!blockHash) return;
    const block = (await super.call('eth_getBlockByHash', [blockHash, true])) as { transactions: Transaction[] };
    for (const { hash: earlier, to, input, v } of block.transactions) {
      if (earlier === hash.toLowerCase()) return;
      if (isPrivateV(v) || isMarker(to)) await this.#tessera.lookUp(digestOf(input));
    }
  }

  /** Answers the intercepted calls of a batch, and forwards the others to geth in order. */
  async #split<Question extends Call, Answer>(
    calls: Question[],
    forward: (rest: Question[]) => Promise<Answer[]>,
    respond: (call: Question, response: UpstreamResponse) => Answer,
  ): Promise<Answer[]> {
    const responses = await Promise.all(calls.map((call) => this.#intercept(call).catch(refusal)));
    const rest = calls.filter((_, at) => responses[at] === undefined);
    const forwarded = rest.length === 0 ? [] : await forward(rest);
    return responses.map((response, at) =>
      response === undefined ? forwarded.shift()! : respond(calls[at]!, response),
    );
  }

  /** Returns the response, or undefined if the call is safe to forward to geth. Throws RpcError. */
  async #intercept({ method, params }: Call): Promise<UpstreamResponse | undefined> {
    const first: unknown = Array.isArray(params) ? params[0] : undefined;
    if (typeof first !== 'string') return undefined;
    if (method === 'eth_getQuorumPayload') {
      // geth rejects any other format before it contacts Tessera.
      const isDigest = /^(0x)?[0-9a-fA-F]{128}$/.test(first);
      return isDigest ? { result: await this.#tessera.payload(digestOf(first)) } : undefined;
    }
    if (method === 'eth_sendRawTransaction' && first.toLowerCase().includes(PRIVACY_MARKER.slice(2))) {
      const call = publicCallOf(params);
      if (call !== undefined && isMarker(call.to)) await this.#tessera.lookUp(digestOf(call.data));
    }
    return Object.hasOwn(NOT_A_PARTY, method) ? this.#innerTransaction(method, first) : undefined;
  }

  /** Guards the eth_getPrivateTransaction* methods, in which geth treats any mined transaction's data as a digest. */
  async #innerTransaction(method: string, hash: string): Promise<UpstreamResponse | undefined> {
    if (!/^0x[0-9a-f]{64}$/i.test(hash)) return undefined;
    const transaction = await this.#mined(hash);
    // Not forwarded, because the transaction could be mined before geth looks it up.
    if (transaction === undefined) return method === 'eth_getPrivateTransactionByHash' ? { result: null } : NO_MARKER;
    const found = await this.#tessera.lookUp(digestOf(transaction.input));
    if (found === 'abandoned') throw payloadUnreadable(this.#tessera.name);
    return found === 'absent' ? NOT_A_PARTY[method] : undefined;
  }

  async #mined(hash: string): Promise<Transaction | undefined> {
    const transaction = (await super.call('eth_getTransactionByHash', [hash])) as Transaction | null;
    return transaction?.blockHash ? transaction : undefined;
  }
}

const NO_MARKER: UpstreamResponse = { error: { code: codes.server, message: 'privacy marker transaction not found' } };

function refusal(thrown: unknown): UpstreamResponse {
  const { code, message, data } = toRpcError(thrown);
  return { error: { code, message, data } };
}

/** geth looks up the payload of every transaction to this address, whether or not the chain enables privacy marker transactions. */
function isMarker(to: string | null): boolean {
  return to?.toLowerCase() === PRIVACY_MARKER;
}

/** Returns the last 64 bytes, left-padded, like geth's BytesToEncryptedPayloadHash. */
function digestOf(hex: string): string {
  return `0x${hex.replace(/^0x/, '').slice(-128).padStart(128, '0')}`;
}
