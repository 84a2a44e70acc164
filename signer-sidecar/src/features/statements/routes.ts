import { acknowledged, statement, statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { statementCsv } from '@quorum-operator/common/formats/statement-csv.ts';
import { isTimeZone } from '@quorum-operator/common/formats/zoned-time.ts';
import { z } from 'zod';
import { databaseError, invalidParams, throwDatabaseError } from '../../base/errors.ts';
import { parseQuery, timeParameter } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { address, requiredReason } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { ReaderGoneError, type Stream } from '../../base/streamed-response.ts';
import { type Account, type Accounts, namedAccount } from '../accounts/accounts.ts';
import { checked } from '../payees/names.ts';
import { type AcknowledgeContext, acknowledgeDebits } from './acknowledge.ts';
import { NATIVE } from './scan.ts';
import { writeStatement } from './statement.ts';

const FORMATS = {
  json: { render: statementJson, mediaType: 'application/json' },
  csv: { render: statementCsv, mediaType: 'text/csv; charset=utf-8' },
};

const statementQuery = z.strictObject({
  account: z.string().min(1).max(64).optional().meta({
    description: 'The name or address of any key of the account. Required if the signer has several accounts.',
  }),
  token: z
    .union([address, z.literal('native')], 'must be an address or native')
    .default('native')
    .meta({ description: "The token's address, or the native coin." }),
  since: timeParameter.optional().meta({ description: 'Include blocks from this time on. Defaults to the genesis.' }),
  until: timeParameter.optional().meta({ description: 'Include blocks before this time. Defaults to all.' }),
  zero: z
    .enum(['true', 'false'])
    .default('false')
    .meta({ description: "Include other senders' zero-value transfers." }),
  format: z.enum(['json', 'csv']).default('json').meta({ description: 'The format of the response.' }),
  timeZone: z
    .string()
    .max(64)
    .refine(isTimeZone, 'must be a time zone such as Europe/Berlin')
    .default('UTC')
    .meta({ description: 'The time zone of the times in CSV.' }),
});

const acknowledgeBody = statementQuery
  .pick({ account: true, token: true })
  .extend({
    hash: z
      .string()
      .regex(/^0x[0-9a-fA-F]{64}$/, 'must be 0x and 64 hex digits')
      .optional()
      .meta({ description: 'The transaction of an unrecorded debit.' }),
    logIndex: z.int32().min(0).optional().meta({ description: "Selects one of the transaction's debits." }),
    all: z.boolean().optional().meta({ description: "Selects all of the transaction's debits in this token." }),
    block: z.int().min(0).optional().meta({ description: 'Instead of `hash`, the block of a difference.' }),
    reason: requiredReason
      .regex(/\S/, 'must not be blank')
      .meta({ description: 'The explanation, for the statement and the audit log.' }),
  })
  .refine(({ hash, block }) => (hash === undefined) !== (block === undefined), 'must have either hash or block');

const tokenOf = (name: string): string => (name === 'native' ? NATIVE : checked(name, 'token'));

export function statementRoutes(context: AcknowledgeContext): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/statement',
      scope: ADMIN_SCOPE,
      readerScope: PAYMENTS_SCOPE,
      summary: "Returns an account's opening balance, credits, debits and closing balance, from the chain.",
      query: statementQuery,
      responses: { 200: { description: 'The statement. A failure aborts the connection.', body: statement } },
      async handle(request) {
        const { account, token, since, until, zero, format, timeZone } = parseQuery(statementQuery, request.query);
        if (since !== undefined && until !== undefined && Date.parse(since) >= Date.parse(until))
          throw invalidParams('until: must be later than since', { field: 'until', action: 'Correct the period.' });
        const query = {
          ...{ account: accountOf(context.accounts, account), since, until, withDecoys: zero === 'true' },
          token: tokenOf(token),
          hasLeft: request.hasLeft,
        };
        const { render, mediaType } = FORMATS[format];
        const stream: Stream = (write) =>
          writeStatement(context, query, (head) => render(head, timeZone), write).catch((error: unknown) => {
            throw error instanceof ReaderGoneError ? error : databaseError(error);
          });
        return { status: 200, stream, headers: { 'content-type': mediaType } };
      },
    }),
    route({
      method: 'POST',
      path: '/v1/statement/acknowledge',
      quorum: 'notNeeded',
      scope: ADMIN_SCOPE,
      summary: 'Records the reason for an unrecorded or unexplained debit, which ends its alert.',
      note: "Also requires the administrator's session or password.",
      credentials: ['session', 'password'],
      body: acknowledgeBody,
      responses: { 200: { description: 'The acknowledged debits.', body: acknowledged } },
      async handle({ body, caller }) {
        const account = accountOf(context.accounts, body.account);
        const request = { ...body, account, token: tokenOf(body.token), hash: body.hash?.toLowerCase() };
        return { status: 200, body: await acknowledgeDebits(context, caller, request).catch(throwDatabaseError) };
      },
    }),
  ];
}

function accountOf(accounts: Accounts, name: string | undefined): Account {
  const known = accounts.known();
  const current = accounts.list().at(-1) ?? known[0]!;
  return name === undefined && accounts.lineage(current).length === known.length ? current : namedAccount(known, name);
}
