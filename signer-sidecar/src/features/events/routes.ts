import { setTimeout as sleep } from 'node:timers/promises';
import { EVENT_TYPES, type EventPage, eventPage } from '@quorum-operator/common/contracts/events.ts';
import { z } from 'zod';
import { cached } from '../../base/cached.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { CURSOR, type FeedContext, readFeed } from './feed.ts';
import { publishEvents } from './rows.ts';

const POLL_MS = 1_000;

const typesOf = (name: string): string[] => EVENT_TYPES.filter((type) => type === name || type.startsWith(`${name}.`));

const eventsQuery = z.strictObject({
  after: z
    .string()
    .refine((text) => text === 'now' || CURSOR.test(text), 'must be now, or a cursor from an earlier response')
    .optional()
    .meta({ description: '`next` of the previous response, or "now" for the end. Defaults to the oldest event.' }),
  wait: z.coerce.number().int().min(0).max(60).default(0).meta({ description: 'Seconds to wait for an event.' }),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(1_000)
    .default(1_000)
    .meta({ description: 'The maximum number of events.' }),
  types: z
    .string()
    .max(1_024)
    .refine(
      (text) => text.split(',').every((name) => typesOf(name).length > 0),
      'must list types such as payment.paid, or groups such as payment and funds, with commas between',
    )
    .optional()
    .meta({
      description:
        'Return only these types or groups, such as "payment.paid,funds". Defaults to all but the group call.',
    }),
});

export function eventRoutes(context: FeedContext): RestRoute[] {
  const publishNow = (): Promise<boolean> => publishEvents(context.store);
  // Waiting readers get their events in batches. Otherwise each would send a request per payment.
  const publishInTurn = cached(publishNow, POLL_MS);

  async function awaitEvents({ query, isDraining, hasLeft }: RestRequest): Promise<EventPage> {
    const { after, wait, limit, types } = parseQuery(eventsQuery, query);
    const deadline = performance.now() + wait * 1_000;
    const read = { after, limit, types: types?.split(',').flatMap(typesOf) };
    for (;;) {
      const hasBacklog = await (wait === 0 || read.after === 'now' ? publishNow() : publishInTurn());
      const page = await readFeed(context, read);
      if (page.events.length > 0 || performance.now() >= deadline || isDraining?.() || hasLeft?.())
        return { ...page, more: page.more || hasBacklog };
      read.after = page.next;
      await sleep(page.more ? 0 : POLL_MS);
    }
  }

  return [
    route({
      method: 'GET',
      path: '/v1/events',
      scope: ADMIN_SCOPE,
      readerScope: PAYMENTS_SCOPE,
      summary:
        'Returns the changes of payments, approval requests, balances, freezes, users and the configuration after a cursor.',
      query: eventsQuery,
      responses: { 200: { description: 'The next events, in commit order.', body: eventPage } },
      handle: async (request) => ({ status: 200, body: await awaitEvents(request).catch(throwDatabaseError) }),
    }),
  ];
}
