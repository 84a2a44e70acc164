/**
 * Finds the transactions that the chain has and the database lacks, and freezes their account. The database does not
 * know their references and idempotency keys, and would pay them again.
 */
import { type ChainClient, getBlockNumber, getNonce, getTransactions, orThrow } from '../../adapters/geth/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { expireApprovals } from '../approvals/rows.ts';
import type { RecordEntry } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST, ownOrigin } from '../audit/entry.ts';
import { insertFreeze, insertLaterFreeze } from '../freezes/rows.ts';
import { type MissingNonces, recordMissing, recordsBetween } from './missing-rows.ts';

const HASHES_AT_ONCE = 50;
const REASON = 'The chain has transactions of this account that the database lacks';

/** The nonces that a node has: those from `first` up to (not including) `next`, and the `queued` ones behind a gap. */
export interface UsedRange {
  readonly first: number;
  readonly next: number;
  readonly queued?: readonly number[];
}

/**
 * Finds the used nonces whose transaction the database lacks.
 * @param node the node that `used` was read from. A transaction is stored before it is sent, so the records are at least as new.
 */
export async function findMissing(
  queries: Queries,
  node: ChainClient,
  address: string,
  { first, next, queued = [] }: UsedRange,
): Promise<MissingNonces | undefined> {
  const ahead = queued.filter((nonce) => nonce >= Math.max(first, next));
  if (next <= first && ahead.length === 0) return undefined;
  const records = await recordsBetween(queries, address, first, Math.max(next, ...ahead.map((nonce) => nonce + 1)));
  const known = new Set(records.filter(({ trusted }) => trusted).map(({ nonce }) => nonce));
  // An open transaction may have been refused in a commit that was lost, and its nonce used for another.
  const unsure = records.filter(({ nonce }) => !known.has(nonce) && (nonce < next || ahead.includes(nonce)));
  for (let at = 0; at < unsure.length; at += HASHES_AT_ONCE) {
    const part = unsure.slice(at, at + HASHES_AT_ONCE);
    for (const [index, found] of (await getTransactions(node, part)).entries()) {
      if (orThrow(found) !== null) known.add(part[index]!.nonce);
    }
  }
  const missingAhead = ahead.filter((nonce) => !known.has(nonce));
  const below = Math.max(next - first, 0) - [...known].filter((nonce) => nonce < next).length;
  if (below + missingAhead.length === 0) return undefined;
  let lowest = below > 0 ? first : Math.min(...missingAhead);
  while (known.has(lowest)) lowest += 1;
  const end = Math.max(next, ...missingAhead.map((nonce) => nonce + 1));
  const block = (await getNonce(node, address)) >= end ? await getBlockNumber(node) : null;
  return { address, first: lowest, next: end, count: below + missingAhead.length, block };
}

/** Stores the missing range and freezes the account, in the caller's transaction. */
export async function freezeBehind(
  queries: Queries,
  record: RecordEntry,
  node: string,
  missing: MissingNonces & { readonly keyId: string },
): Promise<void> {
  const origin = ownOrigin(node, 'restore', 'the database is behind the chain');
  await recordMissing(queries, missing);
  const freeze = [queries, missing.address, origin.who, REASON] as const;
  if (!(await insertFreeze(...freeze)) && !(await insertLaterFreeze(...freeze))) return;
  await record(auditEntry(origin, missing, NO_DIGEST, { kind: 'freeze', action: 'freeze', reason: REASON }));
  // A pending request may be one of the missing payments.
  await expireApprovals(queries);
}
