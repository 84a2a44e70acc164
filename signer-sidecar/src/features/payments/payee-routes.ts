import { payeeList } from '@quorum-operator/common/contracts/payees.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { loadedPayees, type PayeeContext } from './payees.ts';

export function payeeRoutes(context: PayeeContext): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/payees',
      scope: 'rpc://eth_sendTransaction',
      readerScope: PAYMENTS_SCOPE,
      summary: 'Lists the names and addresses in spec.payees of the HsmSigner.',
      responses: { 200: { description: 'The payees, in the declared order.', body: payeeList } },
      handle: async () => ({
        status: 200,
        body: { payees: Array.from(loadedPayees(context).names, ([address, name]) => ({ name, address })) },
      }),
    }),
  ];
}
