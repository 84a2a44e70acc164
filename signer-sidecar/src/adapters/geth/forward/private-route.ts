/**
 * Payloads go to the node's own Tessera or, if there is none (a validator, a signer without a node), through the
 * gateway of one of the organization's nodes that has Tessera.
 */
import {
  invalidParams,
  methodNotExposed,
  privacyEnhancementsDisabled,
  privacyUnavailable,
  privateNotAvailable,
  privateRefused,
  upstreamUnavailable,
} from '../../../base/errors.ts';
import type { Identity } from '../../../base/identity.ts';
import type { PrivateMethod } from '../../../base/methods.ts';
import {
  MAX_PRIVATE_DATA_BYTES,
  type PrivateArgs,
  type PrivateSend,
  readPrivateArgs,
} from '../../../base/private-args.ts';
import type { PayloadParties, PayloadStore, StoredPayload, TesseraClient } from '../../tessera/client.ts';
import type { ChainClient, UpstreamResponse } from '../chain.ts';
import { isUnavailable, UpstreamRpcError } from '../node-errors.ts';
import { ENHANCEMENTS_DISABLED, outcomeOf } from '../outcome.ts';
import { privateDigest } from '../private-guard.ts';
import { unsure } from '../upstream.ts';
import { hashIfKnown, type KnownNode, type Nodes } from './nodes.ts';
import { inOrder } from './order.ts';

const MAX_PAYLOAD_BASE64 = 4 * Math.ceil(MAX_PRIVATE_DATA_BYTES / 3);

export class PrivateRoute implements PayloadStore {
  readonly #nodes: Nodes;
  readonly #tessera: TesseraClient | undefined;

  constructor(nodes: Nodes, tessera: TesseraClient | undefined) {
    this.#nodes = nodes;
    this.#tessera = tessera;
  }

  get host(): string | undefined {
    return this.#nodes.host?.organization;
  }

  available(): boolean {
    return this.#tessera !== undefined || this.#members().length > 0;
  }

  async store(payload: Uint8Array, from: string | undefined): Promise<StoredPayload> {
    if (this.#tessera !== undefined) return this.#tessera.store(payload, from);
    const base64 = Buffer.from(payload).toString('base64');
    const params = from === undefined ? [base64] : [base64, from];
    return (await this.#callMember(this.#members(), 'door_storePayload', params)) as StoredPayload;
  }

  async holds(stored: StoredPayload, payload: Uint8Array): Promise<boolean> {
    if (this.#tessera?.name === stored.manager) return this.#tessera.holds(stored, payload);
    const params = [stored, Buffer.from(payload).toString('base64')];
    return (await this.#callMember(this.#members(stored.manager), 'door_holdsPayload', params)) === true;
  }

  /** Name of the TesseraNode that `store` would use now. */
  sendingTessera(): string | undefined {
    return this.#tessera?.name ?? this.#members()[0]?.tessera;
  }

  /** See `TesseraClient.parties`. */
  async parties(stored: StoredPayload): Promise<PayloadParties | null> {
    if (this.#tessera?.name === stored.manager) return this.#tessera.parties(stored.digest);
    try {
      const members = this.#members(stored.manager);
      return (await this.#callMember(members, 'door_payloadParties', [stored])) as PayloadParties | null;
    } catch (error) {
      // The user did not make this call, and can only retry.
      throw privacyUnavailable(error);
    }
  }

  /** Sends a signed private transaction to a node whose Tessera has its payload. Throws RpcError if none responds. */
  async send(raw: string, { args, manager: tesseraName }: PrivateSend): Promise<UpstreamResponse> {
    let last: unknown;
    for (const node of inOrder(this.#nodes.all())) {
      const isOwn = node.own && this.#tessera?.name === tesseraName;
      if (!isOwn && node.tessera !== tesseraName) continue;
      // geth exits if it cannot fetch the payload, and a transaction may be sent long after it was stored.
      if (isOwn) await this.#tessera!.lookUp(privateDigest([raw]), true);
      try {
        const response = await (isOwn ? this.#sendOwn(node, raw, args) : sendThrough(node, raw, args));
        return last === undefined ? response : unsure(response);
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        last = error;
      }
    }
    throw upstreamUnavailable(last ?? new Error(`no node that uses Tessera ${tesseraName} is available`));
  }

  /** @throws RpcError */
  async handle(method: PrivateMethod, params: unknown, identity: Identity): Promise<unknown> {
    if (method === 'eth_sendRawPrivateTransaction') return this.#raw(params, identity.isNode === true);
    if (!identity.isNode) {
      throw methodNotExposed(method, 'only gateways of this organization may call it', 'Use eth_sendTransaction.');
    }
    if (this.#tessera === undefined) throw privateNotAvailable();
    const [first, second] = Array.isArray(params) ? params : [];
    if (method === 'door_storePayload') {
      return this.#tessera.store(bytesOf(first), typeof second === 'string' ? second : undefined);
    }
    if (method === 'door_payloadParties') return this.#tessera.parties(parseStoredPayload(first).digest);
    return this.#tessera.holds(parseStoredPayload(first), bytesOf(second));
  }

  /** Handles a private transaction that the client signed. Its data must be a digest that Tessera knows. */
  async #raw(params: unknown, fromGateway: boolean): Promise<unknown> {
    const digest = privateDigest(params);
    const [raw, rawArgs] = params as [string, unknown];
    const args = readPrivateArgs(rawArgs);
    if (this.#tessera === undefined) {
      if (fromGateway) throw privateNotAvailable();
      return this.#callMember(this.#members(), 'eth_sendRawPrivateTransaction', [raw, args]);
    }
    const { stored, distributed } = await this.#tessera.knows(digest);
    if (!stored && !distributed) {
      throw privateRefused(
        "Tessera has no payload for the digest in this transaction's data",
        'Store the payload first (/storeraw), or use eth_sendTransaction, which stores it for you.',
      );
    }
    const { own } = this.#nodes;
    if (own === undefined) throw upstreamUnavailable(new Error('this gateway has no local node'));
    const response = await this.#sendOwn(own, raw, args);
    if (!('error' in response)) return response.result;
    if (ENHANCEMENTS_DISABLED.test(response.error.message)) throw privacyEnhancementsDisabled(response.error.message);
    throw new UpstreamRpcError('eth_sendRawPrivateTransaction', response.error);
  }

  /**
   * Sends through the local node. Tessera distributes a payload only once, and refuses a resend after a node crash or a
   * pool eviction. The transaction carries only the digest, so it is then sent with eth_sendRawTransaction.
   */
  async #sendOwn(node: KnownNode, raw: string, args: PrivateArgs): Promise<UpstreamResponse> {
    const send = async (method: string, params: unknown[]) => {
      const [response] = await node.request((upstream) => upstream.batch([{ method, params }]));
      return response!;
    };
    const response = await send('eth_sendRawPrivateTransaction', [raw, args]);
    const { kind } = outcomeOf(response);
    if (kind === 'accepted' || kind === 'taken') return response;
    const { distributed } = await this.#tessera!.knows(privateDigest([raw]));
    return distributed ? send('eth_sendRawTransaction', [raw]) : response;
  }

  #members(tesseraName?: string): KnownNode[] {
    return inOrder(this.#nodes.all()).filter(
      ({ own, tessera }) => !own && tessera !== undefined && (tesseraName === undefined || tessera === tesseraName),
    );
  }

  async #callMember(members: KnownNode[], method: PrivateMethod, params: unknown[]): Promise<unknown> {
    let last: unknown;
    for (const node of members) {
      try {
        const isRepeat = last !== undefined && method === 'eth_sendRawPrivateTransaction';
        return await node.request((upstream) =>
          isRepeat ? sendAgain(upstream, params) : upstream.call(method, params),
        );
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        last = error;
      }
    }
    throw last ?? privateNotAvailable(this.host);
  }
}

/**
 * Resends after another member failed without a response. That member may have accepted the transaction, so a refusal
 * is replaced by the hash if the transaction is known, as for public transactions (nodes.ts).
 */
async function sendAgain(upstream: ChainClient, params: unknown[]): Promise<unknown> {
  try {
    return await upstream.call('eth_sendRawPrivateTransaction', params);
  } catch (error) {
    const hash = isUnavailable(error) ? undefined : await hashIfKnown(upstream, params[0]);
    if (hash === undefined) throw error;
    return hash;
  }
}

async function sendThrough(node: KnownNode, raw: string, args: PrivateArgs): Promise<UpstreamResponse> {
  const call = { method: 'eth_sendRawPrivateTransaction', params: [raw, args] };
  const [response] = await node.request((upstream) => upstream.batch([call]));
  return response!;
}

function bytesOf(value: unknown): Uint8Array {
  if (typeof value === 'string' && value.length <= MAX_PAYLOAD_BASE64) return Buffer.from(value, 'base64');
  throw invalidParams('the payload must be base64', { action: 'Send the payload as base64.' });
}

function parseStoredPayload(value: unknown): StoredPayload {
  const { digest, manager: tesseraName } = (value ?? {}) as Partial<StoredPayload>;
  if (typeof digest === 'string' && /^0x[0-9a-f]{128}$/.test(digest) && typeof tesseraName === 'string') {
    return { digest, manager: tesseraName };
  }
  throw invalidParams('the digest must be 64 bytes of 0x-prefixed hex', { action: 'Send {digest, manager}.' });
}
