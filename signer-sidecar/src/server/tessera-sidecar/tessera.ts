import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { SendRequest } from './http-client.ts';

const TIMEOUT_MS = 2_000;
/** Long, because giving up does not free the database connection of a hanging write, and the next attempt takes another. */
const STORE_TIMEOUT_MS = 600_000;

/** Client for the local Tessera's third-party server. */
export class Tessera {
  readonly #send: SendRequest;
  readonly #sender: string | undefined;

  /** @param sender public key for test writes, base64 */
  constructor(send: SendRequest, sender?: string) {
    this.#send = send;
    this.#sender = sender;
  }

  async up(): Promise<boolean> {
    try {
      await this.#get('/upcheck');
      return true;
    } catch {
      return false;
    }
  }

  async metrics(): Promise<string | undefined> {
    return this.#get('/metrics').catch(() => undefined);
  }

  async facts(): Promise<{ version?: string; publicKeys?: string[] }> {
    const [version, keys] = await Promise.all([
      this.#get('/version').catch(() => undefined),
      this.#get('/keys').catch(() => undefined),
    ]);
    return {
      ...(version === undefined ? {} : { version: version.trim().replaceAll('"', '') }),
      ...(keys === undefined ? {} : { publicKeys: parseKeys(keys) }),
    };
  }

  /**
   * Stores a test payload that is never distributed. There is no other way to check that the database is writable.
   * @returns the reason after a server error or no response; otherwise undefined
   */
  async testWrite(): Promise<string | undefined> {
    const stored = await this.storeRaw('looked at by its companion');
    return 'refusal' in stored ? stored.refusal : undefined;
  }

  /** Stores a payload that is never distributed. Returns its hash in base64, or the reason after a server error or no response. */
  async storeRaw(content: string): Promise<{ hash: string } | { refusal: string | undefined }> {
    const body = JSON.stringify({ payload: Buffer.from(content).toString('base64'), from: this.#sender });
    try {
      const { status, text } = await this.#send('/storeraw', { body, timeoutMs: STORE_TIMEOUT_MS });
      const hash = status === 200 ? (parseJson(text) as { key?: unknown } | undefined)?.key : undefined;
      if (typeof hash === 'string') return { hash };
      return { refusal: status >= 500 ? `Tessera returned HTTP ${status}: ${text.slice(0, 300)}` : undefined };
    } catch (error) {
      return { refusal: `a test write got no response: ${messageOf(error)}` };
    }
  }

  async #get(path: string): Promise<string> {
    const { status, text } = await this.#send(path, { timeoutMs: TIMEOUT_MS });
    if (status !== 200) throw new Error(`${path} returned HTTP ${status}`);
    return text;
  }
}

function parseKeys(text: string): string[] {
  try {
    const { keys } = JSON.parse(text) as { keys?: { key?: unknown }[] };
    return (keys ?? []).map((entry) => entry.key).filter((key): key is string => typeof key === 'string');
  } catch {
    return [];
  }
}
