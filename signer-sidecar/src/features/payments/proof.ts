/**
 * The rule that decides whether a mined transfer or mint paid. A token can refuse without reverting and pay without an
 * event, so neither a success nor a missing event proves anything (ADR 0045).
 */
import { ZeroAddress } from 'ethers';
import type { Receipt } from '../../adapters/geth/receipts.ts';
import { type TransferEvent, transferEvents } from '../../adapters/geth/transfer-events.ts';
import type { FinalOutcome } from './outcome-rows.ts';

/** The movement that a call requests from a token. A private transfer's recipient and amount may be unknown. */
export interface Movement {
  /** The zero address for a mint. */
  readonly from: string;
  readonly to: string | undefined;
  readonly amount: bigint | undefined;
}

export interface Claim extends Movement {
  /** Absent for the native coin. */
  readonly token: string | undefined;
  readonly isPrivate: boolean;
}

/** The effects of a payment's block on the token. */
export interface BlockEvidence {
  /** The change of the sender's and the recipient's balance over the block, by address. */
  readonly changes: ReadonlyMap<string, bigint>;
  /** Whether the payment is the block's only transaction. */
  readonly isAlone: boolean;
  /** The account's other calls of the token in the block. A call that cannot be decoded has no amount. */
  readonly otherCalls: readonly Movement[];
  /** The token's events in the block. */
  readonly events: readonly TransferEvent[];
  /** Whether the token emitted an event for any transfer in this block or shortly before. */
  readonly emitsEvents: boolean;
}

type Result = Pick<Receipt, 'ok' | 'logs'>;

/** @returns undefined if the receipt proves nothing */
export function provenByReceipt({ token, from, to, amount }: Claim, { ok, logs }: Result): FinalOutcome | undefined {
  if (!ok) return { outcome: 'reverted' };
  if (token === undefined) return { outcome: 'moved' };
  const all = transferEvents(logs, from);
  const own = all.filter(({ emitter }) => emitter === token);
  // A facade's events come from the contract behind it. Only an exact match rules out the event of another asset.
  const events =
    own.length > 0 ? own : all.filter((one) => one.from === from && one.to === to && one.amount === amount).slice(0, 1);
  if (!events.some((one) => one.from === from && (one.amount > 0n || amount === 0n))) return undefined;
  if (to === undefined) return moved(undefined);
  const received = sum(events.filter((one) => one.to === to));
  // The token sent the funds elsewhere, such as to an escrow.
  return received === 0n && amount !== 0n ? undefined : moved(received);
}

/** Returns what the token's events took from the account, if that is not the amount, as with a fee on top. */
export function debitedBy({ token, from, to, amount }: Claim, { logs }: Result): string | undefined {
  if (from === ZeroAddress || from === to) return undefined;
  const debited = -changeBy(
    transferEvents(logs, from).filter(({ emitter }) => emitter === token),
    from,
  );
  return debited > 0n && debited !== amount ? String(debited) : undefined;
}

/**
 * Judges a success that its receipt does not explain. Balances exist only per block, so the block's other transactions
 * must be accounted for.
 * @returns undefined if the balances prove nothing
 */
export function provenByBalances(claim: Claim, { logs }: Result, block: BlockEvidence): FinalOutcome | undefined {
  const { from, to, amount, isPrivate } = claim;
  const { changes, isAlone, otherCalls, events, emitsEvents } = block;
  if (changes.size === 0) return undefined;
  const explains = (movements: readonly Movement[]): boolean =>
    [...changes].every(([owner, change]) => change === changeBy(movements, owner));
  const hasNoHiddenMovement = isAlone || (emitsEvents && from !== ZeroAddress);
  // A node that missed a private payload also reports a success without logs, although the other parties executed it.
  if (!isPrivate && logs.length === 0 && hasNoHiddenMovement && explains(events)) return { outcome: 'not_moved' };

  const calls = [claim, ...otherCalls];
  const areKnown = calls.every((call) => call.amount !== undefined && call.to !== undefined);
  if (areKnown && from !== to && !explains(events) && explains([...calls, ...events])) return moved(amount);

  // A token with a fee credits less than it debits. A smaller debit may be only interest or a charge.
  if (!isAlone || from === ZeroAddress || to === undefined || amount === undefined) return undefined;
  const received = changes.get(to)!;
  return -changes.get(from)! >= amount && received > 0n ? moved(received) : undefined;
}

const moved = (received: bigint | undefined): FinalOutcome => ({ outcome: 'moved', received: received?.toString() });

const sum = (movements: readonly Movement[]): bigint =>
  movements.reduce((total, { amount = 0n }) => total + amount, 0n);

function changeBy(movements: readonly Movement[], owner: string): bigint {
  return sum(movements.filter(({ to }) => to === owner)) - sum(movements.filter(({ from }) => from === owner));
}
