import { databaseUnavailable, throwDatabaseError } from '../../base/errors.ts';
import type { RestRequest, RestRoute } from '../../base/rest-route.ts';
import type { StopRecovery } from '../freezes/recovery.ts';
import type { RecentStops } from './recent-stops.ts';

/** Actions that only stop. They need not wait for a restore, and must be possible before signing resumes. */
const STOPS: ReadonlySet<RestRoute['quorum']> = new Set(['freeze', 'freezeAll', 'disable', 'revokeSession'] as const);

/**
 * Wraps a route that writes, so that it acts only on restored stops, and succeeds only when this gateway has a copy of
 * the stops that it made or lifted.
 */
export function keepingStops(
  route: RestRoute,
  { stops, recovery }: { readonly stops: RecentStops; readonly recovery: StopRecovery | undefined },
): RestRoute {
  if (recovery === undefined || route.method === 'GET' || route.signs) return route;
  const copy = (): Promise<string> => stops.copy().catch(throwDatabaseError);
  const handle = async (request: RestRequest) => {
    const server = await copy();
    if (!STOPS.has(route.quorum)) await recovery.awaitRestored(server);
    const response = await route.handle(request);
    if ((await copy()) !== server)
      throw databaseUnavailable(new Error('the database server changed during the request'));
    return response;
  };
  return { ...route, handle };
}
