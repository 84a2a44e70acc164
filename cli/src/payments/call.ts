import { COIN } from '@quorum-operator/common/ethereum/amounts.ts';
import { readingsOf } from '@quorum-operator/common/formats/decimal-mark.ts';
import { command, INCOMPLETE, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { table } from '../base/table.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions } from '../gateway/proof.ts';
import type { DryRun } from '../gateway/responses.ts';
import { renderWarnings } from './amounts.ts';
import { readArtifact } from './artifact.ts';
import { callRows } from './call-text.ts';
import { acceptingOf, acceptOption, DOUBT_HELP } from './doubts.ts';
import { DRY_RUN_EXIT, dryRun, reportDryRun } from './dry-run.ts';
import { partyFields, partyOptions } from './parties.ts';
import { reportOutcome, requestKeyOf, sendOnce, waitOf, waitOption } from './send.ts';
import { numberOf, stated } from './typed-amount.ts';

const PATH = '/v1/calls';

/** `cast send` drops quotation marks that the shell has left around an argument, as cmd.exe does with single ones. */
const unquoted = (text: string): string => (/^("[^"]*"|'[^']*')$/.test(text) ? text.slice(1, -1) : text);

const renderTerms = ({ call, warnings }: DryRun): string => (call ? table(callRows(call, warnings)) : '');

export const call: Runnable = command({
  name: 'call',
  usage: ['CONTRACT SIGNATURE [ARGUMENT...] [options]', '--create ARTIFACT [ARGUMENT...] [options]'],
  description: `Call a contract's function or create a contract from a signer's account. If a policy requires approval, the call waits for it. See docs/issue-a-token.md.

Arguments are written as for cast send: 1000 or 1e18, true, 0xff, [1,2] for an array and (1,true) for a tuple. In a list, put text with a comma, bracket or backslash in single quotes, as in ['north,east',west]. An integer is encoded as written, so a token amount is in base units. An address can be a payee's name, and a role its name, such as MINTER_ROLE. Put -- before the arguments if one starts with a dash.

${DOUBT_HELP}

Exit codes: 0 if the call is mined and succeeded, 1 if it is refused or reverted, 3 if it waits for approval, 4 if it is sent but not mined yet, 5 if its outcome is unknown. After 4 or 5, repeat the command with the same idempotency key. A dry run exits with 0 (allowed), 1 (refused) or 3 (needs approval).

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_sendTransaction.`,
  examples: {
    'Grant a role': '"$ERC20" "grantRole(bytes32,address)" MINTER_ROLE "$MINTER" -n demo-alpha --token-file token.jwt',
    'Check a deployment': '--create Token.json "Euro Token" EURT 6 --dry-run -n demo-alpha --token-file token.jwt',
  },
  arguments: '[arguments...]',
  once: ['create', 'value', 'units'],
  options: {
    '--create <ARTIFACT>': "Deploy the contract in a Foundry or Hardhat artifact. The arguments are its constructor's",
    '--value <AMOUNT>': "Amount of the chain's coin to send with the call. Needs --units",
    '--units <UNITS>': 'Unit of --value, and not of the arguments: token for whole coins, as in 12.50, or base for wei',
    '--account <ACCOUNT>': 'Name or address of the calling account. Default: the only account',
    '--dry-run': 'Show the decoded call and the verdict of the policies. Needs no password, and signs nothing',
    '--idempotency-key <KEY>': 'Runs with the same key result in one call. Default: a new key, printed before sending',
    ...acceptOption,
    ...waitOption,
    ...partyOptions,
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  async run(values, typed) {
    const given = typed.map(unquoted);
    const { create, account, output } = values;
    const [to, signature, ...rest] = given;
    if (create === undefined && signature === undefined) return INCOMPLETE;
    const terms =
      create === undefined ? { to, signature, arguments: rest } : { ...(await readArtifact(create)), arguments: given };
    const value = await weiOf(values);
    const body = { ...terms, account, value, wait: waitOf(values.wait), ...partyFields(values) };
    const key = requestKeyOf(values);
    const accepting = acceptingOf(values);
    const explain = explainMissingRoute('contract calls');
    if (values['dry-run']) {
      const running = withGateway(values, (gateway) =>
        accepting((accept) => dryRun(gateway, PATH, { ...body, accept }, key)).catch(explain),
      );
      return DRY_RUN_EXIT[(await reportDryRun(running, output, renderTerms)).verdict];
    }
    const sending = withGateway(values, async (gateway) => {
      const sent = await sendOnce(values, gateway, PATH, body, key, accepting).catch(explain);
      process.stderr.write(renderWarnings(sent.warnings));
      return sent;
    });
    return reportOutcome(sending, { output, idempotencyKey: key.idempotencyKey, noun: 'call' });
  },
});

async function weiOf({ value, units }: Record<'value' | 'units', string | undefined>): Promise<string | undefined> {
  if (value === undefined && units !== undefined)
    throw new Error('--units applies only to --value. Remove it, and write the amounts in the arguments in base units');
  if (value === undefined || value === '0') return value;
  const { point, comma } = readingsOf(numberOf('--value', value));
  const decimals = (await stated('--value', { units })).units === 'token' ? COIN.decimals! : 0;
  const [, whole, fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(point ?? comma ?? '') ?? [];
  if (whole === undefined || fraction.length > decimals)
    throw new Error(`--value must be a plain number with ${decimals ? `at most ${decimals}` : 'no'} decimal places`);
  return String(BigInt(whole + fraction.padEnd(decimals, '0')));
}
