import { type PayeeList, payeeList } from '@quorum-operator/common/contracts/payees.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { loadedPayees, type PayeeContext } from './names.ts';

function listOf(context: PayeeContext): PayeeList {
  const payees = Array.from(loadedPayees(context).names, ([address, name]) => ({ name, address }));
  const own = context.policies?.engine.snapshot()?.ownPayees;
  if (own === undefined) return { payees };
  return {
    payees: payees.map((payee) => ({ ...payee, source: own.spec.names.has(payee.address) ? 'spec' : 'organization' })),
    selfService: true,
    conflicts: [...own.conflicts],
  };
}

export function payeeRoutes(context: PayeeContext): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/payees',
      scope: 'rpc://eth_sendTransaction',
      readerScope: PAYMENTS_SCOPE,
      summary: "Lists the payees in spec.payees of the HsmSigner, and the organization's own.",
      responses: { 200: { description: 'The payees, in the declared order.', body: payeeList } },
      handle: async () => ({ status: 200, body: listOf(context) }),
    }),
  ];
}
