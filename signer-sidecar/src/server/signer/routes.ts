import type { Caller } from '../../base/caller.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import { accountRoutes } from '../../features/accounts/routes.ts';
import { accessByRequest } from '../../features/approvals/outcome-access.ts';
import { approvalRoutes } from '../../features/approvals/routes.ts';
import type { CheckpointKey } from '../../features/audit/checkpoints.ts';
import { auditRoutes } from '../../features/audit/routes.ts';
import { assetRoute } from '../../features/balances/asset-route.ts';
import { balanceRoutes } from '../../features/balances/routes.ts';
import { callRoutes } from '../../features/calls/routes.ts';
import { freezeViews } from '../../features/changes/freeze-views.ts';
import { withoutQuorum } from '../../features/changes/guard.ts';
import { proposalVotes } from '../../features/changes/proposal-votes.ts';
import { Quorum } from '../../features/changes/quorum.ts';
import { type ChangeServices, changeRoutes } from '../../features/changes/routes.ts';
import { databaseRoutes } from '../../features/database/routes.ts';
import { eventRoutes } from '../../features/events/routes.ts';
import { freezeRoutes } from '../../features/freezes/routes.ts';
import { transactionRoutes } from '../../features/history/routes.ts';
import { settlementRoutes } from '../../features/history/settlement-routes.ts';
import { ledgerRoutes } from '../../features/ledger/routes.ts';
import { payeeRoutes } from '../../features/payees/list-route.ts';
import { proposalRoutes } from '../../features/payees/proposal-routes.ts';
import { fileApprover, paymentFileRoutes } from '../../features/payment-files/routes.ts';
import { readsAllPayments } from '../../features/payments/access.ts';
import { policyRoutes } from '../../features/policies/routes.ts';
import { fillGaps } from '../../features/repair/nonce-gaps.ts';
import { replacementRoutes } from '../../features/replacements/routes.ts';
import { reportRoutes } from '../../features/reports/routes.ts';
import { statementRoutes } from '../../features/statements/routes.ts';
import { ticketRoutes } from '../../features/tickets/routes.ts';
import type { Tickets } from '../../features/tickets/tickets.ts';
import { transferRoutes } from '../../features/transfers/routes.ts';
import { recordingAdminScope } from '../../features/users/admin-scopes.ts';
import { callerRoute } from '../../features/users/caller-route.ts';
import { namingUsers } from '../../features/users/names.ts';
import { requiringProof } from '../../features/users/proof-guard.ts';
import { type CredentialServices, credentialRoutes } from '../../features/users/routes.ts';
import { openApiRoute } from './openapi.ts';
import type { SignerServices } from './signer.ts';

export interface RouteParts {
  readonly context: SignerServices;
  readonly tickets: Tickets;
  readonly changes: ChangeServices;
  /** Absent if users do not unlock the account token. */
  readonly users: CredentialServices | undefined;
  /** Absent without a service token. */
  readonly reportKey: CheckpointKey | undefined;
  /** Default: true. */
  readonly hasLedger?: boolean | undefined;
}

/** Lists the REST routes of all features, for the gateway and for the OpenAPI document. */
export function signerRoutes({ context, tickets, changes, users, reportKey, hasLedger }: RouteParts): RestRoute[] {
  const { store, organization } = context;
  const named = (feature: RestRoute[]): RestRoute[] => feature.map((route) => namingUsers(context, route));
  const confirmed = context.policies?.confirmed;
  const byConfirmedRules = (feature: RestRoute[]): RestRoute[] =>
    feature.map((route) => ({
      ...route,
      async handle(request) {
        if (route.method === 'GET') await confirmed?.load();
        return (
          confirmed?.serve(request.caller, (caller) => route.handle({ ...request, caller })) ?? route.handle(request)
        );
      },
    }));
  const authenticate = (caller: Caller, method: string): Promise<string[]> =>
    context.authorization.authenticate(caller, context.accounts.known()[0]!, { kind: 'message', method });
  const quorum = users && new Quorum(changes, users.organization);
  const votes = proposalVotes({ ...changes, policies: context.policies, authenticate });
  // Reports, policies and the audit log get no names, because they are signed or hashed as they are.
  const routes = [
    named(accountRoutes(context, (caller) => freezeViews(context, readsAllPayments(caller)))),
    named(byConfirmedRules(approvalRoutes(context, fileApprover(context)))),
    [assetRoute(context)],
    auditRoutes(store),
    named(balanceRoutes(context)),
    named(byConfirmedRules(callRoutes(context))),
    quorum ? named(changeRoutes(changes, quorum)) : [],
    users ? named(credentialRoutes(users)) : [],
    databaseRoutes(context),
    named(eventRoutes(context)),
    named(freezeRoutes({ ...context, signer: changes.signer })),
    ledgerRoutes(store, organization, hasLedger),
    paymentFileRoutes(context),
    byConfirmedRules(payeeRoutes(context)),
    quorum ? named(proposalRoutes(votes, () => BigInt(context.chainConfig.chainId))) : [],
    policyRoutes(store, organization),
    named(replacementRoutes({ ...context, fillGaps: (account, nonce) => fillGaps(context, account, nonce) })),
    reportKey ? reportRoutes(context, organization, reportKey) : [],
    named(settlementRoutes(context)),
    statementRoutes(context),
    ticketRoutes(tickets),
    named(transactionRoutes(context, accessByRequest(context, users !== undefined))),
    named(byConfirmedRules(transferRoutes(context))),
  ]
    .flatMap((feature) => feature.map((route) => requiringProof(context, route)))
    .map((route) => quorum?.protect(route) ?? withoutQuorum(route));
  routes.push(namingUsers(context, callerRoute(context, routes)));
  return [...routes.map((route) => recordingAdminScope(context, route)), openApiRoute(routes)];
}
