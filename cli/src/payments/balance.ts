import { command, type Runnable } from '../base/command-line.ts';
import { printable, printableJson } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { queryOf } from '../gateway/pages.ts';
import type { Balance, Balances } from '../gateway/responses.ts';
import { inTokenUnits } from './amounts.ts';
import { freezeHints } from './freeze.ts';
import { type Listing, listOutputOption, renderList } from './rows.ts';

export const balance: Runnable = command({
  name: 'balance',
  usage: ['[options]'],
  description: `Show each account's balance of the chain's coin and of the policies' tokens, and what is left of your limits. Exits with 1 if a balance cannot be read. See docs/payments.md.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_call.`,
  examples: { 'Show all balances and your limits': '-n demo-alpha --token-file token.jwt' },
  options: {
    '--account <ACCOUNT>': 'Show only this account, by name or address',
    '--token <ADDRESS>': "Show only this ERC-20 contract, even if no policy lists it, or native for the chain's coin",
    ...listOutputOption,
    ...signerGatewayOptions,
  },
  once: ['account', 'token'],
  async run(values) {
    const { account, token, output } = values;
    const found = await withGateway(values, (gateway) =>
      gateway
        .call<Balances>('GET', `/v1/balances?${queryOf({ account, token })}`)
        .catch(explainMissingRoute('balances')),
    );
    const rows = found.accounts.flatMap((holder) => holder.balances.map((each) => ({ ...each, holder })));
    process.stdout.write(output === 'json' ? printableJson(found) : renderList(balanceListing, rows, output));
    if (output === 'text') process.stdout.write(renderLimits(rows) + found.accounts.map(freezeHints).join(''));
    const unreadable = rows.filter(({ error }) => error !== undefined);
    for (const { holder, token = 'the coin', error } of unreadable) {
      process.stderr.write(`${printable(`Cannot read ${token} for account ${holder.name}: ${error!.message}`)}\n`);
    }
    return unreadable.length === 0 ? 0 : 1;
  },
});

type Row = Balance & { readonly holder: Balances['accounts'][number] };

const balanceListing: Listing<Row> = {
  name: 'balances',
  columns: {
    account: ({ holder }) => holder.name,
    address: ({ holder }) => holder.address,
    state: ({ holder }) => (holder.retired ? 'retired' : holder.frozen ? 'frozen' : 'active'),
    token: ({ token }) => token ?? 'native',
    balance: (row) => row.balance,
    pending: ({ pending }) => pending,
    balance_text: ({ balanceText }) => balanceText,
    balance_decimal: (row) => inTokenUnits(row.balance, row.decimals),
    symbol: ({ symbol }) => symbol,
    decimals: ({ decimals }) => decimals,
    private: (row) => (row.error ? undefined : row.private === true),
    error: ({ error }) => error?.reason,
  },
  text: {
    balance: ({ balanceText }) => balanceText ?? 'unreadable',
    pending: ({ pending, pendingText = 'unknown' }) => (pending === '0' ? undefined : pendingText),
  },
  brief: ['account', 'address', 'state', 'balance', 'token', 'pending'],
};

function renderLimits(rows: readonly Row[]): string {
  const limits = rows.flatMap(({ holder, token = 'native', limits: own }) =>
    own.map(({ policy, rule, limitText, remainingText }) => [
      holder.name,
      policy,
      rule,
      limitText!,
      remainingText!,
      token,
    ]),
  );
  return limits.length === 0 ? '' : `\n${table([['ACCOUNT', 'POLICY', 'RULE', 'LIMIT', 'LEFT', 'TOKEN'], ...limits])}`;
}
