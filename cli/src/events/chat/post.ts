/** Posts messages to a chat's webhook. Its URL is a secret, so no error quotes more of the URL than its host. */
import type { SecureContext } from 'node:tls';
import { parseRetryAfter, readResponse, sendRequest } from '../../base/http.ts';
import { systemCas } from '../../base/system-cas.ts';
import { version } from '../../base/version.ts';
import {
  type Deliver,
  type Delivery,
  deliveryOf,
  failureOf,
  readSecretText,
  TIMEOUT_MS,
  webhookUrl,
} from '../webhook.ts';
import { type ChatMessage, type MessageOptions, messageOf } from './message.ts';
import { rateLimitDelay } from './rate-limit.ts';
import type { ChatService } from './service.ts';

const MAX_RESPONSE_BYTES = 16_384;

export interface Chat extends MessageOptions {
  readonly service: ChatService;
  readonly urlFile: string;
  readonly allowHttp: boolean;
}

interface Attempt {
  readonly delivery: Delivery;
  /** The service may accept another message. */
  readonly blamesMessage?: boolean;
}

/**
 * Checks the URL's file now, and reads it again for every attempt.
 * @param clock milliseconds
 */
export async function openChat(chat: Chat, clock: () => number = () => performance.now()): Promise<Deliver> {
  await readUrl(chat);
  const { rateLimits } = chat.service;
  const remembered = Math.max(...rateLimits.map(({ requests }) => requests));
  const secureContext = systemCas();
  let ended: number[] = [];
  /** The event whose message the service refused. It is sent without details, so that it cannot block later events. */
  let refused: string | undefined;
  return async (event) => {
    const message = messageOf(event, { ...chat, hasDetails: chat.hasDetails && event.id !== refused });
    if (message === undefined) return { kind: 'skipped' };
    const waitMs = rateLimitDelay(rateLimits, ended, clock());
    if (waitMs > 0) return { kind: 'early', waitMs };
    const { delivery, blamesMessage } = await post(chat, message, secureContext);
    ended = [...ended, clock()].slice(-remembered);
    if (blamesMessage) refused = event.id;
    return delivery;
  };
}

async function post(chat: Chat, message: ChatMessage, secureContext: SecureContext | undefined): Promise<Attempt> {
  const { option, payloadOf, webhookErrors } = chat.service;
  const [body, signal] = [JSON.stringify(payloadOf(message)), AbortSignal.timeout(TIMEOUT_MS)];
  try {
    const headers = { 'user-agent': `kubectl-quorum/${version()}` };
    const response = await sendRequest(await readUrl(chat), { method: 'POST', headers, body, signal, secureContext });
    const status = response.statusCode!;
    const code = webhookErrors.exec(await readResponse(response, MAX_RESPONSE_BYTES).catch(() => ''))?.[0];
    const delivery = deliveryOf(status, parseRetryAfter(response.headers['retry-after'], Date.now()));
    if (delivery.kind !== 'failed') return { delivery };
    if (code === undefined && ![401, 403, 404].includes(status))
      return { delivery, blamesMessage: [400, 413].includes(status) };
    const problem = `${delivery.problem}${code ? ` (${code})` : ''}. Turn the webhook on, or write a new URL to the file of ${option}`;
    return { delivery: { ...delivery, problem } };
  } catch (error) {
    return { delivery: failureOf(error, signal, TIMEOUT_MS) };
  }
}

async function readUrl({ service: { option }, urlFile, allowHttp }: Chat): Promise<URL> {
  const text = await readSecretText(option, urlFile);
  // The URL parser would join the lines.
  if (/\s/.test(text)) throw new Error(`${option}: expected only the webhook's URL in the file, on one line`);
  return webhookUrl(text, allowHttp, option);
}
