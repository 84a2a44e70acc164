/** REST routes for tickets, which authenticate WebSocket clients that cannot set headers. */
import { z } from 'zod';
import { invalidRequest } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import type { Tickets } from './tickets.ts';

const SCOPE = 'rpc://eth_subscribe';

const ticketQuery = z.strictObject({
  seconds: z.coerce.number().int().min(10).max(3_600).default(900).meta({
    description:
      'The requested lifetime in seconds. The ticket never outlives the access token, or the session if the request has one.',
  }),
});

const ticketResponse = z
  .strictObject({
    url: z.string().meta({
      description:
        'A URL of the form wss://…?ticket=…. The ticket can be used any number of times, at any gateway of the signer.',
    }),
    expiresAt: z.iso
      .datetime()
      .meta({ description: 'When the ticket expires. WebSockets that were opened with it are then closed.' }),
  })
  .meta({ id: 'WebSocketTicket' });

export function ticketRoutes(tickets: Tickets): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/websocket-tickets',
      quorum: 'notNeeded',
      scope: SCOPE,
      summary:
        'Creates a URL that opens a WebSocket without headers. It allows reads and subscriptions as the caller, but no signing.',
      credentials: ['none', 'session'],
      query: ticketQuery,
      responses: { 201: { description: 'The ticket was created.', body: ticketResponse } },
      async handle({ query, caller, host }) {
        const { seconds } = parseQuery(ticketQuery, query);
        const url = URL.parse(`wss://${host}/`);
        if (url === null) throw invalidRequest('the Host header is not a valid host name');
        const { ticket, expiresAt } = await tickets.issue(caller, seconds);
        url.searchParams.set('ticket', ticket);
        return { status: 201, body: { url: url.href, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/websocket-tickets',
      quorum: 'notNeeded',
      scope: SCOPE,
      summary: "Revokes all of the caller's tickets. WebSockets that were opened with them are closed within seconds.",
      responses: { 204: { description: 'The tickets were revoked.' } },
      async handle({ caller }) {
        await tickets.revoke(caller.identity);
        return { status: 204 };
      },
    }),
  ];
}
