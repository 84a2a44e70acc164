import { z } from 'zod';
import { type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { notAdministrator, sessionRequired } from './refusals.ts';
import {
  DAY_SECONDS,
  flagSchema,
  hasFlag,
  issuer,
  password,
  pathId,
  requesterOf,
  subject,
  time,
  USER_SCOPE,
  userName,
} from './route-shared.ts';
import type { SessionSummary } from './session-rows.ts';
import type { Sessions } from './sessions.ts';

const newSessionSchema = z
  .strictObject({
    id: z.uuid(),
    secret: z.string().meta({ description: 'The value for the Quorum-Session header. It is returned only once.' }),
    expiresAt: time,
  })
  .meta({ id: 'NewSession' });

const sessionSchema = z
  .strictObject({
    id: z.uuid(),
    issuer,
    subject,
    name: userName,
    node: z.string().meta({ description: 'The node whose gateway opened the session.' }),
    createdAt: time,
    expiresAt: time,
  })
  .meta({ id: 'Session' });

const sessionJson = ({
  id,
  issuer,
  subject,
  node,
  createdAt,
  expiresAt,
}: SessionSummary): z.output<typeof sessionSchema> => ({
  id,
  issuer,
  subject,
  node,
  createdAt: createdAt.toISOString(),
  expiresAt: new Date(expiresAt).toISOString(),
});

const lifetime = z
  .int()
  .min(10)
  .max(30 * DAY_SECONDS);

const isAdministrator = ({ caller }: RestRequest) => caller.identity.scopes.has(ADMIN_SCOPE);

export function sessionRoutes(sessions: Sessions): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/sessions',
      quorum: 'notNeeded',
      scope: USER_SCOPE,
      verifiesUser: true,
      summary: "Opens a session with the caller's password. Send the returned secret in the Quorum-Session header.",
      body: z.strictObject({ password, seconds: lifetime.optional() }),
      fields: { password: "The caller's password.", seconds: 'The requested lifetime of the session, in seconds.' },
      responses: { 201: { description: 'The session was opened.', body: newSessionSchema } },
      async handle(request) {
        const { password: provided, seconds } = request.body;
        const { id, secret, expiresAt } = await sessions.open(
          requesterOf('POST /v1/sessions', request),
          provided,
          seconds,
        );
        return { status: 201, body: { id, secret, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/sessions',
      scope: USER_SCOPE,
      summary: "Lists the caller's open sessions. With ?all=true, an administrator gets those of all users.",
      query: z.object({ all: flagSchema('Return the sessions of all users. Only for an administrator.') }),
      responses: {
        200: { description: 'The open sessions.', body: z.strictObject({ sessions: z.array(sessionSchema) }) },
      },
      async handle(request) {
        const all = hasFlag(request, 'all');
        if (all && !isAdministrator(request)) throw notAdministrator();
        const open = await sessions.list(requesterOf('GET /v1/sessions', request), all);
        return { status: 200, body: { sessions: open.map(sessionJson) } };
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/sessions/current',
      quorum: 'notNeeded',
      scope: USER_SCOPE,
      verifiesUser: true,
      summary: 'Closes the session in the Quorum-Session header. All gateways apply this within seconds.',
      credentials: ['session'],
      responses: { 204: { description: 'The session was closed.' } },
      async handle(request) {
        const { access } = request.caller;
        if (access?.kind !== 'session') throw sessionRequired();
        await sessions.close(requesterOf('DELETE /v1/sessions/current', request), access.secret);
        return { status: 204 };
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/sessions/{id}',
      quorum: 'revokeSession',
      scope: USER_SCOPE,
      summary: "Revokes one of the caller's sessions. An administrator can revoke any user's session.",
      params: z.object({ id: z.uuid().meta({ description: 'A session id from GET /v1/sessions.' }) }),
      responses: { 204: { description: 'The session was revoked.' } },
      async handle(request) {
        const id = pathId(request);
        await sessions.revoke(requesterOf('DELETE /v1/sessions/{id}', request), id, isAdministrator(request));
        return { status: 204 };
      },
    }),
  ];
}
