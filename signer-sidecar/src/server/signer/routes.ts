import type { RestRoute } from '../../base/rest-route.ts';
import { accountRoutes } from '../../features/accounts/routes.ts';
import { approvalRoutes } from '../../features/approvals/routes.ts';
import { auditRoutes } from '../../features/audit/routes.ts';
import { transactionRoutes } from '../../features/payments/history-routes.ts';
import { settlementRoutes } from '../../features/payments/settlement-routes.ts';
import { replacementRoutes } from '../../features/replacements/routes.ts';
import type { SignerContext } from '../../features/sending/context.ts';
import { transferRoutes } from '../../features/transfers/routes.ts';
import { openApiRoute } from './openapi.ts';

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
