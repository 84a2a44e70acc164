/** Sends unmined transactions unchanged and in nonce order, as far as the send window and a freeze allow. Abandons those that nodes refuse. */
import { Transaction } from 'ethers';
import { chainNonce, getTransaction } from '../../adapters/geth/chain.ts';
import type { Outcome } from '../../adapters/geth/outcome.ts';
import type { PooledTransaction } from '../../adapters/geth/pool.ts';
import { sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import { releaseNonce } from '../nonces/rows.ts';
import { endTransaction, type OpenTransaction, openTransactions } from '../transactions/rows.ts';
import { PASS_SIZE, type Pass } from './context.ts';
import { releaseWindow } from './release.ts';
import { markFollowed, markSent } from './rows.ts';

const SEND_AT_ONCE = 64;
const PRIVATE_GRACE = 5;

export interface Resent {
  /** Number of transactions that were sent to a node that lacked them. */
  resent: number;
  /** Number of resent transactions that a node had accepted and then silently dropped. */
  dropped: number;
}

/**
 * @param open the account's first open transactions
 * @param heldFrom its first held nonce
 */
export async function resendWindow(pass: Pass, open: OpenTransaction[], heldFrom: number | undefined): Promise<Resent> {
  const { store, sender, account, latest, log } = pass;
  const counts = { resent: 0, dropped: 0 };
  if (open.length === 0) return counts;
  const { address } = account;
  const next = open.find(({ nonce }) => nonce >= latest);
  if (next !== undefined) sender.windows.follow(address, asPooled(next));
  const window = await sender.windows.read(address);
  const { pending, limit } = window;
  // A release that fails must not keep earlier transactions from being resent.
  const release = heldFrom === undefined ? undefined : releaseWindow(pass, address, heldFrom, window);
  const released = (await release?.catch(() => undefined)) ?? Number.POSITIVE_INFINITY;
  for (let page = open; ; ) {
    const inWindow = page.filter(({ nonce }) => nonce >= latest && nonce < limit);
    const due = inWindow.filter((transaction) => transaction.nonce >= released || isDue(pass, transaction));
    await resend(pass, await unlessFrozen(pass, due), counts);
    // Beyond the first page, read only the transactions that the node lacks.
    const from = Math.max(pending, (page.at(-1)?.nonce ?? limit) + 1);
    if (page.length < PASS_SIZE || from >= limit) break;
    ({ open: page } = await openTransactions(store, address, Math.min(PASS_SIZE, limit - from), from));
  }
  const { resent, dropped } = counts;
  if (dropped > 0)
    log.warn({ account: address, dropped }, "a node's transaction pool dropped transactions that it had accepted");
  if (resent > 0) log.info({ account: address, resent }, 'resent transactions');
  await release;
  return counts;
}

function asPooled({ raw }: OpenTransaction): PooledTransaction {
  const { nonce, gasLimit, gasPrice, maxFeePerGas } = Transaction.from(raw);
  return { nonce, gas: Number(gasLimit), gasPrice: gasPrice ?? maxFeePerGas! };
}

async function resend(pass: Pass, waiting: OpenTransaction[], counts: Resent): Promise<void> {
  const due = await followed(pass, waiting);
  for (let at = 0; at < due.length; at += SEND_AT_ONCE) {
    const batch = await unlessFrozen(pass, due.slice(at, at + SEND_AT_ONCE));
    const outcomes = await send(pass, batch);
    const accepted = batch.filter((_, index) => outcomes[index]!.kind === 'accepted');
    if (accepted.length > 0) {
      await markSent(
        pass.store,
        accepted.map(({ id }) => id),
      );
    }
    for (const [index, transaction] of batch.entries()) {
      const outcome = outcomes[index]!;
      // "already known" is no progress: the node does not offer that transaction to its peers again.
      if (outcome.kind === 'accepted' && !outcome.known) {
        counts.resent += 1;
        if (transaction.status === 'sent') counts.dropped += 1;
      }
      if (outcome.kind === 'accepted' || outcome.kind === 'taken') continue; // a `taken` nonce is settled once it is mined
      await abandonIfRefused(pass, transaction, outcome);
    }
  }
}

/** A frozen account resends no transaction of a user, because the earlier attempt may have reached no node. */
async function unlessFrozen({ freezes, account }: Pass, due: OpenTransaction[]): Promise<OpenTransaction[]> {
  const isStopped = due.length > 0 && (await freezes.stopsSending(account.address));
  return isStopped ? due.filter(({ isEmpty }) => isEmpty) : due;
}

/**
 * Marks transactions as followed, so that a refusal seen by their request no longer closes them. Omits those closed
 * meanwhile, and held ones.
 */
async function followed({ store }: Pass, due: OpenTransaction[]): Promise<OpenTransaction[]> {
  const open = await markFollowed(
    store,
    due.map(({ id }) => id),
  );
  return due.filter(({ id }) => open.has(id));
}

/** Sends public transactions as one batch in nonce order, and private ones concurrently. */
async function send({ chain, privates }: Pass, batch: OpenTransaction[]): Promise<Outcome[]> {
  const open = batch.filter(({ privateSend }) => privateSend === undefined);
  const [sent, sentPrivately] = await Promise.all([
    sendRaw(
      chain,
      open.map(({ raw }) => raw),
    ),
    Promise.all(batch.map(({ raw, privateSend }) => privateSend && sendPrivate(privates, raw, privateSend))),
  ]);
  const byId = new Map(open.map(({ id }, index) => [id, sent[index]!]));
  return batch.map(({ id }, index) => sentPrivately[index] ?? byId.get(id)!);
}

async function abandonIfRefused(
  { store, chain, account, options, log }: Pass,
  { id, nonce, hash, status, purpose, ageSeconds }: OpenTransaction,
  outcome: { kind: 'later' | 'refused'; message: string },
): Promise<void> {
  const fields = { account: account.address, nonce, hash, reason: outcome.message };
  log.warn(fields, 'the node did not accept a transaction');
  if (outcome.kind !== 'refused') return;
  // Wait before abandoning it. A node may have accepted it without responding and still have it in its pool, and a
  // private transaction may be waiting for the recipients' Tesseras.
  if ((status === 'sent' || purpose === 'request') && ageSeconds < options.giveUpSeconds) return;
  // The node may have received it from another gateway meanwhile.
  if ((await getTransaction(chain, hash)) !== null) return;
  if (purpose === 'request') {
    // The nonce gets a filler and not another request, which would be lost if this transaction were mined after all.
    await endTransaction(store, id, 'failed', outcome.message);
  } else {
    const floor = await chainNonce(chain, account.address);
    await releaseNonce(store, account, { id, nonce }, floor, outcome.message);
  }
  log.error(fields, 'abandoned a transaction');
}

function isDue({ options }: Pass, { status, ageSeconds, sentSecondsAgo, privateSend }: OpenTransaction): boolean {
  const { graceSeconds } = options;
  if (status === 'signed') return ageSeconds >= graceSeconds * (privateSend === undefined ? 1 : PRIVATE_GRACE);
  return (sentSecondsAgo ?? ageSeconds) >= options.resendSeconds;
}
