/** Compares events and statements with the chain. */
import type { EventPage, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { ZeroAddress } from 'ethers';
import fc from 'fast-check';
import { expect } from 'vitest';
import { FeedReader } from './feed.ts';
import { erc20, type Treasury } from './treasury.ts';

export const THIEF = `0x${'7e'.repeat(20)}`;

const PERIODS = 12;
const SIGNS = { credit: 1n, debit: -1n, internal: 0n };

const sumOf = (changes: readonly Pick<SignerEvent['data'], 'direction' | 'amount'>[]): bigint =>
  changes.reduce((sum, { direction, amount }) => sum + SIGNS[direction!] * BigInt(amount!), 0n);

/** Reads the feed from its start, and expects each id once. */
export async function readAllEvents(treasury: Treasury): Promise<SignerEvent[]> {
  const reader = new FeedReader(treasury);
  const events: SignerEvent[] = [];
  for (let page: EventPage | undefined; page?.more !== false; events.push(...page!.events)) {
    const { status, body, text } = await reader.get('/v1/events', { after: page?.next, limit: '1000' });
    expect(status, text).toBe(200);
    page = body;
  }
  expect([...Map.groupBy(events, ({ id }) => id).values()].filter(({ length }) => length > 1)).toEqual([]);
  return events;
}

/** Expects the funds events of each token and of the coin to add up to the keys' balance, with no unrecorded debit but the theft. */
export async function expectTotals(
  treasury: Treasury,
  events: readonly SignerEvent[],
  tokens: readonly string[],
): Promise<void> {
  const { chain, store } = treasury;
  expect(events.filter(({ type, data }) => type === 'funds.unrecorded_debit' && data.counterparty !== THIEF)).toEqual(
    [],
  );
  const keys = await store.query<{ address: string }>('SELECT address FROM accounts');
  for (const token of [...tokens, undefined]) {
    let balance = 0n;
    for (const { address } of keys) {
      const data = erc20.encodeFunctionData('balanceOf', [address]);
      balance += BigInt(await (token === undefined ? chain.getBalance(address) : chain.call({ to: token, data })));
    }
    const funds = events.filter(({ type, data }) => type.startsWith('funds.') && data.token === token);
    expect(sumOf(funds.map(({ data }) => data)), token ?? 'the coin').toBe(balance);
  }
}

/** Expects the statements of the token's whole life and of random periods to add up, and to list the chain's logs. */
export async function expectStatements(treasury: Treasury, token: string, seed: number): Promise<void> {
  const reader = new FeedReader(treasury);
  const logs = await transferLogs(treasury, token);
  // Half seconds give limits both on a block's time and between two blocks.
  const halves = fc.integer({ min: logs[0]!.ms / 500 - 4, max: logs.at(-1)!.ms / 500 });
  const limits = fc.uniqueArray(halves, { minLength: 2, maxLength: 2 });
  const periods = fc.sample(limits, { seed, numRuns: PERIODS, unbiased: true });
  for (const period of [[0, Infinity], ...periods]) {
    const [since, until] = [500 * Math.min(...period), 500 * Math.max(...period)];
    const query: Record<string, string> =
      since === 0 ? {} : { since: new Date(since).toISOString(), until: new Date(until).toISOString() };
    const [statement, coin] = [await reader.statement(token, query), await reader.statement('native', query)];
    const about = JSON.stringify(query);
    const within = logs.filter(({ ms }) => ms >= since && ms < until);
    const listed = within.filter(({ amount }) => amount !== '0');
    expect(statement, about).toMatchObject({
      opening: { balance: String(sumOf(logs.filter(({ ms }) => ms < since))) },
      entries: listed.map(({ ms: _, ...entry }) => entry),
      hidden: within.length - listed.length,
      closing: { balance: String(sumOf(logs.filter(({ ms }) => ms < until))) },
    });
    for (const { opening, entries, closing, credits, debits, ...summary } of [statement, coin]) {
      const change = BigInt(closing.balance) - BigInt(opening.balance);
      expect([sumOf(entries), BigInt(credits) - BigInt(debits)], about).toEqual([change, change]);
      const thefts = entries.filter(({ counterparty }) => counterparty === THIEF);
      expect(summary, about).toMatchObject({ difference: '0', reconciled: true, unrecorded: thefts.length });
      expect(entries.at(-1)?.balanceAfter ?? opening.balance, about).toBe(closing.balance);
      const paid = entries.filter(({ direction, kind }) => direction === 'debit' && kind !== 'gas');
      expect(
        paid.filter((entry) => !entry.transactionId && !entry.authorization),
        about,
      ).toEqual(thefts);
    }
  }
}

async function transferLogs({ chain, account }: Treasury, token: string) {
  const times = new Map<number, number>();
  const logs = await chain.getLogs({ address: token, topics: erc20.encodeFilterTopics('Transfer', []), fromBlock: 0 });
  for (const block of new Set(logs.map(({ blockNumber }) => blockNumber)))
    times.set(block, 1_000 * (await chain.getBlock(block))!.timestamp);
  return logs.flatMap((log) => {
    const [from, to, amount] = [...erc20.parseLog(log)!.args].map((value) => String(value).toLowerCase());
    if (from !== account && to !== account) return [];
    const [direction, counterparty] = to === account ? (['credit', from] as const) : (['debit', to] as const);
    const { blockNumber: block, transactionHash: hash, index: logIndex } = log;
    return {
      ms: times.get(block)!,
      block,
      hash,
      logIndex,
      direction,
      ...(from !== ZeroAddress && { counterparty }),
      amount,
    };
  });
}

/** Returns each gateway's value of the metric that a token's alert uses. */
export function alertsOf(treasury: Treasury, token: string, kind = 'unrecorded'): Promise<number[]> {
  const sample = new RegExp(
    `^quorum_signer_recent_${kind}_debits{account="${treasury.account}",token="${token}"} (.*)`,
    'm',
  );
  return Promise.all(
    [0, 1].map(async (gateway) => Number(sample.exec((await treasury.ops(gateway, '/metrics')).text)?.[1])),
  );
}
