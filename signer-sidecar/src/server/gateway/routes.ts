import type { RestRoute } from '../../base/rest-route.ts';
import type { SignerContext } from '../../domain/signing/transactions/context.ts';
import { openApiRoute } from './openapi.ts';
import { transferRoutes } from './rest-transfers.ts';

/** @param more the routes that depend on the gateway's setup: credentials, tickets, reports and the ledger */
export function signerRoutes(context: SignerContext, more: readonly RestRoute[]): RestRoute[] {
  const routes = [...more, ...transferRoutes(context)];
  return [...routes, openApiRoute(routes)];
}
