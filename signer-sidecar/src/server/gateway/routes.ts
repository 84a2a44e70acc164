/** All of REST at a door that signs. */

import type { RestRoute } from '../../base/rest-route.ts';
import type { SignerContext } from '../../domain/signing/transactions/context.ts';
import { openApiRoute } from './openapi.ts';
import { transferRoutes } from './rest-transfers.ts';

/** @param more routes about users and sessions, where users open the account's token, about tickets and the ledger, and about reports, where there is a service token */
export function signerRoutes(context: SignerContext, more: readonly RestRoute[]): RestRoute[] {
  const routes = [...more, ...transferRoutes(context)];
  return [...routes, openApiRoute(routes)];
}
