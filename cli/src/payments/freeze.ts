import { personText } from '@quorum-operator/common/formats/person.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { readPage } from '../gateway/pages.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { Balances, User } from '../gateway/responses.ts';
import { withName } from './parties.ts';

interface Account {
  readonly name: string;
  readonly address: string;
  readonly frozen?: {
    readonly since: string;
    readonly by: User;
    readonly reason?: string;
    readonly missingTransactions?: number;
    readonly later?: readonly { readonly since: string; readonly by: User; readonly reason?: string }[];
  };
}

const MISSING_COLUMNS = ['hash', 'nonce', 'block', 'to', 'recipient', 'amount'] as const;

interface Missing {
  readonly count: number;
  readonly pending: number;
  readonly transactions: readonly Partial<
    Record<(typeof MISSING_COLUMNS)[number], string | number> & Record<'recipient' | 'recipientName', string>
  >[];
  readonly next?: number;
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

A database that is behind the chain freezes the account. List the transactions that it lacks with --show-missing first: after the unfreeze, the signer would pay their references again.

${PERMISSIONS}`,
  examples: {
    'Unfreeze the account named default': 'default -n demo-alpha --token-file token.jwt',
    'List the transactions that the database lacks': 'default --show-missing -n demo-alpha --token-file token.jwt',
  },
  arguments: '<account>',
  options: {
    '--show-missing': "Only list the account's transactions that the database lacks",
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  async run(values, [account = '']) {
    if (values['show-missing']) {
      const path = `${pathOf(account)}/missing-transactions`;
      const missing = await withGateway(values, (gateway) => allPages((query) => readPage(gateway, path + query)));
      process.stdout.write(values.output === 'json' ? printableJson(missing) : renderMissing(missing));
      return 0;
    }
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

/** Returns the transactions oldest first. */
async function allPages(get: (query: string) => Promise<Missing>): Promise<Missing> {
  let page = await get('');
  const transactions = [...page.transactions];
  while (page.next !== undefined) {
    page = await get(`?block=${page.next}`);
    transactions.push(...page.transactions);
  }
  return { ...page, transactions: transactions.reverse() };
}

export function renderMissing({ count, pending, transactions }: Missing): string {
  if (count === 0) return 'No restore has found missing transactions of this account.\n';
  const rows = transactions
    .map((each) => ({ ...each, recipient: withName(each.recipient, each.recipientName) }))
    .map((each) => MISSING_COLUMNS.map((column) => printable(String(each[column] ?? '-'))));
  const unlisted = pending === 0 ? '' : ` Not listed, because they are in no block yet: ${pending}.`;
  // A gateway that ran through the restore writes its recent transactions back, as after a failover.
  const recovered = count - pending - transactions.length;
  const back = recovered > 0 ? ` Not listed, because a gateway has since recovered them: ${recovered}.` : '';
  const summary = `Transactions that the database lacks: ${count}.${unlisted}${back} Amounts are in base units.`;
  return `${table([MISSING_COLUMNS.map((column) => column.toUpperCase()), ...rows])}\n${summary}\n`;
}

function renderAccount({ name, address, frozen }: Account): string {
  const account = `Account ${name} (${address})`;
  if (frozen === undefined) return `${printable(`${account} is unfrozen, and can sign again.`)}\n`;
  const lines = [frozen, ...(frozen.later ?? []).toReversed()].map(
    ({ by, since, reason }, at) =>
      `${at === 0 ? `${account} was frozen` : 'It was frozen again'} by ${personText(by)} at ${since}.${reason === undefined ? '' : ` Reason: ${reason}`}`,
  );
  return `${lines.map(printable).join('\n')}\n${missingHint({ name, frozen })}`;
}

/** Returns a line for a frozen account whose transactions the database lacks, or nothing. */
export function missingHint({ name, frozen }: Pick<Balances['accounts'][number], 'name' | 'frozen'>): string {
  if (frozen?.missingTransactions === undefined) return '';
  const list = `kubectl quorum unfreeze ${name} --show-missing`;
  return `${printable(`The database lacks ${frozen.missingTransactions} of the transactions of account ${name}. List them with: ${list}`)}\n`;
}
