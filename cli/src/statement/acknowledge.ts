import type { Acknowledged } from '@quorum-operator/common/contracts/statement.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { count } from '../base/table.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';

export const acknowledge: Runnable = command({
  name: 'acknowledge',
  usage: ['HASH|BLOCK --reason TEXT [options]'],
  description: `Record the reason for a debit that the signer did not authorize, and end its alert. Name an UNRECORDED debit of the statement by its transaction, and an UNEXPLAINED one by its last block. The reason is final. The command needs your password or session.

Permissions: access to the gateway (docs/gateway-access.md), and the JWT of an administrator with the scope signer:admin.`,
  examples: {
    "Explain an issuer's clawback":
      '"$HASH" --token "$TOKEN" --reason "court order 17" -n demo-alpha --token-file token.jwt',
  },
  arguments: '<debit>',
  options: {
    '--reason <TEXT>': 'Explanation for the statement and the audit log. Required',
    '--account <ACCOUNT>': "Account, by name or address. Default: the signer's only account",
    '--token <ADDRESS>': ["ERC-20 contract, or native for the chain's coin", 'native'],
    '--log-index <N>': 'Select one of several debits in the transaction',
    '--all': 'Select all of them',
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  once: ['account', 'token', 'log-index'],
  async run(values, [debit = '']) {
    const { account, token, reason, all, 'log-index': log } = values;
    if (!/^(\d{1,15}|0x[0-9a-f]{64})$/i.test(debit))
      throw new Error('the debit must be a transaction hash or a block number from kubectl quorum statement');
    if (log !== undefined && !/^\d+$/.test(log))
      throw new Error('--log-index must be the number of a log in the statement');
    if (!reason) throw new Error('--reason is required: explain the debit for the audit log');
    const name = debit.length === 66 ? { hash: debit, logIndex: log && Number(log) } : { block: Number(debit) };
    const body = { account, token, reason, all, ...name };
    const done = await withGateway(values, (gateway) =>
      withProof(values, (proof) => gateway.call<Acknowledged>('POST', '/v1/statement/acknowledge', body, proof)).catch(
        explainMissingRoute('acknowledgements'),
      ),
    );
    const { by, at, reason: stored } = done.acknowledgement;
    const text = `${personText(by)} acknowledged ${count(done.count, 'debit')} of ${done.amountText} at ${at}: ${stored}`;
    process.stdout.write(values.output === 'json' ? printableJson(done) : `${printable(text)}\n`);
    return 0;
  },
});
