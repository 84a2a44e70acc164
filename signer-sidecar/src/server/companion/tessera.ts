import type { Ask } from './ask.ts';

const TIMEOUT_MS = 2_000;
/** Long, because giving up does not free the database connection of a hanging write, and the next attempt takes another. */
const STORE_TIMEOUT_MS = 600_000;

/** The third-party server of the transaction manager beside us. */
export class Tessera {
  readonly #ask: Ask;
  readonly #sender: string | undefined;

  /** @param sender public key for test writes, base64 */
  constructor(ask: Ask, sender?: string) {
    this.#ask = ask;
    this.#sender = sender;
  }

  /** Whether `GET /upcheck` is answered with 200 within two seconds. */
  async up(): Promise<boolean> {
    try {
      await this.#get('/upcheck');
      return true;
    } catch {
      return false;
    }
  }

  /** Its metrics as it writes them, or undefined when it does not answer. */
  async metrics(): Promise<string | undefined> {
    return this.#get('/metrics').catch(() => undefined);
  }

  /** Version and public keys, as far as it answers. */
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
   * Has it keep a payload that is never sent to anybody: the only way to see that its database takes something new.
   * @returns the reason after a server error or no answer; otherwise undefined
   */
  async refusalToStore(): Promise<string | undefined> {
    const body = JSON.stringify({
      payload: Buffer.from('looked at by its companion').toString('base64'),
      from: this.#sender,
    });
    try {
      const { status, text } = await this.#ask('/storeraw', { body, timeoutMs: STORE_TIMEOUT_MS });
      return status >= 500 ? `Tessera returned HTTP ${status}: ${text.slice(0, 300)}` : undefined;
    } catch (error) {
      return `a test write got no response: ${(error as Error).message}`;
    }
  }

  async #get(path: string): Promise<string> {
    const { status, text } = await this.#ask(path, { timeoutMs: TIMEOUT_MS });
    if (status !== 200) throw new Error(`${path} returned HTTP ${status}`);
    return text;
  }
}

/** `{"keys":[{"key":"…"}]}` */
function parseKeys(text: string): string[] {
  try {
    const { keys } = JSON.parse(text) as { keys?: { key?: unknown }[] };
    return (keys ?? []).map((entry) => entry.key).filter((key): key is string => typeof key === 'string');
  } catch {
    return [];
  }
}
