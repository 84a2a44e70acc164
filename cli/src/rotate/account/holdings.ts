/** Asks a gateway what is still left with the old key of a rotation. */

import { printable } from '../../base/printable.ts';
import { type GatewayClient, GatewayError } from '../../gateway/client.ts';
import { readPages } from '../../gateway/pages.ts';
import type { Balance, Balances } from '../../gateway/responses.ts';

const TRANSFER_GAS = 21_000n;

export interface Holdings {
  /** The balances that can be moved. Coin that does not exceed the fee of its own transfer cannot. */
  readonly funds: readonly Fund[];
  /** Number of pending transactions. */
  readonly open: number;
  /** Requests that wait for approval. */
  readonly waiting: readonly { readonly id: string; readonly recipient: string }[];
  /** Facts that the gateway could not report, each with its cause. */
  readonly unreadable: readonly string[];
}

export interface Fund {
  /** Absent for the chain's coin. */
  readonly token?: string | undefined;
  readonly private?: boolean | undefined;
  /** In base units. */
  readonly balance: string;
  readonly balanceText?: string | undefined;
  /** For the coin, the wei that its transfer costs. Absent where gas is free. */
  readonly fee?: string | undefined;
}

export interface GatewayObservation {
  readonly holdings: Holdings;
  /** Addresses that the gateway signs for. */
  readonly served: readonly string[];
  /** Addresses that are frozen. The HsmSigner's status shows a freeze up to a minute later. */
  readonly frozen: readonly string[];
}

/** @param tokens addresses in lower case */
export async function observeKey(
  gateway: GatewayClient,
  address: string,
  tokens: readonly string[],
): Promise<GatewayObservation> {
  const { accounts } = await gateway.call<{ accounts: { address: string; frozen?: object }[] }>('GET', '/v1/accounts');
  const unreadable: string[] = [];
  const skip =
    (what: string) =>
    (error: unknown): never[] => {
      if (!(error instanceof GatewayError)) throw error;
      unreadable.push(`${what} (${printable(error.message)})`);
      return [];
    };
  // In the order of a payment's life, so that none slips between two readings.
  const waiting =
    tokens.length === 0 ? [] : await readWaiting(gateway, address).catch(skip('the requests that wait for approval'));
  const open = Math.max(await countPooled(gateway, address), await countPendingTransactions(gateway, address));
  const funds: Fund[] = [];
  for (const token of ['native', ...tokens]) {
    const what = token === 'native' ? "the balance of the chain's coin" : `the balance of token ${token}`;
    for (const { balance, error, ...fund } of await readBalance(gateway, address, token).catch(skip(what))) {
      if (balance === undefined) unreadable.push(`${what} (${printable(error?.message ?? 'no result')})`);
      else if (BigInt(balance) > BigInt(fund.fee ?? 0)) funds.push({ ...fund, balance });
    }
  }
  return {
    holdings: { funds, open, waiting, unreadable },
    served: accounts.map((account) => account.address),
    frozen: accounts.flatMap((account) => (account.frozen ? [account.address] : [])),
  };
}

async function readBalance(
  gateway: GatewayClient,
  account: string,
  token: string,
): Promise<(Balance & Pick<Fund, 'fee'>)[]> {
  const { accounts, gasPrice } = await gateway.call<Balances>(
    'GET',
    `/v1/balances?${new URLSearchParams({ account, token })}`,
  );
  const fee = token === 'native' && gasPrice ? String(TRANSFER_GAS * BigInt(gasPrice)) : undefined;
  return accounts.find(({ address }) => address === account.toLowerCase())!.balances.map((each) => ({ ...each, fee }));
}

async function readWaiting(gateway: GatewayClient, address: string): Promise<Holdings['waiting']> {
  type Request = Holdings['waiting'][number] & { account: string };
  const pending = await readPages<Request>(
    gateway,
    'approvals',
    { all: 'true', state: 'pending' },
    Number.POSITIVE_INFINITY,
  );
  return pending.filter(({ account }) => account === address.toLowerCase());
}

async function countPooled(gateway: GatewayClient, address: string): Promise<number> {
  const method = 'eth_getTransactionCount';
  const count = async (block: string): Promise<number> => {
    const request = { jsonrpc: '2.0', id: 1, method, params: [address, block] };
    const { result, error } = await gateway.call<{ result?: string; error?: { message: string } }>(
      'POST',
      '/',
      request,
    );
    if (result === undefined) throw new Error(`the gateway refused ${method}: ${error?.message}`);
    return Number(result);
  };
  const mined = await count('latest');
  return (await count('pending')) - mined;
}

/** Reads all pages, because newer transactions of other accounts can fill the first ones. */
export async function countPendingTransactions(gateway: Pick<GatewayClient, 'call'>, address: string): Promise<number> {
  let count = 0;
  for (const state of ['accepted', 'signed', 'sent']) {
    let before: string | undefined;
    do {
      const page: { transactions: { from: string }[]; next?: string } = await gateway.call(
        'GET',
        `/v1/transactions?all=true&limit=200&state=${state}${before === undefined ? '' : `&before=${before}`}`,
      );
      count += page.transactions.filter(({ from }) => from.toLowerCase() === address.toLowerCase()).length;
      before = page.next;
    } while (before !== undefined);
  }
  return count;
}
