/** REST routes for users, sessions and the PIN. */
import { z } from 'zod';
import { invalidParams } from '../../base/errors.ts';
import { type RestAnswer, type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import type { Asker, Organization } from './organization.ts';
import { changePin } from './pin.ts';
import { sessionRequired } from './refusals.ts';
import type { UserRecord } from './rows.ts';
import type { SessionSeen } from './session-rows.ts';
import type { Sessions } from './sessions.ts';
import type { Users } from './users.ts';

/** Scope that every user who may sign has. */
const USER_SCOPE = 'rpc://eth_accounts';
/** Scope for administration. Routes that need the organization key also require an administrator's session. */
export const ADMIN_SCOPE = 'signer:admin';

const MAX_PASSWORD_BYTES = 1024;
const MIN_NEW_PASSWORD = 12;
const DAY_SECONDS = 86_400;

const password = z
  .string()
  .min(1)
  .refine((text) => Buffer.byteLength(text) <= MAX_PASSWORD_BYTES, `must be at most ${MAX_PASSWORD_BYTES} bytes`);
const newPassword = password.min(MIN_NEW_PASSWORD, `must be at least ${MIN_NEW_PASSWORD} characters`);
const pin = z.string().min(1).max(255);
const name = z.string().min(1).max(500);

const sessionBody = z.strictObject({
  password,
  seconds: z
    .int()
    .min(10)
    .max(30 * DAY_SECONDS)
    .optional(),
});
const enrolmentBody = z.strictObject({
  code: z.string().regex(/^[A-Za-z0-9_-]{43}$/, 'must be an invitation code'),
  password: newPassword,
});
const bootstrapBody = z.strictObject({ pin, password: newPassword });
const passwordBody = z.strictObject({ password, newPassword });
const inviteBody = z.strictObject({
  issuer: name,
  subject: name,
  role: z.enum(['user', 'administrator']).default('user'),
  /** Lifetime of the invitation. */
  seconds: z
    .int()
    .min(60)
    .max(30 * DAY_SECONDS)
    .default(3 * DAY_SECONDS),
});
const pinBody = z
  .strictObject({ pin: pin.optional(), changedAtToken: z.boolean().default(false) })
  .refine(
    (body) => !body.changedAtToken || body.pin !== undefined,
    "pin must be set to the token's current PIN when changedAtToken is true",
  );

export interface CredentialServices {
  organization: Organization;
  users: Users;
  sessions: Sessions;
}

function asker(method: string, { caller, remoteAddress }: RestRequest<unknown>): Asker {
  return { identity: caller.identity, rules: caller.rules, method, remoteAddress };
}

const userJson = ({ user, state, enrolled, createdAt, changedAt }: UserRecord) => ({
  id: user.id,
  issuer: user.issuer,
  subject: user.subject,
  role: user.role,
  state,
  enrolled,
  createdAt: createdAt.toISOString(),
  changedAt: changedAt.toISOString(),
});

const sessionJson = ({ id, issuer, subject, node, createdAt, expiresAt }: SessionSeen) => ({
  id,
  issuer,
  subject,
  node,
  createdAt: createdAt.toISOString(),
  expiresAt: new Date(expiresAt).toISOString(),
});

const isAdministrator = ({ caller }: RestRequest<unknown>) => caller.identity.scopes.has(ADMIN_SCOPE);
const flag = (request: RestRequest<unknown>, field: string) => request.query.get(field) === 'true';
const done = { status: 204 };

function uuid(text: string | undefined): string {
  if (text !== undefined && z.uuid().safeParse(text).success) return text;
  throw invalidParams('id: must be a UUID', {
    field: 'id',
    action: 'Use an id from GET /v1/users or GET /v1/sessions.',
  });
}

/** Returns all routes that need the account token's credential. */
export function credentialRoutes(services: CredentialServices): RestRoute[] {
  return [...sessionRoutes(services), ...enrolmentRoutes(services), ...userRoutes(services)];
}

function sessionRoutes({ sessions }: CredentialServices): RestRoute[] {
  return [
    route<z.infer<typeof sessionBody>>({
      method: 'POST',
      path: '/v1/sessions',
      scope: USER_SCOPE,
      body: sessionBody,
      summary: "Opens a session with the caller's password. Send the returned secret in the Quorum-Session header.",
      async handle(request): Promise<RestAnswer> {
        const { password: given, seconds } = request.body;
        const { id, secret, expiresAt } = await sessions.open(asker('POST /v1/sessions', request), given, seconds);
        return { status: 201, body: { id, secret, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/sessions',
      scope: USER_SCOPE,
      summary: "Lists the caller's open sessions. With ?all=true, an administrator gets those of all users.",
      async handle(request) {
        const all = flag(request, 'all') && isAdministrator(request);
        const open = await sessions.list(asker('GET /v1/sessions', request), all);
        return { status: 200, body: { sessions: open.map(sessionJson) } };
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/sessions/current',
      scope: USER_SCOPE,
      summary: 'Closes the session in the Quorum-Session header. All gateways apply this within seconds.',
      async handle(request) {
        const { access } = request.caller;
        if (access?.kind !== 'session') throw sessionRequired();
        await sessions.close(asker('DELETE /v1/sessions/current', request), access.secret);
        return done;
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/sessions/{id}',
      scope: USER_SCOPE,
      summary: "Revokes one of the caller's sessions. An administrator can revoke any user's session.",
      async handle(request) {
        const id = uuid(request.params.id);
        await sessions.revoke(asker('DELETE /v1/sessions/{id}', request), id, isAdministrator(request));
        return done;
      },
    }),
  ];
}

function enrolmentRoutes({ users }: CredentialServices): RestRoute[] {
  return [
    route<z.infer<typeof bootstrapBody>>({
      method: 'POST',
      path: '/v1/bootstrap',
      scope: ADMIN_SCOPE,
      body: bootstrapBody,
      summary: "Enrolls the caller as the first administrator. Requires the account token's PIN and a new password.",
      async handle(request) {
        const { pin: given, password: chosen } = request.body;
        const user = await users.bootstrap(asker('POST /v1/bootstrap', request), given, chosen);
        return { status: 201, body: userJson(user) };
      },
    }),
    route<z.infer<typeof enrolmentBody>>({
      method: 'POST',
      path: '/v1/enrolments',
      scope: USER_SCOPE,
      body: enrolmentBody,
      summary: "Redeems the caller's invitation and sets their password.",
      async handle(request) {
        const { code, password: chosen } = request.body;
        const user = await users.enrol(asker('POST /v1/enrolments', request), code, chosen);
        return { status: 201, body: userJson(user) };
      },
    }),
    route<z.infer<typeof passwordBody>>({
      method: 'POST',
      path: '/v1/password',
      scope: USER_SCOPE,
      body: passwordBody,
      summary: "Changes the caller's password and revokes their open sessions.",
      async handle(request) {
        const { password: given, newPassword: chosen } = request.body;
        await users.changePassword(asker('POST /v1/password', request), given, chosen);
        return done;
      },
    }),
  ];
}

function userRoutes({ organization, users }: CredentialServices): RestRoute[] {
  const stateRoute = (action: 'disable' | 'enable') =>
    route({
      method: 'POST',
      path: `/v1/users/{id}/${action}`,
      scope: ADMIN_SCOPE,
      summary: action === 'disable' ? 'Disables a user and revokes their sessions.' : 'Enables a disabled user.',
      async handle(request) {
        const id = uuid(request.params.id);
        const asked = asker(`POST /v1/users/{id}/${action}`, request);
        return { status: 200, body: userJson(await users.setState(asked, id, action, flag(request, 'force'))) };
      },
    });
  return [
    route<z.infer<typeof inviteBody>>({
      method: 'POST',
      path: '/v1/users',
      scope: ADMIN_SCOPE,
      body: inviteBody,
      summary: 'Invites a user, or lets an existing user replace a lost password. Returns a single-use code.',
      async handle(request) {
        const { caller, body } = request;
        const { code, user, expiresAt } = await users.invite(asker('POST /v1/users', request), caller.access, body);
        return { status: 201, body: { user: userJson(user), code, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/users',
      scope: ADMIN_SCOPE,
      summary: "Lists the organization's users.",
      async handle() {
        const credentialVersion = await users.credentialVersion();
        return { status: 200, body: { users: (await users.list()).map(userJson), credentialVersion } };
      },
    }),
    stateRoute('disable'),
    stateRoute('enable'),
    route({
      method: 'DELETE',
      path: '/v1/users/{id}',
      scope: ADMIN_SCOPE,
      summary: 'Deletes a user and the credential that their password unlocks.',
      async handle(request) {
        const id = uuid(request.params.id);
        await users.remove(asker('DELETE /v1/users/{id}', request), id, flag(request, 'force'));
        return done;
      },
    }),
    route<z.infer<typeof pinBody>>({
      method: 'POST',
      path: '/v1/pin',
      scope: ADMIN_SCOPE,
      body: pinBody,
      summary: "Changes the account token's PIN. Passwords and sessions remain valid.",
      async handle(request) {
        const { caller, body } = request;
        const changed = await changePin(organization, asker('POST /v1/pin', request), caller.access, body);
        return { status: 200, body: changed };
      },
    }),
  ];
}
