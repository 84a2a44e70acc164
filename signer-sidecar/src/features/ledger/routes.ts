import {
  LEDGER_QUERIES,
  type LedgerQueryName,
  type LedgerQueryResult,
} from '@quorum-operator/common/contracts/ledger-queries.ts';
import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { invalidParams, ledgerDisabled } from '../../base/errors.ts';
import { parseQuery, timeParameter as time } from '../../base/rest-input.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { queryReport } from './queries.ts';
import { LedgerStore } from './store.ts';

const MAX_ROWS = 10_000;

const reportQuery = z.strictObject({
  since: time
    .optional()
    .meta({ description: 'The start of the time range, inclusive. Defaults to the beginning of the ledger.' }),
  until: time.optional().meta({ description: 'The end of the time range, exclusive. Defaults to now.' }),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(MAX_ROWS)
    .default(1_000)
    .meta({ description: 'The maximum number of rows to return.' }),
});

const reportSchema = z
  .strictObject({
    question: z.enum(LEDGER_QUERIES),
    organization: z.string(),
    since: z.string().exactOptional(),
    until: z.string().exactOptional(),
    block: z.int().nullable().meta({ description: 'The last block scanned, or null if scanning has not started.' }),
    missing: z
      .array(
        z.strictObject({
          from: z.int(),
          to: z.int().meta({ description: 'The last missing block, inclusive.' }),
          after: z.string().nullable().meta({ description: 'The time of the stored block before them, if any.' }),
          before: z.string().nullable().meta({ description: 'The time of the stored block after them, if any.' }),
          pending: z.boolean().meta({
            description:
              'Whether the blocks will be read. Otherwise they are before the retention period or the start block.',
          }),
        }),
      )
      .meta({ description: 'Blocks that may lie in the time range, but that the ledger does not hold.' }),
    rows: z.array(z.record(z.string(), z.unknown())).meta({ description: 'The columns depend on the report.' }),
    more: z.boolean().meta({ description: 'Whether rows were omitted because of `limit`.' }),
  })
  .meta({ id: 'LedgerReport' }) satisfies z.ZodType<LedgerQueryResult>;

export const READ_SCOPE = 'ledger:read';
export const ADMIN_SCOPE = 'ledger:admin';

export function ledgerRoutes(store: Store, organization: string, enabled = true): RestRoute[] {
  const report = route({
    method: 'GET',
    path: '/v1/ledger/{question}',
    scope: READ_SCOPE,
    summary: 'Returns a ledger report for a time range: accounts, nodes, rates, contracts, connections or consensus.',
    params: z.object({ question: z.enum(LEDGER_QUERIES).meta({ description: 'The report to return.' }) }),
    query: reportQuery,
    responses: { 200: { description: 'The report.', body: reportSchema } },
    handle: async ({ params, query }) => {
      if (!enabled) throw ledgerDisabled();
      const name = params.question as LedgerQueryName;
      if (!LEDGER_QUERIES.includes(name)) {
        throw invalidParams(`unknown ledger report ${name}`, { action: `Use one of ${LEDGER_QUERIES.join(', ')}.` });
      }
      return { status: 200, body: await queryReport(store, organization, name, parseQuery(reportQuery, query)) };
    },
  });
  const rescan = route({
    method: 'POST',
    path: '/v1/ledger/rescans',
    quorum: 'notNeeded',
    scope: ADMIN_SCOPE,
    summary: 'Rescans a range of blocks and replaces the data stored for it.',
    body: z.strictObject({ from: z.int().min(0), to: z.int().min(0) }),
    fields: { from: 'The first block to scan.', to: 'The last block to scan, inclusive.' },
    responses: { 202: { description: 'The rescan was queued.', body: z.strictObject({ id: z.int() }) } },
    handle: async ({ body: { from, to } }) => {
      if (!enabled) throw ledgerDisabled();
      if (to < from)
        throw invalidParams('"to" must not be less than "from"', {
          action: 'Set "from" to the first block of the range and "to" to the last.',
        });
      return { status: 202, body: { id: await new LedgerStore(store).requestRescan(from, to) } };
    },
  });
  return [report, rescan];
}
