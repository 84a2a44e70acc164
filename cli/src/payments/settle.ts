import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { Payment } from '../gateway/responses.ts';
import { renderWarnings } from './amounts.ts';

export const settle: Runnable = command({
  name: 'settle',
  usage: ['ID --as paid|not-paid --reason TEXT [options]'],
  description: `Record whether a payment with the status "unconfirmed" reached its recipient. ID is the payment's id or hash. "paid" is final. "not-paid" frees the reference, so that it can be paid again. A payment whose outcome the chain shows cannot be settled. The command needs your password or session.

Permissions: access to the gateway (docs/gateway-access.md), and the JWT of an administrator with the scope signer:admin.`,
  examples: {
    'Record a payment that the recipient has confirmed':
      '"$ID" --as paid --reason "statement of 3 May" -n demo-alpha --token-file token.jwt',
  },
  arguments: '<id>',
  options: {
    '--as <OUTCOME>': 'paid or not-paid. Required',
    '--reason <TEXT>': 'Evidence to record. Required',
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  once: ['as'],
  async run(values, [id = '']) {
    if (!/^([0-9a-f-]{36}|0x[0-9a-f]{64})$/i.test(id))
      throw new Error('ID must be an id or hash from kubectl quorum payments -o json');
    if (values.as !== 'paid' && values.as !== 'not-paid') throw new Error('--as must be paid or not-paid');
    if (!values.reason) throw new Error('--reason is required: name the evidence for the audit log');
    const body = { paid: values.as === 'paid', reason: values.reason };
    const settled = await withGateway(values, (gateway) =>
      withProof(values, (proof) =>
        gateway.call<Required<Pick<Payment, 'id' | 'settlement' | 'warnings'>>>(
          'POST',
          `/v1/transactions/${id}/settle`,
          body,
          proof,
        ),
      ),
    );
    const { by, at } = settled.settlement;
    const text = `Payment ${settled.id} was settled as ${body.paid ? 'paid' : 'not paid'} by ${personText(by)} at ${at}.`;
    process.stdout.write(values.output === 'json' ? printableJson(settled) : `${printable(text)}\n`);
    process.stderr.write(renderWarnings(settled.warnings));
    return 0;
  },
});
