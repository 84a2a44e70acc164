/** The REST client. It repeats a request only if the gateway refused its token or session, and so did not execute it. */
import { PAGE_WRITES, type PageWrite } from '@quorum-operator/common/contracts/page-writes.ts';
import { CancelledError, GatewayError, NoResponseError, OutcomeUnknownError, problemOf } from './errors.ts';
import type { InputOf, Method, PathOf, ResultOf } from './types.ts';

const TIMEOUT_MS = 90_000;

/** A token or session secret, which exists only in memory. */
export class Secret {
  value: string | undefined;
  readonly #obtain: () => Promise<string>;
  #obtaining: Promise<string> | undefined;

  constructor(obtain: () => Promise<string>, value?: string) {
    this.#obtain = obtain;
    this.value = value;
  }

  /** Concurrent callers share one renewal. */
  async get(): Promise<string> {
    if (this.value !== undefined) return this.value;
    this.#obtaining ??= this.#obtain().finally(() => {
      this.#obtaining = undefined;
    });
    this.value = await this.#obtaining;
    return this.value;
  }

  discard(refused: string | undefined): void {
    if (this.value === refused) this.value = undefined;
  }
}

interface Options {
  /** Sends the session, and asks for the password if there is none. */
  readonly signs?: boolean;
  readonly idempotencyKey?: string;
  /** Reports a refused token or session instead of renewing it. */
  readonly once?: boolean;
}

interface Hooks {
  isSignedOut?(): boolean;
  /** Called when a write is sent. Its result is called when the response has arrived or is lost. */
  onWrite?(): () => void;
}

type Input = Options & { params?: Record<string, string>; query?: object; body?: unknown };

function noResponse(): never {
  throw new NoResponseError();
}

const isWrite = (method: Method, { body }: Input): boolean =>
  method !== 'get' && (body as { dryRun?: boolean } | undefined)?.dryRun !== true;

export class Api {
  readonly #onWrite: (() => () => void) | undefined;
  readonly #token: Secret | undefined;
  readonly #session: Secret | undefined;
  readonly #isSignedOut: (() => boolean) | undefined;

  /** Behind the proxy, there is neither a token nor a session. */
  constructor(token?: Secret, session?: Secret, { isSignedOut, onWrite }: Hooks = {}) {
    this.#onWrite = onWrite;
    this.#isSignedOut = isSignedOut;
    this.#token = token;
    this.#session = session;
  }

  async call<M extends Method, P extends PathOf<M>>(
    method: M,
    path: P,
    input?: InputOf<M, P> & Options,
  ): Promise<ResultOf<M, P>> {
    const given = (input ?? {}) as Input;
    try {
      const response = await this.#send(method, path, given);
      return response.status === 204 ? (undefined as never) : await response.json().catch(noResponse);
    } catch (error) {
      const effect = isWrite(method, given) && PAGE_WRITES[`${method} ${path}` as PageWrite];
      throw effect && error instanceof NoResponseError ? new OutcomeUnknownError(effect) : error;
    }
  }

  async csv<P extends PathOf<'get'>>(path: P, input: InputOf<'get', P>): Promise<Blob> {
    const blob = await (await this.#send('get', path, input as Input)).blob().catch(noResponse);
    return blob.type.startsWith('text/csv') ? blob : noResponse();
  }

  /** Opens a session if one is needed. Throws CancelledError. */
  async unlock(): Promise<void> {
    await this.#session?.get();
  }

  async #send(method: Method, path: string, input: Input, renewed: readonly string[] = []): Promise<Response> {
    const session = input.signs ? await this.#session?.get() : undefined;
    const token = await this.#token?.get();
    // A tab that the browser had suspended may not have heard of the sign-out.
    if (this.#isSignedOut?.()) throw new CancelledError();
    const onAnswered = isWrite(method, input) ? this.#onWrite?.() : undefined;
    const credentials = { authorization: token && `Bearer ${token}`, 'quorum-session': session };
    try {
      return await exchange(method, path, input, credentials).finally(onAnswered);
    } catch (error) {
      const reason = problemOf(error)?.reason ?? '';
      if (input.once || renewed.includes(reason)) throw error;
      if (reason === 'invalid_token' && this.#token) this.#token.discard(token);
      else if (reason === 'session_invalid' && this.#session) this.#session.discard(session);
      // Some requests need a session only while the administrator quorum is on.
      else if (reason !== 'session_required' || !this.#session) throw error;
      const signs = input.signs || reason === 'session_required';
      return this.#send(method, path, { ...input, signs }, [...renewed, reason]);
    }
  }
}

const present = (fields: object = {}): [string, string][] =>
  Object.entries(fields).filter(([, value]) => value !== undefined);

async function exchange(method: Method, path: string, input: Input, credentials: object): Promise<Response> {
  const { params = {}, query, body, idempotencyKey } = input;
  const filled = path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(params[name]!));
  const search = new URLSearchParams(present(query)).toString();
  const response = await fetch(`..${filled}${search && `?${search}`}`, {
    method,
    headers: present({ ...credentials, 'content-type': body && 'application/json', 'idempotency-key': idempotencyKey }),
    body: JSON.stringify(body),
    credentials: 'omit',
    redirect: 'error',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(noResponse);
  if (response.ok) return response;
  const problem = await response.json().catch(noResponse);
  if (String(problem?.type).startsWith('urn:quorum-operator:problem:')) throw new GatewayError(problem);
  return noResponse();
}
