/** REST about tickets: for WebSockets whose client can set no header. */
import { z } from 'zod';
import { invalidRequest } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { parseQuery } from './rest.ts';
import type { Tickets } from './tickets.ts';

const SCOPE = 'rpc://eth_subscribe';

const ticketQuery = z.strictObject({
  seconds: z.coerce.number().int().min(10).max(3_600).default(900).meta({
    description: 'How long it is wanted. It ends with the token at the latest, and with the session that is shown.',
  }),
});

const ticketAnswer = z
  .strictObject({
    url: z.string().meta({ description: 'wss://…?ticket=…, good any number of times, at every door of the signer.' }),
    expiresAt: z.iso.datetime().meta({ description: 'When it ends, and what was opened by it is closed.' }),
  })
  .meta({ id: 'WebSocketTicket' });

export function ticketRoutes(tickets: Tickets): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/websocket-tickets',
      scope: SCOPE,
      summary:
        'Makes an address that opens WebSockets without any header, for reading and subscriptions as the caller; it signs nothing.',
      query: ticketQuery,
      answers: { 201: { description: 'The address.', body: ticketAnswer } },
      async handle({ query, caller, host }) {
        const { seconds } = parseQuery(ticketQuery, query);
        const url = URL.parse(`wss://${host}/`);
        if (url === null) throw invalidRequest('the header Host does not name this door');
        const { ticket, expiresAt } = await tickets.issue(caller, seconds);
        url.searchParams.set('ticket', ticket);
        return { status: 201, body: { url: url.href, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/websocket-tickets',
      scope: SCOPE,
      summary: "Ends all of the caller's tickets, and within seconds the WebSockets that they opened.",
      async handle({ caller }) {
        await tickets.revoke(caller.identity);
        return { status: 204 };
      },
    }),
  ];
}
