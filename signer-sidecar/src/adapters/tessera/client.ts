/** The node's transaction manager (Tessera, Q2T): payloads of private transactions go to it, and to nobody else. */
import { timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { TesseraConfig } from '@quorum-operator/common/contracts/door-config.ts';
import { buildConnector, Pool } from 'undici';
import { invalidParams, privacyUnavailable, RpcError } from '../../base/errors.ts';

const TIMEOUT_MS = 10_000;
const DIGEST_BYTES = 64;

/** A payload that a transaction manager keeps. */
export interface StoredPayload {
  /** What stands for it on the chain: 64 bytes, 0x and hex. */
  digest: string;
  /** Name of the transaction manager that has it. */
  manager: string;
}

/** What the signer needs of a transaction manager, the node's own or one behind another door of the organization. */
export interface PayloadKeeper {
  /** There is a transaction manager to ask. */
  available(): boolean;
  /**
   * @param from public key of the sender, base64; absent: the manager's first
   * @throws RpcError; nothing of the payload is in it
   */
  store(payload: Uint8Array, from: string | undefined): Promise<StoredPayload>;
  /** Whether the manager keeps exactly this payload under the digest. @throws RpcError when it does not answer */
  holds(stored: StoredPayload, payload: Uint8Array): Promise<boolean>;
}

interface Answer {
  status: number;
  text: string;
}

export class TesseraClient implements PayloadKeeper {
  readonly name: string;
  readonly #pool: Pool;
  readonly #path: string;

  constructor({ name, url, tls }: TesseraConfig) {
    this.name = name;
    const { origin, pathname } = new URL(url);
    this.#path = pathname.replace(/\/$/, '');
    const connect: buildConnector.connector = (options, callback) => {
      try {
        // read at each connection, so that a renewed certificate is used without a restart
        const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((file) => readFileSync(file, 'utf8'));
        buildConnector({ ca: ca!, cert: cert!, key: key!, timeout: 2_000 })(options, callback);
      } catch (error) {
        callback(error as Error, null);
      }
    };
    this.#pool = new Pool(origin, {
      connect,
      connections: 16,
      headersTimeout: TIMEOUT_MS,
      bodyTimeout: TIMEOUT_MS,
      keepAliveTimeout: 30_000,
    });
  }

  available(): boolean {
    return true;
  }

  async store(payload: Uint8Array, from: string | undefined): Promise<StoredPayload> {
    const body = { payload: Buffer.from(payload).toString('base64'), ...(from === undefined ? {} : { from }) };
    const { status, text } = await this.#ask('POST', '/storeraw', body);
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
   * Whether the manager knows a payload by this digest: stored by /storeraw, or given out to its recipients.
   * @throws RpcError when it does not answer
   */
  async knows(digest: string): Promise<{ stored: boolean; distributed: boolean }> {
    const [stored, distributed] = await Promise.all([
      this.#transaction(digest, true),
      this.#transaction(digest, false),
    ]);
    for (const { status } of [stored, distributed]) {
      if (status !== 200 && status !== 404) throw privacyUnavailable(new Error(`/transaction returned HTTP ${status}`));
    }
    return { stored: stored.status === 200, distributed: distributed.status === 200 };
  }

  #transaction(digest: string, isRaw: boolean): Promise<Answer> {
    const key = Buffer.from(digest.slice(2), 'hex').toString('base64');
    return this.#ask('GET', `/transaction/${encodeURIComponent(key)}?isRaw=${isRaw}`);
  }

  async #ask(method: 'GET' | 'POST', path: string, body?: object): Promise<Answer> {
    try {
      const response = await this.#pool.request({
        method,
        path: this.#path + path,
        headers: { accept: 'application/json', ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      });
      return { status: response.statusCode, text: await response.body.text() };
    } catch (error) {
      throw error instanceof RpcError ? error : privacyUnavailable(error);
    }
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }
}

function keyOf(text: string): string {
  try {
    const { key } = JSON.parse(text) as { key?: unknown };
    if (typeof key === 'string') return key;
  } catch {
    // falls through
  }
  throw privacyUnavailable(new Error('/storeraw returned an invalid response'));
}
