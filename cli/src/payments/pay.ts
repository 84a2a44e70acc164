import { basename } from 'node:path';
import type { Accepting } from '@quorum-operator/common/contracts/acceptance.ts';
import { DECIMAL_MARKS, type DecimalMark } from '@quorum-operator/common/formats/decimal-mark.ts';
import { command, INCOMPLETE, oneOf, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type GatewayClient, GatewayError } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions } from '../gateway/proof.ts';
import type { DryRun, Transfer } from '../gateway/responses.ts';
import { renderWarnings } from './amounts.ts';
import { acceptingOf, acceptOption, DOUBT_HELP } from './doubts.ts';
import { DRY_RUN_EXIT, dryRun, reportDryRun } from './dry-run.ts';
import { payFile, readPaymentFile } from './file.ts';
import { FILE_EXIT_HELP } from './file-run.ts';
import { partyFields, partyOptions } from './parties.ts';
import { withPayeeHint } from './payee-hint.ts';
import {
  describeTerms,
  EXIT_HELP,
  type RequestKey,
  reportOutcome,
  requestKeyOf,
  sendOnce,
  WarningError,
  waitOf,
  waitOption,
} from './send.ts';
import { NATIVE, numberOf, stated, UNITS } from './typed-amount.ts';

const PATH = '/v1/transfers';

const options = {
  '-f, --file <FILE>':
    'Pay the unpaid rows of a CSV file with the columns recipient, amount (in token units), reference and optionally token',
  '-y, --yes': 'With --file: do not ask for confirmation',
  '--token <ADDRESS>':
    "Address of the ERC-20 contract, or native for the chain's coin. Required, unless each row of --file names its token",
  '--units <UNITS>':
    'Unit of AMOUNT: token for whole tokens or coins, as in 12.50, or base for the smallest unit. Required',
  '--decimal-mark <MARK>':
    'Decimal mark of the amounts: point or comma. Without it, an amount such as 1.250 is refused',
  '--account <ACCOUNT>': 'Name or address of the paying account. Default: the only account',
  '--reference <TEXT>': 'Reference, such as an invoice number. An account pays each reference once',
  '--send-reference':
    "Send the reference to the token's recipient. Every member can read it, unless the token is private",
  '--dry-run': 'Show the verdict of the policies and what is left of each limit. Needs no password, and signs nothing',
  '--mint': "Create the tokens with mint(address,uint256), instead of paying from the account's balance",
  ...acceptOption,
  '--fail-on-warning': 'Pay nothing and exit with 1 if the payment has a warning other than an accepted doubt',
  '--idempotency-key <KEY>': 'Runs with the same key result in one payment. Default: a new key, printed before sending',
  ...waitOption,
  ...partyOptions,
  ...outputOption,
  ...proofOptions,
  ...signerGatewayOptions,
} as const;

export const pay: Runnable = command({
  name: 'pay',
  usage: ['AMOUNT RECIPIENT --token ADDRESS|native --units token|base [options]', '--file FILE [options]'],
  description: `Transfer ERC-20 tokens or the chain's coin from a signer's account to RECIPIENT, an address or a payee's name. At a terminal, the command asks for a missing asset or unit. See docs/payments.md.

${DOUBT_HELP} A warning, such as of dust or an unknown payee, stops nothing. At a terminal, it comes before the password prompt.

Exit codes: ${EXIT_HELP}. After 4 or 5, repeat the command with the same idempotency key. ${FILE_EXIT_HELP}. A dry run exits with 0 (allowed), 1 (refused) or 3 (needs approval).

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_sendTransaction.`,
  examples: {
    'Pay an invoice':
      '12.50 "$PAYEE" --units token --token "$ERC20" --reference acme/invoice-4711 -n demo-alpha --token-file token.jwt',
    'Pay from a workstation without a kubeconfig':
      '500 "$PAYEE" --units token --token "$ERC20" --url https://signer.bank.example --token-file token.jwt',
    'Pay a spreadsheet of invoices': '--file invoices.csv --token "$ERC20" -n demo-alpha --token-file token.jwt',
    'Check a payment against the limits':
      '500 "$PAYEE" --units token --token "$ERC20" --dry-run -n demo-alpha --token-file token.jwt',
  },
  arguments: '[amount] [recipient]',
  once: ['file', 'token', 'units', 'decimal-mark'],
  options,
  async run(values, [amount, recipient]) {
    const accepting = acceptingOf(values);
    if (values.file !== undefined) {
      refuseBesideFile(values, amount);
      const body = {
        ...sharedFields(values),
        token: values.token,
        decimalMark: decimalMarkOf(values),
        file: await readPaymentFile(values.file),
        fileName: values.file === '-' ? undefined : printable(basename(values.file)),
      };
      return withGateway(values, (gateway) => payFile(gateway, body, values, accepting));
    }
    if (amount === undefined || recipient === undefined) return INCOMPLETE;
    const { output } = values;
    const body = await transferBody(values, amount, recipient);
    const key = requestKeyOf(values);
    if (values['dry-run']) {
      const result = await withGateway(values, (gateway) =>
        withPayeeHint(
          gateway,
          recipient,
          reportDryRun(
            accepting((accept) => dryRun(gateway, PATH, { ...body, accept }, key)),
            output,
            renderTerms,
          ),
        ),
      );
      if (values['fail-on-warning']) refuseWarnings(result);
      return DRY_RUN_EXIT[result.verdict];
    }
    const send = async (gateway: GatewayClient): Promise<Transfer> => {
      const reviewed = await reviewBeforePaying(values, gateway, body, key, accepting);
      const shown = { ...body, reviewedVersion: reviewed?.policyVersion };
      const transfer = await sendOnce(values, gateway, PATH, shown, key, accepting);
      if (!reviewed) process.stderr.write(renderWarnings(transfer.warnings));
      return transfer;
    };
    const sending = withGateway(values, (gateway) => withPayeeHint(gateway, recipient, send(gateway)));
    return reportOutcome(sending, { output, idempotencyKey: key.idempotencyKey });
  },
});

const renderTerms = (result: DryRun): string =>
  result.amount ? `${result.operation === 'mint' ? 'Mint' : 'Payment'}: ${printable(describeTerms(result))}\n` : '';

/**
 * Settles the doubts and prints the warnings of a dry run, if a person or --fail-on-warning can still stop the payment.
 * @returns undefined if no dry run took place
 */
async function reviewBeforePaying(
  values: ValuesOf<typeof options>,
  gateway: GatewayClient,
  body: object,
  key: RequestKey,
  accepting: Accepting,
): Promise<DryRun | undefined> {
  const strict = values['fail-on-warning'];
  if (!strict && !process.stdin.isTTY) return undefined;
  const result = await accepting((accept) =>
    dryRun(gateway, PATH, { ...body, accept }, key).catch((error: unknown) => {
      // The payment reports its own error, and a repeated one can succeed although its dry run fails.
      if (strict || !(error instanceof GatewayError)) throw error;
    }),
  );
  if (!result) return undefined;
  process.stderr.write(renderWarnings(result.warnings));
  if (strict) refuseWarnings(result);
  return result;
}

function refuseWarnings({ warnings }: DryRun): void {
  const open = warnings.filter(({ accepted }) => !accepted);
  if (open.length > 0) throw new WarningError(open);
}

function refuseBesideFile(values: ValuesOf<typeof options>, amount: string | undefined): void {
  const other = (['reference', 'mint', 'idempotency-key'] as const).find((name) => values[name]);
  if (amount !== undefined || other !== undefined)
    throw new Error(
      `--file cannot be combined with ${other ? `--${other}` : 'AMOUNT and RECIPIENT'}. Each row is a transfer that its reference identifies`,
    );
  if (oneOf('units', values.units ?? 'token', UNITS) === 'base')
    throw new Error("--file cannot be combined with --units base. A file's amounts are in token units");
}

const decimalMarkOf = ({ 'decimal-mark': mark }: ValuesOf<typeof options>): DecimalMark | undefined =>
  mark === undefined ? undefined : oneOf('decimal-mark', mark, DECIMAL_MARKS);

async function transferBody(values: ValuesOf<typeof options>, text: string, receiver: string) {
  const { reference } = values;
  const shared = sharedFields(values);
  const amount = numberOf('AMOUNT', text, decimalMarkOf(values));
  const { token: asset, units: amountUnits } = await stated('AMOUNT', { token: values.token, units: values.units });
  const token = asset.toLowerCase() === NATIVE ? undefined : asset;
  if (values['send-reference'] && (reference === undefined || token === undefined))
    throw new Error('--send-reference needs --reference and --token ADDRESS');
  return { ...shared, token, amount, amountUnits, receiver, reference, operation: values.mint ? 'mint' : undefined };
}

/** The fields that a transfer and a payment file have in common. */
function sharedFields(values: ValuesOf<typeof options>) {
  const { account, 'send-reference': sendReference } = values;
  return { account, sendReference, wait: waitOf(values.wait), ...partyFields(values) };
}
