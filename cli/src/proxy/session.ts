import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { reasonOf } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { type Log, renewalTime } from '../login/token.ts';
import { type Gateway, refusalOf } from './gateway.ts';
import { ProxyError, type RpcErrorObject } from './json-rpc.ts';

export type Credential =
  /** `spellings` are tried in order, until the gateway accepts one. */
  | { readonly kind: 'password'; readonly spellings: readonly string[] }
  /** A session that the user manages outside the proxy. */
  | { readonly kind: 'session'; read(): Promise<string> }
  | { readonly kind: 'none' };

interface Opened {
  readonly secret: string;
  /** Unix milliseconds on the local clock. */
  readonly expiresAt: number;
  readonly renewAt: number;
}

const denied = (message: string, reason: string) => new ProxyError(message, { code: -32001, reason, status: 401 });

/** Whether the gateway refused a missing or invalid session. It does so before executing anything. */
export function refusesSession(error: RpcErrorObject | undefined): boolean {
  return error?.code === -32001 && ['session_required', 'session_invalid'].includes(reasonOf(error) ?? '');
}

export class Session {
  readonly #gateway: Gateway;
  readonly #credential: Credential;
  readonly #log: Log;
  #spellings: readonly string[];
  /** Newest first. A replaced session stays open until it expires, because requests in flight may still use it. */
  #opened: Opened[] = [];
  #opening: Promise<string> | undefined;

  constructor(gateway: Gateway, credential: Credential, log: Log) {
    this.#gateway = gateway;
    this.#credential = credential;
    this.#log = log;
    this.#spellings = credential.kind === 'password' ? credential.spellings : [];
  }

  get canSign(): boolean {
    return this.#credential.kind !== 'none';
  }

  /** Returns the session secret, renewed if due. If renewal fails, the gateway decides on the old secret. */
  async secret(): Promise<string | undefined> {
    if (this.#credential.kind === 'session') return this.#credential.read();
    const [current] = this.#opened;
    if (current === undefined || Date.now() < current.renewAt) return current?.secret;
    return this.replace(current.secret).catch(() => current.secret);
  }

  /** Returns a secret other than `ended`, or throws ProxyError. Concurrent callers share one new session. */
  async replace(ended: string | undefined): Promise<string> {
    const credential = this.#credential;
    if (credential.kind === 'none') {
      const advice = 'Restart kubectl quorum proxy and enter your password, or give --password-file.';
      throw denied(`the proxy is read-only: it has no password to sign with. ${advice}`, 'session_required');
    }
    const secret = credential.kind === 'session' ? await credential.read() : this.#opened[0]?.secret;
    if (secret !== undefined && secret !== ended) return secret;
    if (credential.kind === 'session') {
      const advice = 'Write a new one to the file with kubectl quorum signer session --secret-file.';
      throw denied(`the session in the proxy's --session-file has ended. ${advice}`, 'session_invalid');
    }
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  /** A refused password is never sent again, so that the proxy cannot lock its user out. */
  async #open(): Promise<string> {
    for (const password of this.#spellings) {
      const reply = await this.#gateway.send('POST', '/v1/sessions', JSON.stringify({ password }));
      if (reply.status === 201) {
        const { secret, expiresAt: until } = JSON.parse(reply.text) as { secret: string; expiresAt: string };
        const now = Date.now();
        const expiresAt = now + Date.parse(until) - (Date.parse(reply.headers.date ?? '') || now);
        const earlier = this.#opened.filter((session) => session.expiresAt > now);
        this.#opened = [{ secret, expiresAt, renewAt: renewalTime(expiresAt, now) }, ...earlier];
        return secret;
      }
      const { message, code, reason, status } = refusalOf(reply);
      if (reason !== 'wrong_password')
        throw new ProxyError(`cannot open a session: ${message}`, { code, reason, status });
      this.#spellings = this.#spellings.slice(1);
    }
    throw denied(
      'the password is wrong or was changed, or this user is not enrolled or is disabled. Start the proxy again with the ' +
        'current password. A new user needs an invitation: see kubectl quorum signer --help.',
      'wrong_password',
    );
  }

  /** Closes the sessions that the proxy opened. Never rejects. */
  async close(): Promise<void> {
    await this.#opening?.catch(() => undefined);
    const closing = this.#opened.splice(0).map(async ({ secret, expiresAt }) => {
      if (expiresAt <= Date.now()) return;
      try {
        const reply = await this.#gateway.send('DELETE', '/v1/sessions/current', undefined, {
          'quorum-session': secret,
        });
        if (reply.status >= 300 && !refusesSession(refusalOf(reply))) throw refusalOf(reply);
      } catch (error) {
        this.#log(`The session stays open until ${new Date(expiresAt).toISOString()}: ${messageOf(error)}`);
      }
    });
    await Promise.all(closing);
  }
}
