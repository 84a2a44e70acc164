import type { ChatMessage } from './message.ts';
import type { RateLimit } from './rate-limit.ts';

/** The payload format, rate limits and error codes of a chat service. */
export interface ChatService {
  /** The option that names the file with the webhook's URL. */
  readonly option: string;
  readonly rateLimits: readonly RateLimit[];
  /** Finds the code in an error response that blames the webhook and not the message. The rest could quote the URL. */
  readonly webhookErrors: RegExp;
  payloadOf(message: ChatMessage): object;
}
