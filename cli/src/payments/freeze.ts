import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { User } from '../gateway/responses.ts';

interface Account {
  readonly name: string;
  readonly address: string;
  readonly frozen?: { readonly since: string; readonly by: User; readonly reason?: string };
}

const PERMISSIONS =
  'Permissions: access to the gateway (docs/gateway-access.md), and the JWT of an administrator with the scope signer:admin.';

export const freeze: Runnable = command({
  name: 'freeze',
  usage: ['ACCOUNT [options]'],
  description: `Stop all signing for an account, given by name or address. Once the command succeeds, no gateway signs anything new for a user. Transactions that are already signed are still sent. The command needs no password.

${PERMISSIONS}`,
  examples: {
    'Freeze the account named default': 'default --reason "suspected fraud" -n demo-alpha --token-file token.jwt',
  },
  arguments: '<account>',
  options: { '--reason <TEXT>': 'Reason to record', ...outputOption, ...signerGatewayOptions },
  async run(values, [account = '']) {
    const path = `${pathOf(account)}/freeze`;
    const changed = await withGateway(values, (gateway) =>
      gateway.call<Account>('POST', path, { reason: values.reason }),
    );
    process.stdout.write(values.output === 'json' ? printableJson(changed) : renderAccount(changed));
    return 0;
  },
});

export const unfreeze: Runnable = command({
  name: 'unfreeze',
  usage: ['ACCOUNT [options]'],
  description: `Resume signing for a frozen account, given by name or address. The command needs your password or session.

${PERMISSIONS}`,
  examples: { 'Unfreeze the account named default': 'default -n demo-alpha --token-file token.jwt' },
  arguments: '<account>',
  options: { ...outputOption, ...proofOptions, ...signerGatewayOptions },
  async run(values, [account = '']) {
    const path = `${pathOf(account)}/unfreeze`;
    const changed = await withGateway(values, (gateway) =>
      withProof(values, (proof) => gateway.call<Account>('POST', path, undefined, proof)),
    );
    process.stdout.write(values.output === 'json' ? printableJson(changed) : renderAccount(changed));
    return 0;
  },
});

function pathOf(account: string): string {
  if (!/^[\w-]{1,64}$/.test(account))
    throw new Error("ACCOUNT must be a name in the HsmSigner's spec.keys, or an address");
  return `/v1/accounts/${account}`;
}

function renderAccount({ name, address, frozen }: Account): string {
  const reason = frozen?.reason === undefined ? '' : ` Reason: ${frozen.reason}`;
  const state =
    frozen === undefined ? 'is not frozen.' : `was frozen by ${frozen.by.subject} at ${frozen.since}.${reason}`;
  return `${printable(`Account ${name} (${address}) ${state}`)}\n`;
}
