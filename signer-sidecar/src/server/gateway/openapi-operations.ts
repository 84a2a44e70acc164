/** What the OpenAPI document says about an operation beyond its route's own definition. */
import { type Answer, QUESTIONS } from '@quorum-operator/common/contracts/ledger-queries.ts';
import { z } from 'zod';
import type { RestRoute } from '../../base/rest-route.ts';
import { questionParameters } from '../../domain/ledger/queries.ts';

export interface OperationDetails extends Pick<RestRoute, 'query' | 'answers'> {
  /** The `{name}` parts of the path. */
  path?: z.ZodObject;
  headers?: z.ZodObject;
  /** Descriptions by name, for fields of the body and the query whose schema has none. */
  fields?: Record<string, string>;
  /** The alternatives that must accompany the access token. Absent: none is needed. */
  credentials?: readonly ('session' | 'password' | 'none')[];
  /** Follows the required scope in the operation's description. */
  note?: string;
}

const time = z.iso.datetime();
const flag = (description: string) => z.enum(['true', 'false']).default('false').meta({ description });
const issuer = z.string().meta({ description: "The issuer of the user's access tokens." });
const subject = z.string().meta({ description: "The user's name at that issuer." });

const user = z
  .strictObject({
    id: z.uuid(),
    issuer,
    subject,
    role: z.enum(['user', 'administrator']),
    state: z.enum(['invited', 'active', 'disabled']),
    enrolled: z.boolean().meta({ description: 'Whether the user has set a password.' }),
    createdAt: time,
    changedAt: time,
  })
  .meta({ id: 'User' });

const invitation = z
  .strictObject({
    user,
    code: z.string().meta({ description: 'The single-use code that the user sends to POST /v1/enrolments.' }),
    expiresAt: time,
  })
  .meta({ id: 'Invitation' });

const newSession = z
  .strictObject({
    id: z.uuid(),
    secret: z.string().meta({ description: 'The value for the Quorum-Session header. It is returned only once.' }),
    expiresAt: time,
  })
  .meta({ id: 'NewSession' });

const session = z
  .strictObject({
    id: z.uuid(),
    issuer,
    subject,
    node: z.string().meta({ description: 'The node whose gateway opened the session.' }),
    createdAt: time,
    expiresAt: time,
  })
  .meta({ id: 'Session' });

const ledgerReport = z
  .strictObject({
    question: z.enum(QUESTIONS),
    organization: z.string(),
    since: z.string().exactOptional(),
    until: z.string().exactOptional(),
    block: z.int().nullable().meta({ description: 'The last block scanned, or null if scanning has not started.' }),
    rows: z.array(z.record(z.string(), z.unknown())).meta({ description: 'The columns depend on the report.' }),
    more: z.boolean().meta({ description: 'Whether rows were omitted because of `limit`.' }),
  })
  .meta({ id: 'LedgerReport' }) satisfies z.ZodType<Answer>;

const userPath = z.object({ id: z.uuid().meta({ description: 'A user id from GET /v1/users.' }) });
const force = z.object({ force: flag('Proceed even if the user is the last administrator.') });
const ADMINISTRATOR = "Also requires an administrator's session or password.";

/** By `METHOD path`. */
export const operationDetails: Readonly<Record<string, OperationDetails>> = {
  'POST /v1/transfers': {
    headers: z.object({
      'Idempotency-Key': z.string().max(200).optional().meta({
        description:
          'Makes the request safe to retry: requests with the same key and body result in one transfer. 1 to 200 visible ASCII characters.',
      }),
    }),
    credentials: ['session', 'password', 'none'],
    note: "Also requires the user's session or password. The password can be sent in the body instead of a header.",
  },
  'GET /v1/transactions/{id}': {
    path: z.object({ id: z.string().meta({ description: "The transaction's id or hash." }) }),
  },
  'POST /v1/websocket-tickets': { credentials: ['none', 'session'] },

  'POST /v1/sessions': {
    fields: { password: "The caller's password.", seconds: 'The requested lifetime of the session, in seconds.' },
    answers: { 201: { description: 'The session was opened.', body: newSession } },
  },
  'GET /v1/sessions': {
    query: z.object({ all: flag('Return the sessions of all users. Ignored without the scope signer:admin.') }),
    answers: { 200: { description: 'The open sessions.', body: z.strictObject({ sessions: z.array(session) }) } },
  },
  'DELETE /v1/sessions/current': {
    credentials: ['session'],
    answers: { 204: { description: 'The session was closed.' } },
  },
  'DELETE /v1/sessions/{id}': {
    path: z.object({ id: z.uuid().meta({ description: 'A session id from GET /v1/sessions.' }) }),
    answers: { 204: { description: 'The session was revoked.' } },
  },

  'POST /v1/bootstrap': {
    fields: { pin: "The account token's PIN.", password: 'The password to set for the caller.' },
    answers: { 201: { description: 'The first administrator was created.', body: user } },
  },
  'POST /v1/enrolments': {
    fields: { code: 'The invitation code.', password: 'The password to set for the caller.' },
    answers: { 201: { description: 'The user is enrolled.', body: user } },
  },
  'POST /v1/password': {
    fields: { password: 'The current password.', newPassword: 'The new password.' },
    answers: { 204: { description: 'The password was changed.' } },
  },

  'POST /v1/users': {
    credentials: ['session', 'password'],
    note: ADMINISTRATOR,
    fields: {
      issuer: issuer.description!,
      subject: subject.description!,
      role: 'An administrator can also invite users and change the PIN.',
      seconds: 'The lifetime of the invitation, in seconds.',
    },
    answers: { 201: { description: 'The invitation was created.', body: invitation } },
  },
  'GET /v1/users': {
    answers: {
      200: {
        description: 'All users.',
        body: z.strictObject({
          users: z.array(user),
          credentialVersion: z
            .int()
            .meta({ description: '0 before the first bootstrap. Each bootstrap and PIN change raises it.' }),
        }),
      },
    },
  },
  'POST /v1/users/{id}/disable': {
    path: userPath,
    query: force,
    answers: { 200: { description: 'The user was disabled.', body: user } },
  },
  'POST /v1/users/{id}/enable': {
    path: userPath,
    answers: { 200: { description: 'The user was enabled.', body: user } },
  },
  'DELETE /v1/users/{id}': { path: userPath, query: force, answers: { 204: { description: 'The user was deleted.' } } },
  'POST /v1/pin': {
    credentials: ['session', 'password'],
    note: ADMINISTRATOR,
    fields: {
      pin: 'The new PIN. Defaults to a random PIN that is never revealed.',
      changedAtToken: 'Set to true if the PIN was already changed on the HSM. `pin` is then required.',
    },
    answers: {
      200: {
        description: 'The PIN was changed.',
        body: z.strictObject({ version: z.int().meta({ description: 'The version of the stored credential.' }) }),
      },
    },
  },

  'GET /v1/ledger/{question}': {
    path: z.object({ question: z.enum(QUESTIONS).meta({ description: 'The report to return.' }) }),
    query: questionParameters,
    fields: {
      since: 'The start of the time range, inclusive. Defaults to the beginning of the ledger.',
      until: 'The end of the time range, exclusive. Defaults to now.',
      limit: 'The maximum number of rows to return.',
    },
    answers: { 200: { description: 'The report.', body: ledgerReport } },
  },
  'POST /v1/ledger/rescans': {
    fields: { from: 'The first block to scan.', to: 'The last block to scan, inclusive.' },
    answers: { 202: { description: 'The rescan was queued.', body: z.strictObject({ id: z.int() }) } },
  },
};
