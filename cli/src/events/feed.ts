import { setTimeout as sleep } from 'node:timers/promises';
import type { EventPage } from '@quorum-operator/common/contracts/events.ts';
import { explain } from '../base/errors.ts';
import { report } from '../base/printable.ts';
import { explainMissingRoute, type GatewayClient, GatewayError } from '../gateway/client.ts';
import { queryOf } from '../gateway/pages.ts';
import { retryPauses } from './retry.ts';
import { cursorRefused, StopError } from './stops.ts';

/** Below the 30 s after which many load balancers end a request. */
const WAIT_SECONDS = 25;
const LONGEST_PAUSE_MS = 30_000;
/** Least time between idle requests. A gateway that is shutting down responds without waiting. */
const IDLE_INTERVAL_MS = 1_000;

export interface FeedOptions {
  readonly after: string | undefined;
  readonly types: string | undefined;
  readonly follow: boolean;
  /** A cursor to give up if the gateway refuses it. */
  readonly resume: string | undefined;
  /** Where to continue after that. Defaults to the oldest kept event. */
  readonly start: 'now' | undefined;
}

/**
 * Yields the pages of GET /v1/events. The first request is not retried, so that a wrong option fails at once. It does
 * not wait either, so that `now` becomes a cursor before a connection can be lost.
 */
export async function* readFeed(gateway: GatewayClient, options: FeedOptions): AsyncGenerator<EventPage> {
  let page = await readPage(gateway, options, 0).catch(explainMissingRoute('events'));
  yield page;
  while (options.follow || page.more) {
    const earliest = performance.now() + IDLE_INTERVAL_MS;
    page = await readWithRetries(gateway, { ...options, after: page.next });
    yield page;
    if (options.follow && !page.more && page.events.length === 0)
      await sleep(Math.max(0, earliest - performance.now()));
  }
}

/** Also retries a refused token, whose file may be renewed. */
async function readWithRetries(gateway: GatewayClient, options: FeedOptions): Promise<EventPage> {
  const pause = retryPauses(options.follow, LONGEST_PAUSE_MS);
  for (;;) {
    try {
      return await readPage(gateway, options, options.follow ? WAIT_SECONDS : 0);
    } catch (error) {
      if (error instanceof StopError) throw error;
      const seconds = error instanceof GatewayError ? Number(error.problem.retryAfterSeconds ?? 0) : 0;
      await pause(`cannot read events: ${explain(error)}`, seconds * 1000);
    }
  }
}

async function readPage(gateway: GatewayClient, options: FeedOptions, wait: number): Promise<EventPage> {
  const { after, types, resume, start } = options;
  try {
    const path = `/v1/events?${queryOf({ after, types, wait: String(wait) })}`;
    const page = await gateway.call<EventPage | undefined>('GET', path, undefined, {}, wait);
    if (typeof page?.next === 'string' && Array.isArray(page.events)) return page;
    throw new Error('the response is not a page of events. Check that --url is a signing gateway');
  } catch (error) {
    if (!(error instanceof GatewayError) || error.status !== 410 || after === undefined) throw error;
    if (after !== resume) throw cursorRefused(`${error.problem.title} (${error.reason})`, after, start);
    report(start === 'now' ? 'Continuing with new events.' : 'Continuing from the oldest kept event.');
    return readPage(gateway, { ...options, after: start }, 0);
  }
}
