/** Client for the Q2T API of the node's Tessera, the only place that private payloads are sent to. */
import { timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { TesseraConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { buildConnector, type Dispatcher, Pool } from 'undici';
import {
  invalidParams,
  payloadsUnavailable,
  payloadUnreadable,
  privacyUnavailable,
  RpcError,
} from '../../base/errors.ts';
import { MAX_RESPONSE_BYTES, ownMeter, ResponseBudget } from '../../base/response-budget.ts';
import { readDefaultSender } from './default-sender.ts';

const TIMEOUT_MS = 10_000;
const DIGEST_BYTES = 64;
const BROKEN_CONNECTION: ReadonlySet<unknown> = new Set(['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE']);
/** Time for the pool's other connections to a stopped pod to close. */
const RETRY_MS = 200;

/** Without a version, Tessera's response omits `senderKey` and `managedParties` (TransactionResource3). */
const VERSIONED_JSON = 'application/vnd.tessera-2.1+json';

/** Tessera's message for a stored payload whose key it lacks. It comes with status 500, or with 404 from the Q2T relay. */
export const KEY_MISSING = /^No suitable recipient keys found/;

export interface StoredPayload {
  /** The payload's hash on the chain: 64 bytes, hex with 0x. */
  digest: string;
  /** Name of the TesseraNode that stores the payload. */
  manager: string;
}

/** The parties of a payload, as far as one Tessera knows them. Keys are base64. */
export interface PayloadParties {
  /** Whether this Tessera sent the payload. Only then does `others` name every party; otherwise it is the sender. */
  sent: boolean;
  own: string[];
  others: string[];
}

/** Served by the node's own Tessera, or through another of the organization's gateways. */
export interface PayloadStore {
  /** The organization's host, if it is a tenant. */
  readonly host?: string | undefined;
  available(): boolean;
  /**
   * @param from the sender's public key in base64. Default: the TesseraNode's current key.
   * @throws RpcError, which never contains payload data
   */
  store(payload: Uint8Array, from: string | undefined): Promise<StoredPayload>;
  /** Whether Tessera stores exactly this payload under the digest. Throws RpcError if Tessera does not respond. */
  holds(stored: StoredPayload, payload: Uint8Array): Promise<boolean>;
}

interface TesseraResponse {
  status: number;
  text: string;
}

export class TesseraClient implements PayloadStore {
  readonly name: string;
  readonly #pool: Pool;
  /** For users' reads, which must not delay sends. */
  readonly #readPool: Pool;
  readonly #path: string;
  readonly #sendersFile: string | undefined;

  constructor({ name, url, tls }: TesseraConfig, sendersFile?: string) {
    this.name = name;
    this.#sendersFile = sendersFile;
    const { origin, pathname } = new URL(url);
    this.#path = pathname.replace(/\/$/, '');
    const connect: buildConnector.connector = (options, callback) => {
      try {
        // Read for each connection, so that a renewed certificate is used without a restart.
        const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((file) => readFileSync(file, 'utf8'));
        buildConnector({ ca: ca!, cert: cert!, key: key!, timeout: 2_000 })(options, callback);
      } catch (error) {
        callback(error as Error, null);
      }
    };
    const options: Pool.Options = {
      connect,
      connections: 16,
      headersTimeout: TIMEOUT_MS,
      bodyTimeout: TIMEOUT_MS,
      keepAliveTimeout: 30_000,
    };
    this.#pool = new Pool(origin, options);
    this.#readPool = new Pool(origin, options);
  }

  available(): boolean {
    return true;
  }

  async store(payload: Uint8Array, from: string | undefined): Promise<StoredPayload> {
    const sender = from ?? (this.#sendersFile && (await readDefaultSender(this.#sendersFile, this.name)));
    const body = { payload: Buffer.from(payload).toString('base64'), from: sender };
    const { status, text } = await this.#request('POST', '/storeraw', body);
    if (status === 404 && from !== undefined) {
      throw invalidParams('privateFrom: Tessera does not have this key', {
        field: 'privateFrom',
        action: 'Use a public key of your own Tessera, or omit privateFrom.',
      });
    }
    if (status !== 200 && status !== 201) throw privacyUnavailable(new Error(`/storeraw returned HTTP ${status}`));
    const digest = Buffer.from(keyOf(text), 'base64');
    if (digest.length !== DIGEST_BYTES)
      throw privacyUnavailable(new Error(`unexpected digest length of ${digest.length} bytes`));
    return { digest: `0x${digest.toString('hex')}`, manager: this.name };
  }

  async holds({ digest }: StoredPayload, payload: Uint8Array): Promise<boolean> {
    const { status, text } = await this.#transaction(digest, true);
    if (status === 404) return false;
    if (status !== 200) throw privacyUnavailable(new Error(`/transaction returned HTTP ${status}`));
    const kept = Buffer.from((JSON.parse(text) as { payload: string }).payload, 'base64');
    return kept.length === payload.length && timingSafeEqual(kept, payload);
  }

  /**
   * Whether Tessera has a payload with this digest, either stored by /storeraw or distributed to its recipients.
   * @throws RpcError if Tessera does not respond
   */
  async knows(digest: string): Promise<{ stored: boolean; distributed: boolean }> {
    const [stored, distributed] = await Promise.all([
      this.#transaction(digest, true),
      this.#transaction(digest, false),
    ]);
    if (KEY_MISSING.test(distributed.text)) throw payloadUnreadable(this.name);
    for (const { status } of [stored, distributed]) {
      if (status !== 200 && status !== 404) throw privacyUnavailable(new Error(`/transaction returned HTTP ${status}`));
    }
    return { stored: stored.status === 200, distributed: distributed.status === 200 };
  }

  /**
   * Tessera removes the other recipients from each copy that it delivers (`EncodedPayload.Builder.forRecipient`).
   * @returns null if this Tessera is not a party, or no longer has the key
   * @throws RpcError if Tessera does not respond
   */
  async parties(digest: string): Promise<PayloadParties | null> {
    const { status, text } = await this.#request('GET', transactionPath(digest, false), undefined, VERSIONED_JSON);
    if (status === 404 || KEY_MISSING.test(text)) return null;
    if (status !== 200) throw privacyUnavailable(new Error(`/transaction returned HTTP ${status}`));
    const { senderKey, managedParties: own } = JSON.parse(text) as { senderKey: string; managedParties: string[] };
    if (!own.includes(senderKey)) return { sent: false, own, others: [senderKey] };
    const listed = await this.#request('GET', `${payloadPath(digest)}/participants`, undefined, 'text/plain');
    if (listed.status !== 200) throw privacyUnavailable(new Error(`/participants returned HTTP ${listed.status}`));
    return { sent: true, own, others: listed.text.split(',').filter((key) => key !== '' && !own.includes(key)) };
  }

  /**
   * Reads a distributed payload, charged to the current request.
   * @returns 0x and hex; `0x` if this Tessera is not a party
   * @throws RpcError `payload_unreadable`, `privacy_unavailable`, or that of the request's budget
   */
  payload(digest: string): Promise<string> {
    return this.#read(this.#readPool, digest, false, async ({ statusCode, body }) => {
      if (statusCode !== 200) {
        if (this.#failure(statusCode, await body.text()) === 'abandoned') throw payloadUnreadable(this.name);
        return '0x';
      }
      const { payload } = JSON.parse(await metered(body)) as { payload: string };
      return `0x${Buffer.from(payload, 'base64').toString('hex')}`;
    });
  }

  /**
   * Sends the request that geth would send for a digest.
   * @throws RpcError `payload_unreadable` or `privacy_unavailable` if the response would make geth exit
   */
  lookUp(digest: string, isRaw = false): Promise<'found' | 'absent' | 'abandoned'> {
    return this.#read(isRaw ? this.#pool : this.#readPool, digest, isRaw, async ({ statusCode, body }) => {
      if (statusCode !== 200) return this.#failure(statusCode, await body.text());
      await body.dump();
      return 'found';
    });
  }

  #failure(status: number, text: string): 'absent' | 'abandoned' {
    if (status === 404) return KEY_MISSING.test(text) ? 'abandoned' : 'absent';
    throw KEY_MISSING.test(text) ? payloadUnreadable(this.name) : new Error(`/transaction returned HTTP ${status}`);
  }

  async #read<Result>(
    pool: Pool,
    digest: string,
    isRaw: boolean,
    consume: (response: Dispatcher.ResponseData) => Promise<Result>,
  ): Promise<Result> {
    try {
      const path = this.#path + transactionPath(digest, isRaw);
      return await consume(await send(pool, { method: 'GET', path, headers: { accept: 'application/json' } }));
    } catch (error) {
      throw error instanceof RpcError ? error : payloadsUnavailable(error);
    }
  }

  #transaction(digest: string, isRaw: boolean): Promise<TesseraResponse> {
    return this.#request('GET', transactionPath(digest, isRaw));
  }

  async #request(
    method: 'GET' | 'POST',
    path: string,
    body?: object,
    accept = 'application/json',
  ): Promise<TesseraResponse> {
    try {
      const response = await send(this.#pool, {
        method,
        path: this.#path + path,
        headers: { accept, ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      });
      return { status: response.statusCode, text: await response.body.text() };
    } catch (error) {
      throw error instanceof RpcError ? error : privacyUnavailable(error);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#pool.destroy(), this.#readPool.destroy()]);
  }
}

/**
 * Repeats a request once if its connection breaks. Pooled connections stay with a terminating pod until it exits, while
 * new ones reach another pod. A repeated /storeraw leaves at most an unused payload, which is never distributed.
 */
async function send(pool: Pool, request: Dispatcher.RequestOptions): Promise<Dispatcher.ResponseData> {
  try {
    return await pool.request(request);
  } catch (error) {
    if (!BROKEN_CONNECTION.has((error as NodeJS.ErrnoException).code)) throw error;
    await sleep(RETRY_MS);
    return pool.request(request);
  }
}

function payloadPath(digest: string): string {
  return `/transaction/${encodeURIComponent(Buffer.from(digest.slice(2), 'hex').toString('base64'))}`;
}

function transactionPath(digest: string, isRaw: boolean): string {
  return `${payloadPath(digest)}?isRaw=${isRaw}`;
}

async function metered(body: Dispatcher.ResponseData['body']): Promise<string> {
  const reading = (ResponseBudget.current() ?? ownMeter(MAX_RESPONSE_BYTES))((error) => body.destroy(error));
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      // The client's response holds the payload in hex, which is 1.5 times the size of base64.
      const refusal = reading.add(Math.ceil(chunk.length * 1.5));
      if (refusal !== undefined) throw refusal;
      chunks.push(chunk);
    }
  } catch (error) {
    reading.end(false);
    throw error;
  }
  reading.end(true);
  return Buffer.concat(chunks).toString();
}

function keyOf(text: string): string {
  const key = (parseJson(text) as { key?: unknown } | undefined)?.key;
  if (typeof key === 'string') return key;
  throw privacyUnavailable(new Error('/storeraw returned an invalid response'));
}
