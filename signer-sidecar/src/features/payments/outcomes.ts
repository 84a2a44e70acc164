/** Gathers the evidence for proof.ts. Responses, lists, references and settlements all get a payment's outcome here. */
import { ZeroAddress } from 'ethers';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { oneNode } from '../../adapters/geth/chain.ts';
import { fullReceipts, type Receipt } from '../../adapters/geth/receipts.ts';
import type { Log, MinedLog } from '../../adapters/geth/rpc-types.ts';
import { streamBlockLogs } from '../../adapters/geth/token-logs.ts';
import { TRANSFER_TOPIC } from '../../adapters/geth/transfer-events.ts';
import { readBlockEvidence } from './block-evidence.ts';
import type { OutcomeContext } from './context.ts';
import { type SignedBytes, signedBytes, type TransactionView } from './history-rows.ts';
import { type FinalOutcome, storedOutcomes, storeOutcome } from './outcome-rows.ts';
import { type Claim, debitedBy, provenByBalances, provenByReceipt } from './proof.ts';
import { before } from './receipt.ts';

/** `unconfirmed`: the chain does not show whether a success paid. `unknown`: no node can supply the evidence now. */
export const TRANSFER_OUTCOMES = ['moved', 'not_moved', 'reverted', 'unknown', 'unconfirmed'] as const;

export interface TransferOutcome extends Omit<FinalOutcome, 'outcome'> {
  readonly outcome: (typeof TRANSFER_OUTCOMES)[number];
  readonly debited?: string | undefined;
}

export interface SentPayment extends Claim {
  readonly id: string;
  readonly hash: string;
  /** The Tessera that sent a private payment. */
  readonly tessera: string | undefined;
}

/** Time limit for reading balances in one request. */
const EVIDENCE_MS = 10_000;
const MIN_PAYMENTS_PER_BLOCK = 4;
const UNKNOWN: TransferOutcome = { outcome: 'unknown' };
const UNCONFIRMED: TransferOutcome = { outcome: 'unconfirmed' };

/**
 * @returns outcomes by transaction id, for the mined token payments and the payments in doubt among `views`
 * @throws if the database is unavailable
 */
export function transferOutcomes(
  context: OutcomeContext,
  views: readonly TransactionView[],
): Promise<Map<string, TransferOutcome>> {
  const isNative = ({ token, amount }: TransactionView): boolean => token === undefined && amount !== undefined;
  return outcomesOf(
    context,
    views.filter((view) => view.inDoubt || (view.state === 'mined' && !isNative(view))),
  );
}

/**
 * Like `transferOutcomes` for any payment, even if the database does not know its block yet.
 * @returns undefined if the transaction is no payment
 */
export async function currentOutcome(
  context: OutcomeContext,
  view: TransactionView,
): Promise<TransferOutcome | undefined> {
  return (await outcomesOf(context, [view])).get(view.id);
}

/** Like `currentOutcome`, by transaction id. */
export async function outcomesOf(
  context: OutcomeContext,
  views: readonly TransactionView[],
): Promise<Map<string, TransferOutcome>> {
  const ids = views.map(({ id }) => id);
  const outcomes = new Map<string, TransferOutcome>(await storedOutcomes(context.store, ids));
  for (const [id, outcome] of await provenByBlocks(context.chain, views))
    if (!outcomes.has(id)) outcomes.set(id, outcome);
  const bytes = await signedBytes(
    context.store,
    ids.filter((id) => !outcomes.has(id)),
  );
  const open: SentPayment[] = [];
  for (const view of views) {
    const payment = outcomes.has(view.id) ? undefined : paymentOf(view, bytes.get(view.id));
    if (payment === undefined) continue;
    const recorded = view.inDoubt
      ? UNCONFIRMED
      : view.receipt && provenByReceipt(payment, { ok: view.receipt.status === 'success', logs: [] });
    if (recorded !== undefined) outcomes.set(view.id, recorded);
    else if (partyOf(context, payment.tessera) !== undefined) open.push(payment);
    else outcomes.set(view.id, view.state === 'mined' ? UNCONFIRMED : UNKNOWN);
  }
  const deadline = performance.now() + EVIDENCE_MS;
  for (const [tessera, payments] of Map.groupBy(open, (payment) => payment.tessera)) {
    const receipts = await fullReceipts(partyOf(context, tessera)!, payments);
    for (const [at, payment] of payments.entries()) {
      const found = receipts[at] ? await outcomeOfReceipt(context, payment, receipts[at], deadline) : UNKNOWN;
      outcomes.set(payment.id, recordable(payment, found));
    }
  }
  return outcomes;
}

/** Reads the events of blocks with many of the payments, because geth decodes a whole block for each receipt. Never rejects. */
async function provenByBlocks(
  chain: ChainClient,
  views: readonly TransactionView[],
): Promise<Map<string, TransferOutcome>> {
  const outcomes = new Map<string, TransferOutcome>();
  const mined = views.filter((view) => !view.private && view.token !== undefined && view.receipt?.status === 'success');
  for (const [block, own] of Map.groupBy(mined, ({ receipt }) => receipt!.blockNumber)) {
    if (own.length < MIN_PAYMENTS_PER_BLOCK) continue;
    const logs = new Map(own.map(({ hash, token }) => [hash + token, [] as Log[]]));
    const filter = { address: [...new Set(own.map(({ token }) => token!))], topics: [[TRANSFER_TOPIC]] };
    const keep = (log: MinedLog): unknown => logs.get(log.transactionHash + log.address)?.push(log);
    if (!(await streamBlockLogs(oneNode(chain), filter, block, keep).catch(() => false))) break;
    for (const view of own) {
      const payment = paymentOf(view, { raw: undefined, privateSend: undefined })!;
      const result = { ok: true, logs: logs.get(view.hash + view.token) ?? [] };
      const proven = provenByReceipt(payment, result);
      if (proven !== undefined) outcomes.set(view.id, { ...proven, debited: debitedBy(payment, result) });
    }
  }
  return outcomes;
}

/** Returns the nodes whose receipt counts. A node that is no party reports every private transaction as a success. */
export function partyOf({ chain, state }: OutcomeContext, tessera: string | undefined): ChainClient | undefined {
  if (tessera === undefined) return chain;
  return state?.tesseras().includes(tessera) ? state.of(tessera) : undefined;
}

/**
 * Judges a payment that has no stored outcome. Never rejects.
 * @param deadline in milliseconds of performance.now()
 */
export async function outcomeOfReceipt(
  context: OutcomeContext,
  payment: SentPayment,
  receipt: Receipt,
  deadline: number = performance.now() + EVIDENCE_MS,
): Promise<TransferOutcome> {
  const { id, hash, tessera, isPrivate } = payment;
  let proven = provenByReceipt(payment, receipt);
  const undisclosed = { ...payment, to: undefined, amount: undefined };
  if (proven !== undefined && (!isPrivate || provenByReceipt(undisclosed, receipt)))
    return { ...proven, debited: debitedBy(payment, receipt) };
  try {
    if (proven === undefined) {
      const party = partyOf(context, tessera);
      if (party === undefined || performance.now() > deadline) return UNKNOWN;
      const block = await before(deadline, readBlockEvidence(party, payment, hash, receipt.blockNumber));
      proven = block && provenByBalances(payment, receipt, block);
    }
    if (proven === undefined) return UNCONFIRMED;
    // Stored because nodes may prune balances, and later readers may not know a private payment's recipient.
    await storeOutcome(context.store, id, recordable(payment, proven));
  } catch (error) {
    context.log.debug({ err: error, hash }, "failed to determine or store a payment's outcome");
  }
  return proven ?? UNKNOWN;
}

/** The record must not reveal a private amount. */
function recordable<Outcome extends TransferOutcome>({ isPrivate }: Claim, outcome: Outcome): Outcome {
  return isPrivate ? { ...outcome, received: undefined, debited: undefined } : outcome;
}

function paymentOf(view: TransactionView, bytes: SignedBytes | undefined): SentPayment | undefined {
  const { token, recipient, amount, operation } = view;
  if (bytes === undefined || (token ?? amount) === undefined) return undefined;
  return {
    id: view.id,
    hash: view.hash,
    tessera: bytes.privateSend?.manager,
    isPrivate: view.private,
    token,
    from: operation === 'mint' ? ZeroAddress : view.from,
    to: recipient,
    amount: amount === undefined ? undefined : BigInt(amount),
  };
}
