import { statement, statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { statementCsv } from '@quorum-operator/common/formats/statement-csv.ts';
import { z } from 'zod';
import { invalidParams, throwDatabaseError } from '../../base/errors.ts';
import { parseQuery, timeParameter } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { address } from '../../base/rest-shared.ts';
import { ADMIN_SCOPE, PAYMENTS_SCOPE } from '../../base/scopes.ts';
import type { Stream } from '../../base/streamed-response.ts';
import { type Account, type Accounts, namedAccount } from '../accounts/accounts.ts';
import type { StatementContext } from './holdings.ts';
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
});

export function statementRoutes(context: StatementContext): RestRoute[] {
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
        const { account, token, since, until, zero, format } = parseQuery(statementQuery, request.query);
        if (since !== undefined && until !== undefined && Date.parse(since) >= Date.parse(until))
          throw invalidParams('until: must be later than since', { field: 'until', action: 'Correct the period.' });
        const query = {
          ...{ account: accountOf(context.accounts, account), since, until, withDecoys: zero === 'true' },
          token: token === 'native' ? NATIVE : token.toLowerCase(),
        };
        const { render, mediaType } = FORMATS[format];
        const stream: Stream = (write) => writeStatement(context, query, render, write).catch(throwDatabaseError);
        return { status: 200, stream, headers: { 'content-type': mediaType } };
      },
    }),
  ];
}

function accountOf(accounts: Accounts, name: string | undefined): Account {
  const known = accounts.known();
  const current = accounts.list().at(-1) ?? known[0]!;
  return name === undefined && accounts.lineage(current).length === known.length ? current : namedAccount(known, name);
}
