/** Writes a statement: finds the period's blocks, reads both balances, and adds up the entries between them. */

import { setTimeout as sleep } from 'node:timers/promises';
import type {
  StatementBalance,
  StatementDifference,
  StatementFormat,
  StatementHead,
} from '@quorum-operator/common/contracts/statement.ts';
import { changeOf, runningRows } from '@quorum-operator/common/formats/statement-rows.ts';
import { type ChainClient, getHead, getHeader } from '../../adapters/geth/chain.ts';
import type { Store } from '../../adapters/store/store.ts';
import { tokenNotFollowed } from '../../base/errors.ts';
import { ReaderGoneError } from '../../base/streamed-response.ts';
import type { Account } from '../accounts/accounts.ts';
import { loadHistory, withPayeeNames } from '../payees/past.ts';
import { unitView } from '../payments/readable.ts';
import { entryOf, isDecoy, recordOf } from './entries.ts';
import { addRecords, differencesIn, kindsAcross, lastPosting, postingsAfter } from './entry-rows.ts';
import { followHoldings, type StatementContext } from './holdings.ts';
import { atNode, heldAt, isLost } from './read.ts';
import { readScans } from './rows.ts';
import type { Scan } from './scan.ts';
import { type BlockId, blockIdOf, isSameHolding, LAST_ORDINAL, type Posting, sideOf } from './scan.ts';

const PAGE = 500;
/** Time to wait for the scans, so that a payment that was just mined is included. */
const CATCH_UP_MS = 5_000;

export interface StatementQuery {
  readonly account: Account;
  readonly token: string;
  /** RFC 3339. `since` belongs to the period, and `until` does not. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly withDecoys: boolean;
  readonly hasLeft?: (() => boolean) | undefined;
}

interface Period extends Pick<StatementHead, 'gaps' | 'opening' | 'period'> {
  readonly differences: StatementDifference[];
  readonly closing: StatementBalance;
}

/** @throws RpcError before the first write, or an error of the store at any time */
export async function writeStatement(
  context: StatementContext,
  query: StatementQuery,
  formatOf: (head: StatementHead) => StatementFormat,
  write: (text: string) => Promise<void>,
): Promise<void> {
  const { store, accounts, units } = context;
  const { account, since, until } = query;
  await accounts.readLineages(store);
  await followHoldings(context, [query.token]);
  const scans = await scansOf(context, query);
  const { closing, ...period } = await atNode(context, scans[0]!.tessera, (node) => periodOf(context, node, query));
  const { gaps, opening, differences } = period;
  const addresses = scans.map(({ address }) => address);
  const token = query.token || undefined;
  const unit = unitView(token, await units.read(token));
  const complete = gaps.length === 0;
  const format = formatOf({ account: account.name, addresses, token, ...unit, since, until, complete, ...period });
  await write(format.start);

  const rowsTo = runningRows(period);
  const totals = { credit: 0n, debit: 0n, internal: 0n };
  const counts = { unrecorded: 0, hidden: 0 };
  let after: Pick<Posting, 'block' | 'ordinal'> | undefined = { block: opening.block, ordinal: LAST_ORDINAL };
  while (after !== undefined) {
    const postings = await postingsAfter(store, scans, after, closing.block, PAGE);
    let text = '';
    await addRecords(store, postings);
    await loadHistory(
      context,
      postings.map(({ record }) => record?.signed?.policyVersion),
    );
    for (const posting of postings) {
      const entry = entryOf(posting, addresses);
      if (entry === undefined) continue;
      totals[entry.direction] += BigInt(entry.amount);
      if (entry.unrecorded) counts.unrecorded += entry.count ?? 1;
      entry.balanceAfter = rowsTo(entry).at(-1)!.balance;
      if (isDecoy(posting) && !query.withDecoys) counts.hidden += entry.count ?? 1;
      else text += format.entry(withPayeeNames(context, entry, recordOf(posting)?.signed ?? { at: entry.time }));
    }
    await write(text);
    after = postings[PAGE - 1];
  }

  const difference = BigInt(closing.balance) - (BigInt(opening.balance) + totals.credit - totals.debit);
  const addsUp =
    difference === 0n && differences.length === 0 && ![opening.source, closing.source].includes('unproven');
  const isRunning =
    gaps.length === 1 && gaps[0]!.reason === 'period_open' && !(Date.parse(since ?? '') > Date.parse(closing.time));
  const verdict = { reconciled: addsUp && complete, reconciledUpTo: addsUp && isRunning ? closing.time : undefined };
  const sums = { credits: String(totals.credit), debits: String(totals.debit) };
  await write(format.end({ ...sums, closing, difference: String(difference), ...verdict, ...counts }));
}

/** Returns one scan for each key of the account. A public token that is no longer listed keeps its history. */
async function scansOf(context: StatementContext, { account, token }: StatementQuery): Promise<Scan[]> {
  const all = await readScans(context.store);
  return context.accounts.lineage(account).map(({ address }) => {
    const scan = all.find((each) => isSameHolding(each, { address, token }));
    if (scan === undefined || (scan.tessera !== null && !scan.followed)) throw tokenNotFollowed(token || 'the coin');
    return scan;
  });
}

async function periodOf(context: StatementContext, node: ChainClient, query: StatementQuery): Promise<Period> {
  const head = blockIdOf(await getHead(node));
  const start = query.since === undefined ? 0 : await lastBlockBefore(node, head, query.since);
  const end = query.until === undefined ? head.block : await lastBlockBefore(node, head, query.until);
  const covers = ({ range, followed }: Scan): boolean =>
    !followed || (range.from.block <= start && range.to.block >= end);
  let scans = await scansOf(context, query);
  for (const deadline = performance.now() + CATCH_UP_MS; !scans.every(covers) && performance.now() < deadline; ) {
    await sleep(200);
    if (query.hasLeft?.()) throw new ReaderGoneError();
    scans = await scansOf(context, query);
  }

  const from = Math.max(...scans.map(({ range }) => range.from.block));
  const to = Math.min(...scans.map(({ range }) => range.to.block));
  const gaps: Period['gaps'] = [];
  if (from > start) gaps.push({ reason: 'history_unread', message: `Blocks up to ${from} have not been read yet.` });
  if (to < end) {
    const why = scans.every(({ followed }) => followed) ? ' yet' : ', because the HsmSigner no longer lists the token';
    gaps.push({ reason: 'recent_unread', message: `Blocks after ${to} have not been read${why}.` });
  }
  const lost = await Promise.all(scans.map(({ range }) => isLost(node, head, range.to)));
  if (lost.includes(true))
    gaps.push({ reason: 'recent_unread', message: 'The chain has lost blocks, whose entries may still be listed.' });
  if (Date.parse(head.time) < Date.parse(query.until ?? query.since ?? head.time))
    gaps.push({ reason: 'period_open', message: `The period has not ended. The newest block is from ${head.time}.` });

  const first = Math.min(Math.max(start, from), end);
  const last = Math.max(Math.min(end, to), first);
  const { store } = context;
  if ([...(await kindsAcross(store, scans, first)), ...(await kindsAcross(store, scans, last))].includes('transfer')) {
    const message =
      'A combined entry lies partly outside the period. Begin and end the period on a quarter of an hour.';
    gaps.push({ reason: 'entries_combined', message });
  }
  const [opening, closing] = [
    await balanceAfter(store, node, scans, first),
    await balanceAfter(store, node, scans, last),
  ];
  const since = new Date(query.since ?? blockIdOf(await getHeader(node, 0)).time);
  // The next block is at least a second later.
  const until = new Date(query.until ?? Math.max(Date.parse(head.time) + 1_000, since.getTime()));
  const period = { since: since.toISOString(), until: until.toISOString() };
  return { gaps, opening, period, differences: await differencesAfter(store, scans, opening, last), closing };
}

/** Leaves out the part of a difference that the chain's opening balance already contains. */
async function differencesAfter(
  store: Store,
  scans: readonly Scan[],
  opening: StatementBalance,
  last: number,
): Promise<StatementDifference[]> {
  const differences = await differencesIn(store, scans, opening.block, last);
  const cut = differences.find(({ firstBlock }) => firstBlock <= opening.block);
  if (cut === undefined || opening.source !== 'chain') return differences;
  let change = changeOf(cut) - BigInt(opening.balance);
  for (const scan of scans) change += await storedBalance(store, scan, opening.block);
  Object.assign(cut, sideOf(change), { firstBlock: opening.block + 1 });
  return differences.filter(({ amount }) => amount !== '0');
}

async function storedBalance(store: Store, scan: Scan, block: number): Promise<bigint> {
  return BigInt((await lastPosting(store, scan, block))?.balance ?? scan.range.from.balance);
}

/** Returns 0 for a time before the genesis. */
async function lastBlockBefore(node: ChainClient, head: BlockId, time: string): Promise<number> {
  let [low, high] = [0, head.block];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (Number((await getHeader(node, middle)).timestamp) * 1_000 < Date.parse(time)) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Prefers the node's balance. The stored one counts only between two of the node's that the entries add up to. */
async function balanceAfter(
  store: Store,
  node: ChainClient,
  scans: readonly Scan[],
  block: number,
): Promise<StatementBalance> {
  let total = 0n;
  let source: StatementBalance['source'] = 'chain';
  for (const scan of scans) {
    const reported = await heldAt(node, scan, block);
    const { from, anchor, checked } = scan.range;
    total += reported ?? (await storedBalance(store, scan, block));
    if (reported !== undefined || source === 'unproven') continue;
    const isBetween = (from.block === 0 || block >= anchor) && block <= checked;
    source = isBetween && (await kindsAcross(store, [scan], block)).length === 0 ? 'derived' : 'unproven';
  }
  return { block, time: blockIdOf(await getHeader(node, block)).time, balance: String(total), source };
}
