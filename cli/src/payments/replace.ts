import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';

interface Replacement {
  readonly account: string;
  readonly nonce: number;
  readonly hash: string;
  readonly gasPrice: string;
  readonly cancel: boolean;
  readonly next?: number;
  readonly held?: true;
}

export const replace: Runnable = command({
  name: 'replace',
  usage: ['ID [options]'],
  description: `Send an unmined transaction again at a higher gas price, or cancel it. ID is its id, its hash, or ACCOUNT:NONCE. It keeps its id, idempotency key and reference. The earlier transaction can still be mined instead, so check the outcome with kubectl quorum payments. A transaction that the signer still holds is cancelled at once, also where gas is free or the account is frozen. The command needs your password or session.

Permissions: access to the gateway (docs/gateway-access.md), and the JWT of the sender or an administrator, with the scope rpc://eth_sendTransaction.`,
  examples: {
    "Offer the network's price for nonce 7 and for those that wait behind it":
      'default:7 --following -n demo-alpha --token-file token.jwt',
    'Cancel a payment': '"$ID" --cancel -n demo-alpha --token-file token.jwt',
  },
  arguments: '<id>',
  options: {
    '--cancel': 'Send an empty transaction with the same nonce instead',
    '--gas-price <WEI>': "Wei per gas. Default: the network's price, and at least a tenth more than before",
    '--following': "Also reprice the account's later transactions that offer too little",
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  async run(values, [id = '']) {
    if (!/^([0-9a-f-]{36}|0x[0-9a-f]{64}|[\w-]+:\d+)$/i.test(id))
      throw new Error('ID must be an id or hash from kubectl quorum payments -o json, or ACCOUNT:NONCE');
    const replacements: Replacement[] = [];
    try {
      await withGateway(values, (gateway) =>
        withProof(values, async (proof) => {
          for (let target: string | undefined = id; target !== undefined; ) {
            const body = { cancel: values.cancel && target === id, gasPrice: values['gas-price'] };
            const sent: Replacement = await gateway.call('POST', `/v1/transactions/${target}/replace`, body, proof);
            replacements.push(sent);
            target = values.following ? nextOf(sent) : undefined;
          }
        }),
      );
    } finally {
      process.stdout.write(values.output === 'json' ? printableJson({ replacements }) : render(replacements));
    }
    return 0;
  },
});

const nextOf = (last: Replacement | undefined): string | undefined =>
  last?.next === undefined ? undefined : `${last.account}:${last.next}`;

function render(replacements: readonly Replacement[]): string {
  const lines = replacements.map(({ nonce, cancel, gasPrice, hash, held }) =>
    held && cancel
      ? `Cancelled the held transaction ${hash} with nonce ${nonce}.`
      : `${held ? 'Stored' : 'Sent'} ${cancel ? 'a cancellation' : 'a replacement'} for nonce ${nonce} at ${gasPrice} wei per gas, as transaction ${hash}.`,
  );
  const next = nextOf(replacements.at(-1));
  if (next !== undefined) lines.push(`Transaction ${next} also offers too little, and was not replaced.`);
  return lines.map((line) => `${printable(line)}\n`).join('');
}
