import type { PayeeList } from '@quorum-operator/common/contracts/payees.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { type Listing, listOutputOption, renderList } from './rows.ts';

const payeeListing: Listing<PayeeList['payees'][number]> = {
  name: 'payees',
  columns: { address: ({ address }) => address, name: ({ name }) => name },
  brief: ['address', 'name'],
};

export const payees: Runnable = command({
  name: 'payees',
  usage: ['[options]'],
  description: `List the names that you can give as a recipient. See docs/policies.md.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_sendTransaction or signer:payments:read.`,
  examples: { 'List the payees': '-n demo-alpha --token-file token.jwt' },
  options: { ...listOutputOption, ...signerGatewayOptions },
  async run(values) {
    const found = await withGateway(values, (gateway) =>
      gateway.call<PayeeList>('GET', '/v1/payees').catch(explainMissingRoute('payees')),
    );
    process.stdout.write(renderList(payeeListing, found.payees, values.output));
    return 0;
  },
});
