/**
 * A backend that sends a transaction at intervals, unattended. It needs Node.js 24 and no packages. See docs/unattended.md.
 *
 * Every file is read when it is needed, because the kubelet replaces the token, the password and the CA while the pod runs.
 */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { GATEWAY_URL, RECEIVER, CREDENTIALS = '/run/quorum', INTERVAL_SECONDS = '60' } = process.env;
if (!GATEWAY_URL || !RECEIVER) throw new Error('Set GATEWAY_URL and RECEIVER.');

/** Details of a refused request: the body of a REST error, or `error.data` of a JSON-RPC error. */
interface Refusal {
  reason?: string;
  action?: string;
  retryable?: boolean;
  retryAfterSeconds?: number;
}

/** Errors that a new session or a file refreshed by the kubelet resolves. */
const STALE_CREDENTIALS = ['session_invalid', 'invalid_token', 'wrong_password'];

const log = (line: object): void => console.log(JSON.stringify(line));
/** Drops a byte order mark and final line breaks, as `kubectl quorum signer` does with a password file. */
const read = (name: string): string => readFileSync(join(CREDENTIALS, name), 'utf8').replace(/^\uFEFF|[\r\n]+$/g, '');

/** @throws Error whose `cause` is the Refusal, if the gateway responded */
async function post<Answer>(path: string, body: object, headers: object = {}): Promise<Answer> {
  const options = {
    method: 'POST',
    ca: read('ca.crt'),
    headers: { 'content-type': 'application/json', authorization: `Bearer ${read('token')}`, ...headers },
    signal: AbortSignal.timeout(60_000),
  };
  const answer = await new Promise<Refusal & { title?: string; error?: { message: string; data?: Refusal } }>(
    (resolve, reject) => {
      request(new URL(path, GATEWAY_URL), options, (response) => resolve(json(response) as Promise<object>))
        .on('error', reject)
        .end(JSON.stringify(body));
    },
  );
  if (answer.error) throw new Error(answer.error.message, { cause: answer.error.data });
  if (answer.reason) throw new Error(answer.title, { cause: answer });
  return answer as Answer;
}

/** Secret of the open session. It is kept only in memory. */
let session: string | undefined;

async function openSession(): Promise<string> {
  const { secret, expiresAt } = await post<Record<'secret' | 'expiresAt', string>>('/v1/sessions', {
    password: read('password'),
    seconds: 3_600,
  });
  log({ event: 'session', expiresAt });
  return secret;
}

async function rpc<Result>(method: string, params: unknown[], headers: object = {}): Promise<Result> {
  return (await post<{ result: Result }>('/', { jsonrpc: '2.0', id: 1, method, params }, headers)).result;
}

/**
 * Sends one transaction, retrying as often as needed. Store the idempotency key with its payment: the gateway sends
 * only one transaction per key, even after this pod restarts.
 * @returns the transaction's hash
 * @throws Error for a permanent refusal, for example by a policy
 */
async function send(transaction: object, key: string): Promise<string> {
  for (let attempt = 0; ; attempt++) {
    try {
      const [from] = await rpc<string[]>('eth_accounts', []);
      session ??= await openSession();
      const headers = { 'quorum-session': session, 'idempotency-key': key };
      return await rpc<string>('eth_sendTransaction', [{ from, ...transaction }], headers);
    } catch (error) {
      const { message, cause } = error as Error;
      const { reason, action, retryable, retryAfterSeconds = 0 } = (cause ?? {}) as Refusal;
      if (reason === 'session_invalid') session = undefined;
      if (reason !== undefined && !retryable && !STALE_CREDENTIALS.includes(reason)) throw error;
      log({ event: 'retry', reason, message, action });
      await sleep(Math.max(retryAfterSeconds * 1000, Math.min(100 * 2 ** attempt, 30_000)));
    }
  }
}

// Process 1 of a container ignores signals that it does not handle.
process.on('SIGTERM', () => process.exit(0));

for (;;) {
  try {
    log({ event: 'sent', hash: await send({ to: RECEIVER, value: '0x0' }, randomUUID()) });
  } catch (error) {
    const { message, cause } = error as Error;
    log({ event: 'refused', reason: (cause as Refusal).reason, message });
  }
  await sleep(Number(INTERVAL_SECONDS) * 1000);
}
