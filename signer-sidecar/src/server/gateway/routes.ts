import type { RestRoute } from '../../base/rest-route.ts';
import type { SignerContext } from '../../domain/signing/transactions/context.ts';
import { openApiRoute } from './openapi.ts';
import { accountRoutes } from './rest-accounts.ts';
import { approvalRoutes } from './rest-approvals.ts';
import { auditRoutes } from './rest-audit.ts';
import { replacementRoutes } from './rest-replacements.ts';
import { settlementRoutes } from './rest-settlements.ts';
import { transactionRoutes } from './rest-transactions.ts';
import { transferRoutes } from './rest-transfers.ts';

/** @param more the routes that depend on the gateway's setup: credentials, tickets, reports and the ledger */
export function signerRoutes(context: SignerContext, more: readonly RestRoute[]): RestRoute[] {
  const routes = [
    ...more,
    ...[
      transferRoutes,
      transactionRoutes,
      settlementRoutes,
      replacementRoutes,
      approvalRoutes,
      accountRoutes,
      auditRoutes,
    ].flatMap((routesOf) => routesOf(context)),
  ];
  return [...routes, openApiRoute(routes)];
}
