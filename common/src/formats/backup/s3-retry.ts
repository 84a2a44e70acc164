import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { backoff } from '../../base/backoff.ts';

export const MAX_ATTEMPTS = 6;
/** Maximum delay before the first retry. */
export const RETRY_DELAY_MS = 250;
/** Multiplies the delay when the server is throttling. */
const BUSY_FACTOR = 4;

/** Exponential backoff with jitter, in milliseconds. `retries` counts the earlier retries. */
export function retryDelay(firstDelayMs: number, retries: number): number {
  return backoff(retries, firstDelayMs) * (0.5 + Math.random() / 2);
}

type RetryStrategy = Extract<S3ClientConfig['retryStrategy'], { recordSuccess: unknown }>;

/**
 * Retries errors that the SDK classifies as transient or throttling. The SDK's own strategies share one retry quota
 * among all requests, which listing many backups can exhaust although every request would succeed.
 */
export function retryStrategy(firstDelayMs: number): RetryStrategy {
  const token = (retries: number, delayMs: number) => ({ getRetryCount: () => retries, getRetryDelay: () => delayMs });
  return {
    acquireInitialRetryToken: async () => token(0, 0),
    recordSuccess: () => undefined,
    async refreshRetryTokenForRetry(last, { errorType, error }) {
      const retries = last.getRetryCount();
      if (!['TRANSIENT', 'THROTTLING'].includes(errorType) || retries + 1 >= MAX_ATTEMPTS) throw error;
      const isBusy = errorType === 'THROTTLING' || error?.$metadata?.httpStatusCode === 503;
      return token(retries + 1, retryDelay(firstDelayMs * (isBusy ? BUSY_FACTOR : 1), retries));
    },
  };
}
