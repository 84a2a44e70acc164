import { z } from 'zod';
import { databaseError, noSuchRecord } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { withDatabaseErrors } from '../../base/rest-shared.ts';
import { policyVersion } from '../policies/history.ts';
import type { SignerContext } from '../sending/context.ts';
import { exportAudit, UnknownCheckpointError } from './export.ts';

/** This scope permits nothing else. */
const AUDIT_SCOPE = 'audit:read';

const NDJSON = 'application/x-ndjson';

const exportQuery = z.strictObject({
  after: z.coerce.number().int().min(0).default(0).meta({ description: 'The last checkpoint number that you have.' }),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .optional()
    .meta({ description: 'The maximum number of checkpoints. Defaults to all.' }),
  tail: z
    .enum(['true', 'false'])
    .default('false')
    .meta({ description: 'Append the entries that no checkpoint covers yet.' }),
});

const versionResponse = z.strictObject({
  version: z.string(),
  firstUsedAt: z.iso.datetime(),
  document: z.string().meta({ description: 'The policies as canonical JSON. Its SHA-256 is the version.' }),
});

export function auditRoutes(context: Pick<SignerContext, 'store' | 'organization'>): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/audit',
      scope: AUDIT_SCOPE,
      summary: 'Exports the audit log.',
      query: exportQuery,
      responses: {
        200: { description: 'The export. A failure aborts the connection.', body: z.string(), mediaType: NDJSON },
      },
      async handle({ query }) {
        const { after, limit = Number.MAX_SAFE_INTEGER, tail } = parseQuery(exportQuery, query);
        const stream = (write: (line: string) => Promise<void>): Promise<unknown> =>
          exportAudit(context.store, write, { after, limit, tail: tail === 'true' }).catch((error: unknown) => {
            if (!(error instanceof UnknownCheckpointError)) throw databaseError(error);
            throw noSuchRecord(`checkpoint ${after}`, 'Set after to the number of a checkpoint in an earlier export.');
          });
        return { status: 200, stream, headers: { 'content-type': NDJSON } };
      },
    }),
    route({
      method: 'GET',
      path: '/v1/policies/{version}',
      scope: AUDIT_SCOPE,
      summary: 'Returns the policies that an audit entry or a transaction names.',
      params: z.object({ version: z.string().meta({ description: 'The value of policyVersion.' }) }),
      responses: { 200: { description: 'The policy version.', body: versionResponse } },
      async handle({ params }) {
        const { store, organization } = context;
        const found = await withDatabaseErrors(() => policyVersion(store, organization, params.version!));
        if (found === undefined) throw noSuchRecord('this policy version', 'Use the policyVersion of an audit entry.');
        return { status: 200, body: found };
      },
    }),
  ];
}
