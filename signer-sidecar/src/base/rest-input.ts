/** The rules for the query of every REST route. */
import { z } from 'zod';
import { refuseMistypedAddress } from './checksum.ts';
import { invalidParams } from './errors.ts';
import type { RestRoute } from './rest-route.ts';
import { describeIssue } from './schema-issues.ts';

/** RFC 3339, without the year 0 and the offsets from 16 hours on, which Postgres refuses. */
export const timeParameter = z.iso
  .datetime({ offset: true, message: 'must be a time such as 2026-01-31T12:00:00Z' })
  .max(64)
  .refine((text) => !/^0000|[+-](1[6-9]|2\d):\d\d$/.test(text), 'has a year or an offset that does not exist');

const NO_PARAMETERS = z.object({});
const ADDRESS_PARAMETERS = new Set(['token', 'recipient']);

/**
 * Refuses a repeated or invalid parameter, a mistyped address, and an unknown parameter, which its sender may rely on,
 * such as `?dryRun=true` or a filter.
 * @throws RpcError
 */
export function checkQuery({ method, query: schema = NO_PARAMETERS }: RestRoute, query: URLSearchParams): void {
  if (query.size === 0) return;
  for (const name of new Set(query.keys())) {
    const field = name.slice(0, 100);
    if (!Object.hasOwn(schema.shape, name)) {
      const action =
        method === 'GET'
          ? `Remove it from the URL. The route takes ${Object.keys(schema.shape).join(', ') || 'no parameter'}.`
          : 'Remove it from the URL. The fields of a request belong in its JSON body. Nothing was changed.';
      throw invalidParams(`${field}: is not a query parameter of this route`, { field, action });
    }
    if (query.getAll(name).length > 1)
      throw invalidParams(`${field}: is given more than once`, { field, action: 'Send one request for each value.' });
    if (ADDRESS_PARAMETERS.has(name)) refuseMistypedAddress(query.get(name), field);
  }
  parseQuery(schema, query);
}

/** @throws RpcError that names each invalid parameter */
export function parseQuery<Schema extends z.ZodObject>(schema: Schema, query: URLSearchParams): z.output<Schema> {
  const parsed = schema.safeParse(Object.fromEntries(query));
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues
    .map((issue) => `${issue.path.join('.') || 'query'}: ${describeIssue(issue)}`)
    .join('; ');
  throw invalidParams(faults.slice(0, 500), { action: 'Correct the listed query parameters.' });
}
