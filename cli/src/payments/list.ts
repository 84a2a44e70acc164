import { statusOf } from '@quorum-operator/common/contracts/payment-status.ts';
import { COIN } from '@quorum-operator/common/ethereum/amounts.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { timeRange } from '../base/durations.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { limitOf, limitOption, readPages } from '../gateway/pages.ts';
import type { Payment } from '../gateway/responses.ts';
import { amountColumns, amountOf, gasFeeOf, inTokenUnits } from './amounts.ts';
import { partiesOf, withName } from './parties.ts';
import { nameColumns, peopleText } from './people.ts';
import { type Listing, listOutputOption, renderList } from './rows.ts';
import { numberOf, stated } from './typed-amount.ts';

export const payments: Runnable = command({
  name: 'payments',
  usage: ['[options]'],
  description: `List your payments, newest first. Only the statuses "paid" and "minted" mean that funds moved. The json and csv formats have more fields than the table. See docs/payments.md.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_getTransactionByHash or signer:payments:read.`,
  examples: {
    'Find out who paid an invoice': '--all --reference acme/invoice-4711 -n demo-alpha --token-file token.jwt',
    'Write the last 30 days for a spreadsheet':
      '--all --since 30d -n demo-alpha --token-file token.jwt -o csv > payments.csv',
  },
  options: {
    '--all': 'List the payments of all users. Needs the scope signer:payments:read or signer:admin',
    '--user <SUBJECT>': 'Select payments that this user requested. Implies --all',
    '--approver <SUBJECT>': 'Select payments that this user approved. Your own subject needs no --all',
    '--account <ACCOUNT>': 'Select payments from this account, by name or address',
    '--token <ADDRESS>': "Select payments of this ERC-20 contract, or native for the chain's coin",
    '--recipient <RECIPIENT>': 'Select payments to this address, or to this payee at any address that it has had',
    '--search <TEXT>': "Select payments with this text in their reference or their payee's name, in any letter case",
    '--reference <TEXT>': 'Select payments with this reference, or one that looks the same',
    '--amount <N>': 'Select payments of exactly this amount',
    '--min-amount <N>': 'Select payments of at least this amount',
    '--max-amount <N>': 'Select payments of at most this amount',
    '--units <UNITS>': 'Unit of the three amount options: token or base. They need this option and --token',
    '--operation <NAME>': 'Select only transfer or only mint',
    '--policy-version <HASH>': 'Select payments that this version of the policies allowed',
    '--state <STATE>': 'Select transactions in this state: signed, sent, mined, replaced or failed',
    '--since <TIME>': 'Start of the time range, as an RFC 3339 time or an age such as 90s, 1h30m or 1w',
    '--until <TIME>': 'End of the time range, exclusive, in the same form',
    ...limitOption,
    ...listOutputOption,
    ...signerGatewayOptions,
  },
  once: [
    'user',
    'approver',
    'account',
    'token',
    'recipient',
    'search',
    'reference',
    'amount',
    'units',
    'operation',
    'policy-version',
    'state',
  ],
  async run(values) {
    const { user, approver, account, token, recipient, search, reference, state, since, until } = values;
    const filters = {
      payments: 'true',
      all: String(values.all || user !== undefined),
      ...{ user, approver, account, token, recipient, search, reference, state },
      operation: values.operation,
      ...(await amountFilters(values)),
      policyVersion: values['policy-version'],
      ...timeRange({ since, until }, new Date()),
    };
    const limit = limitOf(values.limit);
    const found = await withGateway(values, (gateway) => readPages<Payment>(gateway, 'transactions', filters, limit));
    const listed = found.map((payment) => ({ ...payment, status: statusOf(payment) }));
    process.stdout.write(renderList(paymentListing, listed, values.output));
    return 0;
  },
});

const AMOUNT_OPTIONS = ['amount', 'min-amount', 'max-amount'] as const;

/** A filter in another unit than the user meant finds nothing, and a paid invoice then looks unpaid. */
async function amountFilters(
  values: Record<(typeof AMOUNT_OPTIONS)[number] | 'token' | 'units', string | undefined>,
): Promise<Record<string, string | undefined>> {
  const first = AMOUNT_OPTIONS.find((name) => values[name] !== undefined);
  if (first === undefined) return {};
  const [amount, minAmount, maxAmount] = AMOUNT_OPTIONS.map(
    (name) => values[name] && numberOf(`--${name}`, values[name]),
  );
  const { token, units } = await stated(`--${first}`, { token: values.token, units: values.units });
  return { amount, minAmount, maxAmount, token, amountUnits: units };
}

export const paymentListing: Listing<Payment> = {
  name: 'payments',
  columns: {
    time: ({ history }) => history[0]?.at,
    status: statusOf,
    user: ({ user }) => user.subject,
    issuer: ({ user }) => user.issuer,
    account: ({ from }) => from,
    token: ({ token, private: isPrivate }) => token ?? (isPrivate ? undefined : 'native'),
    recipient: ({ recipient }) => recipient,
    amount: ({ amount }) => amount,
    received: ({ received }) => received,
    reference: ({ reference }) => reference,
    approvers: ({ approvers }) => approvers?.map(({ subject }) => subject).join(', '),
    private: (payment) => payment.private,
    block: ({ receipt }) => receipt?.blockNumber,
    hash: ({ hash }) => hash,
    id: ({ id }) => id,
    approval_id: ({ approvalId }) => approvalId,
    policy_version: ({ policyVersion }) => policyVersion,
    ...amountColumns,
    received_decimal: ({ received, decimals }) => inTokenUnits(received, decimals),
    operation: ({ operation }) => operation ?? 'transfer',
    private_for: partiesOf,
    private_from: ({ privateFrom }) => privateFrom,
    signed_only: ({ signedOnly }) => signedOnly === true,
    settled_by: ({ settlement }) => settlement?.by.subject,
    settled_at: ({ settlement }) => settlement?.at,
    settled_reason: ({ settlement }) => settlement?.reason,
    gas_fee: ({ gasFee }) => gasFee,
    gas_fee_decimal: ({ gasFee }) => inTokenUnits(gasFee, COIN.decimals),
    debited: ({ debited }) => debited,
    value: ({ value }) => value,
    replaced_by: ({ replacedBy }) => replacedBy,
    recipient_name: ({ recipientName }) => recipientName,
    ...nameColumns,
    settled_by_name: ({ settlement }) => settlement?.by.name,
  },
  text: {
    ...peopleText,
    settled_by: ({ settlement }) => settlement && personText(settlement.by),
    amount: amountOf,
    recipient: (payment) => withName(payment.recipient, payeeLabel(payment)),
    received: ({ token, amount, received, receivedText }) =>
      received === amount ? undefined : amountOf({ token, amount: received, amountText: receivedText }),
    operation: ({ operation }) => operation,
    private_for: (payment) => partiesOf(payment) ?? (payment.private ? 'not recorded' : undefined),
    signed_only: ({ signedOnly }) => signedOnly,
    gas_fee: gasFeeOf,
    debited: ({ debitedText }) => debitedText,
    value: ({ value }) => amountOf({ amount: value }),
    // The settle command needs the id.
    id: ({ id, outcome }) => (outcome === 'unconfirmed' ? id : undefined),
  },
  occasional: [
    'operation',
    'received',
    'debited',
    'value',
    'gas_fee',
    'private_for',
    'signed_only',
    'settled_by',
    'id',
  ],
  brief: ['time', 'status', 'user', 'amount', 'token', 'recipient', 'approvers', 'reference'],
};
