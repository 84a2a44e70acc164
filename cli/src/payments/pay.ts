import { randomUUID } from 'node:crypto';
import { basename } from 'node:path';
import { IDEMPOTENCY_KEY } from '@quorum-operator/common/contracts/payment-status.ts';
import {
  DECIMAL_MARKS,
  type DecimalMark,
  readingsOf,
  twoReadings,
} from '@quorum-operator/common/formats/decimal-mark.ts';
import { command, INCOMPLETE, oneOf, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { ForeignResponseError, type GatewayClient, GatewayError } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { DryRun, Transfer } from '../gateway/responses.ts';
import { amountOf, renderWarnings } from './amounts.ts';
import { payFile, readPaymentFile } from './file.ts';
import { FILE_EXIT_HELP } from './file-run.ts';
import {
  describeTerms,
  EXIT,
  EXIT_HELP,
  reportOutcome,
  untilSettled,
  WarningError,
  waitOf,
  waitOption,
} from './send.ts';

const options = {
  '-f, --file <FILE>':
    'Pay the unpaid rows of a CSV file with the columns recipient, amount (in token units), reference and optionally token',
  '-y, --yes': 'With --file: do not ask for confirmation',
  '--token <ADDRESS>': "Address of the ERC-20 contract or, with --file, native. Default: the chain's coin",
  '--units <UNITS>': { help: 'Unit of AMOUNT. Token units allow decimal places', choices: ['base', 'token'] },
  '--decimal-mark <MARK>': 'Decimal mark of the amounts: point or comma. Settles whether 1.250 is 1.25 or 1250',
  '--account <ACCOUNT>': 'Name or address of the paying account. Default: the only account',
  '--reference <TEXT>': 'Reference, such as an invoice number. An account pays each reference once',
  '--send-reference':
    "Send the reference to the token's recipient. Every member can read it, unless the token is private",
  '--dry-run': 'Show the verdict of the policies and what is left of each limit. Needs no password, and signs nothing',
  '--mint': "Create the tokens with mint(address,uint256), instead of paying from the account's balance",
  '--fail-on-warning': 'Pay nothing and exit with 1 if the payment has a warning',
  '--idempotency-key <KEY>': 'Runs with the same key result in one payment. Default: a new key, printed before sending',
  ...waitOption,
  '--private-for <KEY>': ['For a private token: Tessera public key of another party', []],
  '--private': 'For a private token that has no other party',
  '--private-from <KEY>': 'Tessera public key of the sender. Default: the first key',
  '--privacy-flag <N>': 'The privacy flag that the token was deployed with, from 0 to 3',
  '--mandatory-for <KEY>': ['With --privacy-flag 2: a mandatory recipient', []],
  ...outputOption,
  ...proofOptions,
  ...signerGatewayOptions,
} as const;

export const pay: Runnable = command({
  name: 'pay',
  usage: ['AMOUNT RECIPIENT [options]', '--file FILE [options]'],
  description: `Transfer ERC-20 tokens or the chain's coin from a signer's account to RECIPIENT, an address or a payee's name. See docs/payments.md.

The command warns of dust, of an amount with two readings, of a reference that resembles a paid one, of a payee whose address has changed, and of paying the token contract, the zero address, the account itself or an address that is not among the declared payees. At a terminal, the warning comes before the password prompt.

Exit codes: ${EXIT_HELP}. After 4 or 5, repeat the command with the same idempotency key. ${FILE_EXIT_HELP}. A dry run exits with 0 (allowed), 1 (refused) or 3 (needs approval).

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_sendTransaction.`,
  examples: {
    'Pay an invoice':
      '12.50 "$PAYEE" --units token --token "$ERC20" --reference acme/invoice-4711 -n demo-alpha --token-file token.jwt',
    'Pay from a workstation without a kubeconfig':
      '500000 "$PAYEE" --token "$ERC20" --url https://signer.bank.example --token-file token.jwt',
    'Pay a spreadsheet of invoices': '--file invoices.csv --token "$ERC20" -n demo-alpha --token-file token.jwt',
    'Check a payment against the limits':
      '500000 "$PAYEE" --token "$ERC20" --dry-run -n demo-alpha --token-file token.jwt',
  },
  arguments: '[amount] [recipient]',
  once: ['file'],
  options,
  async run(values, [amount, recipient], args) {
    if (values.file !== undefined) {
      refuseBesideFile(values, amount, args);
      const body = {
        ...sharedFields(values),
        decimalMark: decimalMarkOf(values),
        file: await readPaymentFile(values.file),
        fileName: values.file === '-' ? undefined : printable(basename(values.file)),
      };
      return withGateway(values, (gateway) => payFile(gateway, body, values));
    }
    if (amount === undefined || recipient === undefined) return INCOMPLETE;
    const { output, 'idempotency-key': idempotencyKey = randomUUID() } = values;
    const body = transferBody(values, amount, recipient);
    if (!IDEMPOTENCY_KEY.test(idempotencyKey))
      throw new Error('--idempotency-key: expected 1 to 200 visible ASCII characters');
    if (values['dry-run']) {
      const result = await withGateway(values, (gateway) => dryRun(gateway, body)).catch((error: unknown) => {
        if (output === 'json' && error instanceof GatewayError && error.status < 500)
          process.stdout.write(printableJson({ ...error.problem, dryRun: true, verdict: 'refused' }));
        throw error;
      });
      process.stdout.write(output === 'json' ? printableJson(result) : renderDryRun(result));
      process.stderr.write(renderWarnings(result.warnings));
      if (values['fail-on-warning']) refuseWarnings(result);
      return { allowed: 0, needs_approval: EXIT.awaiting_approval, refused: EXIT.refused }[result.verdict];
    }
    const sending = withGateway(values, async (gateway) => {
      const reviewed = await reviewBeforePaying(values, gateway, body);
      const transfer = await withProof(values, (proof) => {
        // Printed first, so that the user has the key even if this process is killed.
        if (values['idempotency-key'] === undefined) process.stderr.write(`Idempotency key: ${idempotencyKey}\n`);
        const headers = { ...proof, 'idempotency-key': idempotencyKey };
        return untilSettled(() => gateway.call<Transfer>('POST', '/v1/transfers', body, headers, body.wait));
      });
      if (!reviewed) process.stderr.write(renderWarnings(transfer.warnings));
      return transfer;
    });
    return reportOutcome(sending, { output, idempotencyKey });
  },
});

async function dryRun(gateway: GatewayClient, body: object): Promise<DryRun> {
  const result = await gateway.call<DryRun>('POST', '/v1/transfers', { ...body, dryRun: true });
  if (result?.verdict === undefined) throw new ForeignResponseError(200);
  return result;
}

/**
 * Prints the warnings of a dry run, if a person or --fail-on-warning can still stop the payment.
 * @returns whether the dry run took place
 */
async function reviewBeforePaying(
  values: ValuesOf<typeof options>,
  gateway: GatewayClient,
  body: object,
): Promise<boolean> {
  const strict = values['fail-on-warning'];
  if (!strict && !process.stdin.isTTY) return false;
  const result = await dryRun(gateway, body).catch((error: unknown) => {
    // The payment reports its own error, and a repeated one can succeed although its dry run fails.
    if (strict || !(error instanceof GatewayError)) throw error;
  });
  if (!result) return false;
  process.stderr.write(renderWarnings(result.warnings));
  if (strict) refuseWarnings(result);
  return true;
}

function refuseWarnings({ warnings }: DryRun): void {
  if (warnings === undefined)
    throw new Error('--fail-on-warning needs a gateway that reports warnings. Finish the upgrade');
  if (warnings.length > 0) throw new WarningError(warnings);
}

function refuseBesideFile(values: ValuesOf<typeof options>, amount: string | undefined, args: readonly string[]): void {
  const other = (['reference', 'mint', 'idempotency-key'] as const).find((name) => values[name]);
  if (amount !== undefined || other !== undefined)
    throw new Error(
      `--file cannot be combined with ${other ? `--${other}` : 'AMOUNT and RECIPIENT'}. Each row is a transfer that its reference identifies`,
    );
  if (values.units === 'base' && args.some((arg) => /^--units(=|$)/.test(arg)))
    throw new Error("--file cannot be combined with --units base. A file's amounts are in token units");
}

const decimalMarkOf = ({ 'decimal-mark': mark }: ValuesOf<typeof options>): DecimalMark | undefined =>
  mark === undefined ? undefined : oneOf('decimal-mark', mark, DECIMAL_MARKS);

function amountFields(text: string, mark: DecimalMark | undefined): { amount: string; amountTyped?: true | undefined } {
  // Older gateways refuse the field, so it is sent only where it matters.
  if (mark === undefined) return { amount: text, amountTyped: twoReadings(text) && true };
  const amount = readingsOf(text)[mark];
  if (amount === undefined)
    throw new Error(`AMOUNT is not a number with a decimal ${mark}. Correct it, or --decimal-mark`);
  return { amount };
}

function transferBody(values: ValuesOf<typeof options>, amount: string, receiver: string) {
  const { token, reference, units: amountUnits } = values;
  if (values['send-reference'] && (reference === undefined || token === undefined))
    throw new Error('--send-reference needs --reference and --token');
  return {
    ...sharedFields(values),
    ...amountFields(amount, decimalMarkOf(values)),
    receiver,
    reference,
    amountUnits,
    operation: values.mint ? 'mint' : undefined,
  };
}

/** The fields that a transfer and a payment file have in common. */
function sharedFields(values: ValuesOf<typeof options>) {
  const { token, account, 'private-for': privateFor, 'mandatory-for': mandatoryFor } = values;
  const { 'private-from': privateFrom, 'privacy-flag': flag } = values;
  const isPrivate = values.private || privateFor.length > 0;
  if (!isPrivate && (privateFrom ?? flag ?? mandatoryFor[0]) !== undefined)
    throw new Error('--private-from, --privacy-flag and --mandatory-for need --private-for or --private');
  return {
    ...{ token, account, privateFrom },
    // Older gateways refuse the field, even if it is false.
    sendReference: values['send-reference'] || undefined,
    wait: waitOf(values.wait),
    privateFor: isPrivate ? privateFor : undefined,
    privacyFlag: flag === undefined ? undefined : Number(oneOf('privacy-flag', flag, ['0', '1', '2', '3'])),
    mandatoryFor: mandatoryFor.length === 0 ? undefined : mandatoryFor,
  };
}

function renderDryRun(result: DryRun): string {
  const { verdict, message, limits, amount, operation } = result;
  const terms = amount && `${operation === 'mint' ? 'Mint' : 'Payment'}: ${printable(describeTerms(result))}\n`;
  const head = `Dry run, ${verdict.replace('_', ' ')}: ${printable(message.replace(/^allowed: /, ''))}\n${terms ?? ''}`;
  if (limits.length === 0) return head;
  const rows = limits.map(({ policy, rule, token, limit, limitText, remaining, remainingText }) => [
    policy,
    rule,
    amountOf({ token, amount: limit, amountText: limitText })!,
    amountOf({ token, amount: remaining, amountText: remainingText })!,
  ]);
  return head + table([['POLICY', 'RULE', 'LIMIT', 'LEFT BEFORE THIS PAYMENT'], ...rows]);
}
