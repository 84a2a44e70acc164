/** Records what became of stored transactions whose nonce the chain has used. */
import { receiptsOf } from '../../adapters/geth/receipts.ts';
import { settleLostNonce } from '../replacements/lost-nonce.ts';
import { rowById, uncomparedBetween } from '../replacements/rows.ts';
import { markMined, type OpenTransaction } from '../transactions/rows.ts';
import type { Pass } from './context.ts';
import { failedBelow } from './rows.ts';

/** Finding the transaction that took a nonce can need 30 calls. */
const SEARCHES_AT_ONCE = 32;
/** A pass searches the abandoned transactions of these nonces again, and all others only at this interval. */
const RECENT_NONCES = 1_000;
const FULL_SEARCH_MS = 600_000;

export class UsedNonces {
  /**
   * By account, the transactions that lacked a receipt although their nonce is used. A second pass confirms them as
   * replaced.
   */
  readonly #suspects = new Map<string, ReadonlySet<string>>();
  /** By account, the nonce below which no abandoned transaction was left to compare, and when to search them all again. */
  readonly #compared = new Map<string, { below: number; until: number }>();

  /**
   * Marks open transactions as mined or replaced.
   * @returns the number of mined transactions
   */
  async settle(pass: Pass, used: OpenTransaction[]): Promise<number> {
    const { address } = pass.account;
    const receipts = await recordReceipts(pass, used);
    const missing = used.filter((_, index) => receipts[index] === undefined);
    const suspects = this.#suspects.get(address);
    const lost = missing.filter(({ id }) => suspects?.has(id)).slice(0, SEARCHES_AT_ONCE);
    if (lost.length > 0) await pass.allocator.compareTaken(address, lost[0]!.nonce);
    for (const transaction of lost) await settleWithoutReceipt(pass, transaction);
    this.#suspects.set(address, new Set(missing.map(({ id }) => id)));
    return used.length - missing.length;
  }

  /** A stalled or restarted node, or another sender, may have got an abandoned transaction's call mined anyway. */
  async recheckAbandoned(pass: Pass): Promise<void> {
    const { store, node, latest, log } = pass;
    const { address } = pass.account;
    const failed = await failedBelow(store, address, latest);
    const receipts = await recordReceipts(pass, failed);
    for (const { nonce, hash } of failed.filter((_, index) => receipts[index] !== undefined))
      log.warn({ account: address, nonce: Number(nonce), hash }, 'an abandoned transaction was mined');
    const now = performance.now();
    const known = this.#compared.get(address);
    const { below, until } = known && known.until > now ? known : { below: 0, until: now + FULL_SEARCH_MS };
    const from = Math.min(below, latest) - RECENT_NONCES;
    const lost = await uncomparedBetween(store, address, from, latest, SEARCHES_AT_ONCE);
    if (lost.length === 0) this.#compared.set(address, { below: latest, until });
    else await pass.allocator.compareTaken(address, lost.at(-1)!.nonce);
    for (const row of lost) await settleLostNonce(store, node, row);
  }
}

async function recordReceipts(
  { store, node }: Pass,
  rows: { id: string; hash: string }[],
): ReturnType<typeof receiptsOf> {
  const receipts = await receiptsOf(node, rows);
  const mined = receipts.filter((receipt) => receipt !== undefined);
  await markMined(store, mined);
  return receipts;
}

async function settleWithoutReceipt(
  { store, node, account, options, log }: Pass,
  { id, nonce, hash, purpose, status, ageSeconds }: OpenTransaction,
): Promise<void> {
  const row = await rowById(store, id);
  // Until a request returns, no other transaction can be meant as its replacement, and the request takes a new nonce.
  const isInRequest = row?.status === 'signed' && status === 'signed' && ageSeconds < options.giveUpSeconds;
  if (row?.status !== 'signed' && row?.status !== 'sent') return;
  if (!(await settleLostNonce(store, node, row, isInRequest))) return;
  const fields = { account: account.address, nonce, hash, purpose };
  log.error(fields, 'another sender is using this account: a different transaction has this nonce');
}
