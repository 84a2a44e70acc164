import type { Tally } from '@quorum-operator/common/contracts/tally.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { tallyText } from '@quorum-operator/common/formats/tally.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { explainMissingRoute, type GatewayClient } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { readPage } from '../gateway/pages.ts';
import { proofOptions, withProof } from '../gateway/proof.ts';
import type { User } from '../gateway/responses.ts';
import { withName } from './parties.ts';

interface Account {
  readonly name: string;
  readonly address: string;
  readonly frozen?: {
    readonly since: string;
    readonly by: User;
    readonly reason?: string;
    readonly missingTransactions?: number;
    readonly held?: Tally;
    readonly beyondRecall?: Tally;
    readonly unfreeze?: { readonly changeId: string; readonly confirmed: number; readonly required: number };
    readonly later?: readonly { readonly since: string; readonly by: User; readonly reason?: string }[];
  };
  readonly cancelled?: Tally;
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
  usage: ['ACCOUNT [options]', '--all [options]'],
  description: `Stop all signing for an account, given by name or address, or for every account. Once the command succeeds, no gateway signs or sends anything for a user. The command shows which signed transactions the signer holds, and which are beyond recall because a node may have them. Only --cancel-held needs your password or session.

${PERMISSIONS}`,
  examples: {
    'Freeze every account': '--all --reason "stolen laptop" -n demo-alpha --token-file token.jwt',
    'Freeze the account named default': 'default --reason "suspected fraud" -n demo-alpha --token-file token.jwt',
    'Also cancel its held transactions': 'default --cancel-held -n demo-alpha --token-file token.jwt',
  },
  arguments: '[account]',
  options: {
    '--all': 'Freeze every account of the signer',
    '--reason <TEXT>': 'Reason to record',
    '--cancel-held': 'Also cancel the signed transactions that no gateway has sent',
    ...outputOption,
    ...proofOptions,
    ...signerGatewayOptions,
  },
  async run(values, [account]) {
    if (Boolean(values.all) === (account !== undefined))
      throw new Error('name one ACCOUNT, or pass --all to freeze every account. Nothing was frozen');
    const path = account === undefined ? undefined : pathOf(account);
    const body = { reason: values.reason };
    await withGateway(values, async (gateway) => {
      // The freeze does not wait for a password.
      let accounts = path
        ? [await gateway.call<Account>('POST', `${path}/freeze`, body)]
        : await freezeAll(gateway, body);
      if (values['cancel-held'])
        accounts = await withProof(values, (proof) => cancelHeld(gateway, accounts, body, proof)).catch((error) => {
          process.stderr.write(accounts.map(renderAccount).join(''));
          throw error;
        });
      if (values.output === 'json') process.stdout.write(printableJson(path ? accounts[0] : { accounts }));
      else process.stdout.write(accounts.map(renderAccount).join('') + (path ? await othersHint(gateway) : ''));
    });
    return 0;
  },
});

async function freezeAll(gateway: GatewayClient, body: object): Promise<Account[]> {
  const frozen = gateway.call<{ accounts: Account[] }>('POST', '/v1/accounts/freeze', body);
  return (await frozen.catch(explainMissingRoute('freeze --all'))).accounts;
}

async function cancelHeld(
  gateway: GatewayClient,
  accounts: readonly Account[],
  body: object,
  proof: Record<string, string>,
): Promise<Account[]> {
  const changed: Account[] = [];
  for (const { address } of accounts)
    changed.push(await gateway.call<Account>('POST', `${pathOf(address)}/cancel-held`, body, proof));
  return changed;
}

/** Returns a line about the accounts that can still sign. The freeze has succeeded even if they cannot be listed. */
async function othersHint(gateway: GatewayClient): Promise<string> {
  const list = await gateway.call<{ accounts: Account[] }>('GET', '/v1/accounts').catch(() => undefined);
  const names = list?.accounts.filter(({ frozen }) => !frozen).map(({ name }) => name);
  if (!names?.length) return '';
  return `${printable(`Not frozen: ${names.join(', ')}. Freeze every account with: kubectl quorum freeze --all`)}\n`;
}

export const unfreeze: Runnable = command({
  name: 'unfreeze',
  usage: ['ACCOUNT [options]'],
  description: `Resume signing for a frozen account, given by name or address. Its held transactions are then sent, unless you cancel them first with kubectl quorum freeze --cancel-held. The command needs your password or session.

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

function renderAccount({ name, address, frozen, cancelled }: Account): string {
  const account = `Account ${name} (${address})`;
  if (frozen === undefined) return `${printable(`${account} is unfrozen, and can sign again.`)}\n`;
  const lines = [frozen, ...(frozen.later ?? []).toReversed()].map(
    ({ by, since, reason }, at) =>
      `${at === 0 ? `${account} was frozen` : 'It was frozen again'} by ${personText(by)} at ${since}.${reason === undefined ? '' : ` Reason: ${reason}`}`,
  );
  if (cancelled) lines.push(`Cancelled: ${tallyText(cancelled)}.`);
  if (cancelled?.unproven) lines.push(UNPROVEN_CANCELLED);
  return `${lines.map(printable).join('\n')}\n${freezeHints({ name, frozen })}`;
}

const UNPROVEN_CANCELLED =
  'The database was restarted or replaced while they were held, so a node may have some. Their references are free once empty transactions have taken their nonces. Keep a session open until then.';

type Holder = { readonly name: string; readonly frozen?: Partial<Account['frozen']> };

/** Returns the lines about a frozen account's unmined and missing transactions and its waiting unfreeze, or nothing. */
export function freezeHints({ name, frozen }: Holder): string {
  const { held, beyondRecall, unfreeze } = frozen ?? {};
  const lines = [];
  if (held?.count) {
    lines.push(`Held in the signer: ${tallyText(held)}. Unfreezing sends them.`);
    lines.push(`Cancel them with: kubectl quorum freeze ${name} --cancel-held`);
  }
  if (beyondRecall?.count) lines.push(`Beyond recall: ${tallyText(beyondRecall)}. They can still be mined.`);
  if (unfreeze) {
    const { changeId, confirmed, required } = unfreeze;
    lines.push(`An unfreeze of ${name} waits as change ${changeId}, with ${confirmed} of ${required} confirmations.`);
  }
  return lines.map((line) => `${printable(line)}\n`).join('') + missingHint({ name, frozen });
}

/** Returns a line for a frozen account whose transactions the database lacks, or nothing. */
function missingHint({ name, frozen }: Holder): string {
  if (frozen?.missingTransactions === undefined) return '';
  const list = `kubectl quorum unfreeze ${name} --show-missing`;
  return `${printable(`The database lacks ${frozen.missingTransactions} of the transactions of account ${name}. List them with: ${list}`)}\n`;
}
