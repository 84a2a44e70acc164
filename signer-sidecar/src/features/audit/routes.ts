import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { databaseError, noSuchRecord } from '../../base/errors.ts';
import { parseQuery } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { AUDIT_SCOPE } from '../../base/scopes.ts';
import { exportAudit, UnknownCheckpointError } from './export.ts';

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

export function auditRoutes(store: Store): RestRoute[] {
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
          exportAudit(store, write, { after, limit, tail: tail === 'true' }).catch((error: unknown) => {
            if (!(error instanceof UnknownCheckpointError)) throw databaseError(error);
            throw noSuchRecord(`checkpoint ${after}`, 'Set after to the number of a checkpoint in an earlier export.');
          });
        return { status: 200, stream, headers: { 'content-type': NDJSON } };
      },
    }),
  ];
}
