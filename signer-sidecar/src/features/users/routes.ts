import { actor } from '@quorum-operator/common/contracts/actor.ts';
import { z } from 'zod';
import { type RestRequest, type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import type { Organization } from './organization.ts';
import { changePin } from './pin.ts';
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
import type { OpenInvitation, UserRecord } from './rows.ts';
import { sessionRoutes } from './session-routes.ts';
import type { Sessions } from './sessions.ts';
import { setupRoute } from './setup-route.ts';
import type { Users } from './users.ts';

const MIN_NEW_PASSWORD = 12;
const NEEDS_ADMINISTRATOR = "Also requires an administrator's session or password.";

const newPassword = password.min(MIN_NEW_PASSWORD, `must be at least ${MIN_NEW_PASSWORD} characters`);
const pin = z.string().min(1).max(255);
/** Refuses a name that would look like another user's in a list of approvers. Some scripts need joiners between their letters. */
const name = z
  .string()
  .min(1)
  .max(500)
  .refine(
    (text) =>
      !/^ | $| {2}|[^\S ]|[\p{C}\p{DI}\u2800]/u.test(text.replace(/(?<=\P{ASCII})[\u200c\u200d](?=\p{L})/gu, '')),
    'must not have control or invisible characters, or leading, trailing or repeated spaces',
  );
const givenName = name.max(100).meta({ description: 'The name that colleagues see beside the subject.' });
const role = z.enum(['user', 'administrator']);
const invitationLifetime = z
  .int()
  .min(60)
  .max(30 * DAY_SECONDS);
const userParams = z.object({ id: z.uuid().meta({ description: 'A user id from GET /v1/users.' }) });
const forceQuery = z.object({ force: flagSchema('Proceed even if the user is the last administrator.') });

const userSchema = z
  .strictObject({
    id: z.uuid(),
    issuer,
    subject,
    name: userName,
    role,
    state: z.enum(['invited', 'active', 'disabled']),
    enrolled: z.boolean().meta({ description: 'Whether the user has set a password.' }),
    createdAt: time,
    changedAt: time,
  })
  .meta({ id: 'User' });

const openInvitationSchema = z
  .strictObject({ userId: z.uuid(), role, invitedBy: actor.optional(), expiresAt: time })
  .meta({ id: 'OpenInvitation' });

const pinStatusSchema = z
  .strictObject({
    state: z.enum(['known', 'fixed', 'interrupted', 'random']).meta({
      description:
        '"known": a person supplied it. "fixed": the HSM has also refused a random one. "interrupted": repeat POST /v1/pin.',
    }),
    isSoftHsm: z.boolean().meta({
      description: "Set once a SoftHSM token's PIN has changed. The initial PIN still opens the token in its Secret.",
    }),
  })
  .meta({ id: 'PinStatus', description: "The account token's PIN." });

const userListSchema = z.strictObject({
  users: z.array(userSchema),
  credentialVersion: z
    .int()
    .meta({ description: '0 before the first bootstrap. Each bootstrap and PIN change raises it.' }),
  pin: pinStatusSchema.optional(),
  invitations: z.array(openInvitationSchema).meta({ description: 'The codes that can still be redeemed.' }),
});

const invitationSchema = z
  .strictObject({
    user: userSchema,
    code: z.string().meta({ description: 'The single-use code that the user sends to POST /v1/enrolments.' }),
    expiresAt: time,
  })
  .meta({ id: 'Invitation' });

const userJson = ({ user, state, enrolled, createdAt, changedAt }: UserRecord): z.output<typeof userSchema> => ({
  id: user.id,
  issuer: user.issuer,
  subject: user.subject,
  role: user.role,
  state,
  enrolled,
  createdAt: createdAt.toISOString(),
  changedAt: changedAt.toISOString(),
});

const invitationJson = ({ invitedBy, expiresAt, ...rest }: OpenInvitation): z.output<typeof openInvitationSchema> => ({
  ...rest,
  invitedBy: invitedBy ?? undefined,
  expiresAt: new Date(Number(expiresAt)).toISOString(),
});

export interface CredentialServices {
  organization: Organization;
  users: Users;
  sessions: Sessions;
}

export function credentialRoutes({ organization, users, sessions }: CredentialServices): RestRoute[] {
  return [
    ...sessionRoutes(sessions),
    ...enrolmentRoutes(users),
    ...userRoutes(users),
    ...userStateRoutes(users),
    pinRoute(organization),
    setupRoute(users),
  ];
}

function enrolmentRoutes(users: Users): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/bootstrap',
      quorum: 'bootstrap',
      scope: ADMIN_SCOPE,
      administrator: 'notRequired',
      verifiesUser: true,
      summary: "Enrolls the caller as the first administrator. Requires the account token's PIN and a new password.",
      body: z.strictObject({ pin, password: newPassword, force: z.boolean().default(false) }),
      fields: {
        pin: "The account token's PIN.",
        password: 'The password to set for the caller.',
        force: 'Lets the only administrator replace a lost password. All other users must then be invited again.',
      },
      responses: { 201: { description: 'The first administrator was created.', body: userSchema } },
      async handle(request) {
        const { pin: provided, password: chosen, force } = request.body;
        const user = await users.bootstrap(requesterOf('POST /v1/bootstrap', request), provided, chosen, force);
        return { status: 201, body: userJson(user) };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/enrolments',
      quorum: 'enrol',
      scope: USER_SCOPE,
      verifiesUser: true,
      summary: "Redeems the caller's invitation and sets their password.",
      body: z.strictObject({
        code: z.string().regex(/^[A-Za-z0-9_-]{43}$/, 'must be an invitation code'),
        password: newPassword,
      }),
      fields: { code: 'The invitation code.', password: 'The password to set for the caller.' },
      responses: { 201: { description: 'The user is enrolled.', body: userSchema } },
      async handle(request) {
        const { code, password: chosen } = request.body;
        const user = await users.enrol(requesterOf('POST /v1/enrolments', request), code, chosen);
        return { status: 201, body: userJson(user) };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/password',
      quorum: 'notNeeded',
      scope: USER_SCOPE,
      verifiesUser: true,
      summary: "Changes the caller's password and revokes their open sessions.",
      body: z.strictObject({ password, newPassword }),
      fields: { password: 'The current password.', newPassword: 'The new password.' },
      responses: { 204: { description: 'The password was changed.' } },
      async handle(request) {
        const { password: provided, newPassword: chosen } = request.body;
        await users.changePassword(requesterOf('POST /v1/password', request), provided, chosen);
        return { status: 204 };
      },
    }),
  ];
}

function userRoutes(users: Users): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/users',
      quorum: 'invite',
      scope: ADMIN_SCOPE,
      verifiesUser: true,
      summary: 'Invites a user, or lets an existing user replace a lost password. Returns a single-use code.',
      note: NEEDS_ADMINISTRATOR,
      credentials: ['session', 'password'],
      body: z.strictObject({
        issuer: name,
        subject: name,
        name: givenName.optional(),
        role: role.default('user'),
        seconds: invitationLifetime.default(3 * DAY_SECONDS),
      }),
      fields: {
        issuer: issuer.description!,
        subject: subject.description!,
        role: 'An administrator can also invite users and change the PIN.',
        seconds: 'The lifetime of the invitation, in seconds.',
      },
      responses: { 201: { description: 'The invitation was created.', body: invitationSchema } },
      async handle(request) {
        const { caller, body } = request;
        const { code, user, expiresAt } = await users.invite(
          requesterOf('POST /v1/users', request),
          caller.access,
          body,
        );
        return { status: 201, body: { user: userJson(user), code, expiresAt: new Date(expiresAt).toISOString() } };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/users/{id}/rename',
      quorum: 'rename',
      scope: ADMIN_SCOPE,
      summary: "Sets a user's name.",
      params: userParams,
      body: z.strictObject({ name: givenName }),
      responses: { 200: { description: 'The user has the name.', body: userSchema } },
      async handle(request) {
        const requester = requesterOf('POST /v1/users/{id}/rename', request);
        return { status: 200, body: userJson(await users.rename(requester, pathId(request), request.body.name)) };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/users',
      scope: ADMIN_SCOPE,
      // Before the bootstrap, the scope alone allows listing users, to show that there is no administrator.
      administrator: 'requiredIfAnyExists',
      summary: "Lists the organization's users and open invitations, and the state of the PIN.",
      responses: { 200: { description: 'All users.', body: userListSchema } },
      async handle() {
        const credentialVersion = await users.credentialVersion();
        const pin = await users.pinStatus();
        const invitations = (await users.invitations()).map(invitationJson);
        return {
          status: 200,
          body: { users: (await users.list()).map(userJson), credentialVersion, pin, invitations },
        };
      },
    }),
  ];
}

function userStateRoutes(users: Users): RestRoute[] {
  const setState = (action: 'disable' | 'enable') => async (request: RestRequest) => {
    const requester = requesterOf(`POST /v1/users/{id}/${action}`, request);
    const user = await users.setState(requester, pathId(request), action, hasFlag(request, 'force'));
    return { status: 200, body: userJson(user) };
  };
  return [
    route({
      method: 'POST',
      path: '/v1/users/{id}/disable',
      quorum: 'disable',
      scope: ADMIN_SCOPE,
      summary: 'Disables a user and revokes their sessions.',
      note: "With `force`, or as a confirmation for the administrator quorum, also requires the caller's session or password.",
      credentials: ['session', 'password', 'none'],
      params: userParams,
      query: forceQuery,
      responses: { 200: { description: 'The user was disabled.', body: userSchema } },
      handle: setState('disable'),
    }),
    route({
      method: 'POST',
      path: '/v1/users/{id}/enable',
      quorum: 'enable',
      scope: ADMIN_SCOPE,
      summary: 'Enables a disabled user.',
      params: userParams,
      responses: { 200: { description: 'The user was enabled.', body: userSchema } },
      handle: setState('enable'),
    }),
    route({
      method: 'DELETE',
      path: '/v1/users/{id}',
      quorum: 'delete',
      scope: ADMIN_SCOPE,
      summary: 'Deletes a user and the credential that their password unlocks.',
      params: userParams,
      query: forceQuery,
      responses: { 204: { description: 'The user was deleted.' } },
      async handle(request) {
        await users.remove(requesterOf('DELETE /v1/users/{id}', request), pathId(request), hasFlag(request, 'force'));
        return { status: 204 };
      },
    }),
  ];
}

function pinRoute(organization: Organization): RestRoute {
  return route({
    method: 'POST',
    path: '/v1/pin',
    quorum: 'pin',
    scope: ADMIN_SCOPE,
    verifiesUser: true,
    summary: "Changes the account token's PIN. Passwords and sessions remain valid.",
    note: NEEDS_ADMINISTRATOR,
    credentials: ['session', 'password'],
    body: z
      .strictObject({ pin: pin.optional(), changedAtToken: z.boolean().default(false) })
      .refine(
        (body) => !body.changedAtToken || body.pin !== undefined,
        "pin must be set to the token's current PIN when changedAtToken is true",
      ),
    fields: {
      pin: 'The new PIN. Defaults to a random PIN that is never revealed.',
      changedAtToken: 'Set to true if the PIN was already changed on the HSM. `pin` is then required.',
    },
    responses: {
      200: {
        description: 'The PIN was changed.',
        body: z.strictObject({ version: z.int().meta({ description: 'The version of the stored credential.' }) }),
      },
    },
    async handle(request) {
      const { caller, body } = request;
      const changed = await changePin(organization, requesterOf('POST /v1/pin', request), caller.access, body);
      return { status: 200, body: changed };
    },
  });
}
