/** Reads the records and the evidence that the rules of attribution.ts need, and applies them. */
import { type ChainClient, streamBlocks } from '../../adapters/geth/chain.ts';
import { allowanceAt } from '../../adapters/geth/erc20.ts';
import { streamBlockLogs } from '../../adapters/geth/token-logs.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { fitTerms, linkDebits, mayBePulled, namedSpender, type SpenderEvidence, settleRest } from './attribution.ts';
import { readAuthorizations } from './authorization-rows.ts';
import { type Approval, type Authorization, Authorizations } from './authorizations.ts';
import { addRecords } from './entry-rows.ts';
import { callsIn, ignoreFailedCall } from './read.ts';
import { type Holding, NATIVE, type Posting } from './scan.ts';

/** Spenders that are examined for a block besides those that its transactions name. */
const MAX_UNNAMED_SPENDERS = 50;

/**
 * Completes one holding's postings in place.
 * @param approvals those of the same blocks that are not stored yet. Undefined while earlier ones are unknown, so
 * that no debit is linked.
 * @returns the authorizations to store with the postings
 */
export async function attribute(
  { store, node }: { store: Queries; node: ChainClient },
  holding: Holding,
  postings: readonly Posting[],
  approvals: readonly Approval[] | undefined,
): Promise<Authorization[]> {
  // 1. Find the signer's transactions. A posting of the coin is always the value or the gas that was signed.
  await addRecords(store, [...postings, ...(approvals ?? [])]);
  if (holding.token === NATIVE) return [];
  const transfers = postings.filter(({ kind, authorizedBy }) => kind !== 'difference' && !authorizedBy);
  for (const same of byTransaction(transfers.filter(({ record }) => record))) fitTerms(same);

  // 2. Follow allowances and their use through the blocks.
  const open = [...(approvals ?? []), ...transfers.filter(mayBePulled)].sort((one, other) => one.block - other.block);
  if (open.length === 0) return [];
  const known = new Authorizations(
    approvals ? await readAuthorizations(store, holding, open[0]!, open.at(-1)!.block) : [],
  );
  for (const [block, events] of Map.groupBy(open, (each) => each.block)) {
    for (const event of events) if ('spender' in event) known.approve(event);
    const debits = (
      await withCalls(
        node,
        block,
        events.filter((each) => 'kind' in each),
      )
    ).filter(mayBePulled);
    if (debits.length === 0) continue;
    linkDebits(known, debits, await readEvidence(node, known, debits));
    for (const same of byTransaction(debits)) settleRest(same, known.foreignSpenders(block));
  }
  return [...known.changed];
}

const byTransaction = (postings: readonly Posting[]): Iterable<Posting[]> =>
  Map.groupBy(postings, ({ hash }) => hash).values();

/** A stored posting lacks its transaction. */
async function withCalls(node: ChainClient, number: number, postings: Posting[]): Promise<Posting[]> {
  if (postings.every((posting) => 'call' in posting)) return postings;
  for await (const block of streamBlocks(node, [number])) {
    const calls = await callsIn(node, block, postings);
    for (const posting of postings) posting.call = calls.get(posting.hash!);
  }
  return postings;
}

async function readEvidence(
  node: ChainClient,
  known: Authorizations,
  debits: readonly Posting[],
): Promise<SpenderEvidence[]> {
  const { block } = debits[0]!;
  const named = new Set(debits.flatMap((debit) => [namedSpender(debit), debit.counterparty]));
  const spenders = known.spenders(block).filter((spender, at) => at < MAX_UNNAMED_SPENDERS || named.has(spender));
  const active = new Map(spenders.map((spender) => [spender, new Set<string>()]));
  if (spenders.length > 0)
    await streamBlockLogs(node, { address: spenders }, block, (log) =>
      active.get(log.address)?.add(log.transactionHash),
    );
  const evidence: SpenderEvidence[] = [];
  for (const spender of spenders) {
    const spent = await readSpent(node, known.allowance(spender, { block })!, block);
    evidence.push({ spender, spent, active: active.get(spender)! });
  }
  return evidence;
}

async function readSpent(node: ChainClient, allowance: Authorization, block: number): Promise<bigint | undefined> {
  const at = (number: number): Promise<bigint | undefined> =>
    allowanceAt(node, allowance.token, allowance.address, allowance.spender, number).catch(ignoreFailedCall);
  const [before, after] = await Promise.all([
    allowance.block === block ? BigInt(allowance.amount) : at(block - 1),
    at(block),
  ]);
  if (before === undefined || after === undefined || after > before) return undefined;
  // Tokens take the highest value of their integer type for an allowance that never falls.
  return /^f{24,}$/.test(after.toString(16)) ? undefined : before - after;
}
