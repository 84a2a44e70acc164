/**
 * Forwards JSON-RPC calls and REST requests with the session. A request is resent only if the gateway refused it before
 * executing it.
 */
import { type Gateway, type Reply, refusalOf } from './gateway.ts';
import { type Call, errorIn, failure, join, type Message, ProxyError, responseTo, splitJson } from './json-rpc.ts';
import { refusesSession, type Session } from './session.ts';

export interface Upstream {
  readonly gateway: Gateway;
  readonly session: Session;
  /** Whether to refuse every write, including those that need no session. */
  readonly readOnly: boolean;
}

export interface Responses {
  /** One response per call, in order. */
  readonly texts: string[];
  /** The Retry-After header, if the gateway's rate limit refused the whole message. */
  readonly retryAfter?: string | undefined;
}

const signs = ({ method }: Call): boolean => /^(eth_sendTransaction$|eth_sign|personal_sign$)/.test(method);
const writes = (call: Call): boolean => signs(call) || /^(eth_send|door_storePayload$)/.test(call.method);

const readOnlyError = (): ProxyError =>
  new ProxyError('the proxy is read-only. To send or sign, restart it without --read-only.', {
    code: -32001,
    status: 403,
  });

/** Never rejects: a failure becomes the error of each call. */
export async function forwardCalls(upstream: Upstream, message: Message, idempotencyKey?: string): Promise<Responses> {
  const { gateway, session, readOnly } = upstream;
  const { batch, calls } = message;
  if (readOnly && calls.some(writes)) return { texts: calls.map((call) => failure(call, readOnlyError())) };
  let secret: string | undefined;
  let responses: Responses;
  try {
    secret = calls.some(signs) ? await session.secret() : undefined;
    responses = await exchange(gateway, message, secret, idempotencyKey);
  } catch (error) {
    return { texts: calls.map((call) => failure(call, error)) };
  }
  const refused = [...calls.keys()].filter((index) => refusesSession(errorIn(responses.texts[index]!)));
  if (refused.length === 0) return responses;

  const again = refused.map((index) => calls[index]!);
  const repeat = async (): Promise<string[]> => {
    const renewed = await session.replace(secret);
    // The gateway binds the key to each call's position in the batch.
    if (idempotencyKey !== undefined && again.length < calls.length) {
      throw new Error(
        'the session was no longer valid, and the proxy has opened a new one. Send the batch again with the same key.',
      );
    }
    return (await exchange(gateway, { batch, calls: again }, renewed, idempotencyKey)).texts;
  };
  const texts = await repeat().catch((error) => again.map((call) => failure(call, error)));
  for (const [at, index] of refused.entries()) responses.texts[index] = texts[at]!;
  return { texts: responses.texts };
}

async function exchange(
  gateway: Gateway,
  { batch, calls }: Message,
  secret?: string,
  key?: string,
): Promise<Responses> {
  const body = join(
    batch,
    calls.map(({ text }) => text),
  );
  const reply = await gateway.sendRpc(body, { 'quorum-session': secret, 'idempotency-key': key });
  const retryAfter = reply.status === 429 ? (reply.headers['retry-after'] ?? '1') : undefined;
  const hasResponses = reply.status === 200 && reply.text.startsWith(batch ? '[' : '{');
  const parts = batch ? splitJson(reply.text) : [reply.text];
  // A refusal of the whole message has the id null, which clients cannot match to their calls.
  const whole = hasResponses && parts.length === calls.length ? undefined : (errorIn(reply.text) ?? refusalOf(reply));
  const texts = calls.map((call, index) => {
    const error = whole ?? errorIn(parts[index]!);
    if (error === undefined) return parts[index]!;
    if (error instanceof Error) return failure(call, error);
    return responseTo(call, { error });
  });
  return { texts, retryAfter };
}

export interface RestRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly body: Buffer;
  readonly idempotencyKey: string | undefined;
}

/** @throws ProxyError */
export async function forwardRest({ gateway, session, readOnly }: Upstream, request: RestRequest): Promise<Reply> {
  const { method, path, body, idempotencyKey } = request;
  if (readOnly && method !== 'GET') throw readOnlyError();
  const send = (secret: string | undefined): Promise<Reply> =>
    gateway.send(method, path, body, { 'quorum-session': secret, 'idempotency-key': idempotencyKey });
  const secret = await session.secret();
  const reply = await send(secret);
  // Under /v1/sessions, the same error means that the session to delete does not exist.
  const ended = reply.status === 401 && !path.startsWith('/v1/sessions') && refusesSession(refusalOf(reply));
  return ended ? send(await session.replace(secret)) : reply;
}
