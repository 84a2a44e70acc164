/** Sends events by the Standard Webhooks specification. No message quotes a secret, or more of the URL than its host. */
import { readFile } from 'node:fs/promises';
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { Webhook } from 'standardwebhooks';
import { parseRetryAfter, sendRequest } from '../base/http.ts';
import { systemCas } from '../base/system-cas.ts';
import { version } from '../base/version.ts';

/** The specification recommends 15 to 30 s. A pod has 30 s to terminate by default. */
export const TIMEOUT_MS: number = 20_000;

export type Delivery =
  | { readonly kind: 'delivered' | 'gone' }
  /** The receiver gets nothing for this event. */
  | { readonly kind: 'skipped' }
  /** Nothing was sent, because it would exceed the receiver's rate limit. */
  | { readonly kind: 'early'; readonly waitMs: number }
  | { readonly kind: 'failed'; readonly problem: string; readonly retryAfterMs?: number };

/** Makes one attempt. Never rejects. */
export type Deliver = (event: SignerEvent) => Promise<Delivery>;

export function webhookUrl(text: string, allowHttp: boolean, option = '--webhook'): URL {
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) throw new Error(`${option}: expected an https:// URL`);
  const url = new URL(text);
  if (url.protocol === 'https:' || allowHttp || /^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname)) return url;
  throw new Error(
    `${option}: http:// would send payment details unencrypted. Use https://, or pass --webhook-allow-http`,
  );
}

/** Checks the secret file now, and reads it again for every attempt. */
export async function openWebhook(url: URL, secretFile: string, timeoutMs: number = TIMEOUT_MS): Promise<Deliver> {
  await readSecrets(secretFile);
  const secureContext = systemCas();
  const userAgent = `kubectl-quorum/${version()}`;
  return async (event) => {
    const [body, now, signal] = [JSON.stringify(event), new Date(), AbortSignal.timeout(timeoutMs)];
    try {
      const headers = {
        'user-agent': userAgent,
        'webhook-id': event.id,
        'webhook-timestamp': String(Math.floor(now.getTime() / 1000)),
        'webhook-signature': (await readSecrets(secretFile)).map((key) => key.sign(event.id, now, body)).join(' '),
      };
      const response = await sendRequest(url, { method: 'POST', headers, body, signal, secureContext });
      response.on('error', () => {}).resume();
      return deliveryOf(response.statusCode!, parseRetryAfter(response.headers['retry-after'], Date.now()));
    } catch (error) {
      return failureOf(error, signal, timeoutMs);
    }
  };
}

/** @param signal aborts the attempt after `timeoutMs` */
export function failureOf(error: unknown, signal: AbortSignal, timeoutMs: number): Delivery {
  const { message, code } = error as NodeJS.ErrnoException;
  return { kind: 'failed', problem: signal.aborted ? `no response in ${timeoutMs / 1000} s` : message || `${code}` };
}

export function deliveryOf(status: number, retryAfterMs: number): Delivery {
  if (status >= 200 && status < 300) return { kind: 'delivered' };
  if (status === 410) return { kind: 'gone' };
  return {
    kind: 'failed',
    problem: `HTTP ${status}${status < 400 ? ' (redirects are not followed)' : ''}`,
    retryAfterMs,
  };
}

/** Errors omit the file's name, which could be a secret that was given in its place. */
export async function readSecretText(option: string, file: string): Promise<string> {
  const bytes = await readFile(file).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Error(`${option}: ${code}. Check the path and its permissions`);
  });
  return decodeTrimmed(bytes);
}

async function readSecrets(file: string): Promise<Webhook[]> {
  return (await readSecretText('--webhook-secret-file', file)).split(/\s+/).map((secret) => {
    const key = Buffer.from(secret.slice('whsec_'.length), 'base64');
    if (key.length >= 24 && secret === `whsec_${key.toString('base64')}`) return new Webhook(secret);
    throw new Error(
      '--webhook-secret-file: expected whsec_ and at least 24 bytes in base64 on each line. Create a secret with: echo "whsec_$(openssl rand -base64 32)"',
    );
  });
}
