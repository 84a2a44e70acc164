/** The rules that decide which payment or authorization explains a token's posting (ADR 0073). */
import { spendsAllowance } from '../../adapters/geth/erc20.ts';
import { type Authorization, type Authorizations, viewOf } from './authorizations.ts';
import type { Posting } from './scan.ts';

/** A token's fee on top of a payment is at most this part of the amount. */
const FEE_DIVISOR = 4n;

/**
 * Marks the postings that a payment's terms do not cover, such as those that the recipient's code caused.
 * @param postings of one holding in one transaction
 */
export function fitTerms(postings: readonly Posting[]): void {
  const { payment } = postings[0]!.record ?? {};
  if (!payment) return;
  const { token, recipient, amount, operation } = payment;
  const isExact = (each: Posting): boolean => each.counterparty === recipient && each.amount === amount;
  const sums = { credit: 0n, debit: 0n };
  for (const posting of postings.toSorted((one, other) => Number(isExact(other)) - Number(isExact(one)))) {
    const { direction, address, call } = posting;
    const isParty =
      direction === 'debit'
        ? operation !== 'mint' && (call?.from ?? address) === address
        : (recipient ?? address) === address;
    const sum = sums[direction] + BigInt(posting.amount);
    const isWithin = amount === null || (sum <= BigInt(amount) && (posting.amount !== '0' || amount === '0'));
    if (posting.token === token && isParty && isWithin) sums[direction] = sum;
    else posting.unrelated = true;
  }
}

/** Whether a spender may have made the debit. A transaction of the key that the signer lacks is never excused. */
export function mayBePulled({ direction, amount, address, token, record, unrelated, call }: Posting): boolean {
  if (direction !== 'debit' || amount === '0') return false;
  if (record === undefined) return call?.from !== address;
  return record.payment ? unrelated === true : call?.to !== token || spendsAllowance(call.input);
}

/** Returns the spender that the transaction itself names: the contract that it calls, or the caller of transferFrom. */
export function namedSpender({ call, token }: Posting): string | undefined {
  if (call?.to !== token) return call?.to ?? undefined;
  return spendsAllowance(call.input) ? call.from : undefined;
}

/** The chain's signs of a spender in one block. */
export interface SpenderEvidence {
  readonly spender: string;
  /** The fall of the spender's last allowance. Undefined if that is unlimited, or the node has pruned the state. */
  spent: bigint | undefined;
  /** The transactions in which the spender emitted an event. */
  readonly active: ReadonlySet<string>;
}

type Match = (debit: Posting, evidence: SpenderEvidence, spent: bigint | undefined) => boolean;

const isNamed: Match = (debit, { spender }) => namedSpender(debit) === spender;
/** A direct call of the token has no hidden spender, except in a hook of the signer's own payment. */
const isIndirect = ({ call, token, record }: Posting): boolean => call?.to !== token || record !== undefined;

/** From the strongest sign to the weakest, so that a theft cannot take the place of a settlement in the same block. */
const MATCHES: readonly Match[] = [
  (debit, evidence, spent) => isNamed(debit, evidence, spent) && spent === BigInt(debit.amount),
  isNamed,
  (debit, { spender, active }) => isIndirect(debit) && (debit.counterparty === spender || active.has(debit.hash!)),
  (debit, _, spent) => isIndirect(debit) && spent === BigInt(debit.amount),
  (debit, _, spent) => isIndirect(debit) && spent !== undefined,
];

/**
 * Links debits to the authorizations that cover them. A Transfer event does not name the spender.
 * @param debits of one holding in one block
 */
export function linkDebits(
  known: Authorizations,
  debits: readonly Posting[],
  spenders: readonly SpenderEvidence[],
): void {
  const { block } = debits[0]!;
  const link = (debit: Posting, authorization: Authorization | undefined): boolean => {
    if (authorization === undefined || !known.use(authorization, debit.amount, block)) return false;
    Object.assign(debit, { authorizedBy: authorization.id, authorization: viewOf(authorization) });
    return true;
  };
  // An attacker who can create an allowance can also forge the weaker evidence.
  for (const matches of known.foreignSpenders(block).length > 0 ? MATCHES.slice(0, 2) : MATCHES) {
    for (const evidence of spenders) {
      const last = known.allowance(evidence.spender, { block });
      for (const debit of debits.filter(({ authorizedBy }) => !authorizedBy)) {
        const allowance = last?.block === block ? known.allowance(evidence.spender, debit) : last;
        const spent = allowance === last ? evidence.spent : undefined;
        if (!matches(debit, evidence, spent) || (spent !== undefined && spent < BigInt(debit.amount))) continue;
        if (link(debit, allowance) && spent !== undefined) evidence.spent = spent - BigInt(debit.amount);
      }
    }
  }
  for (const debit of debits)
    if (!debit.authorizedBy) link(debit, known.unsubmitted('transfer', debit.counterparty ?? '', debit.amount));
}

/**
 * Decides the debits in a transaction of the signer that no authorization covers. A call without terms keeps them,
 * since a contract can burn its own shares, and a payment keeps a token's fee.
 * @param debits of one holding in one transaction
 */
export function settleRest(debits: readonly Posting[], foreignSpenders: readonly (string | undefined)[]): void {
  let fees = 0n;
  for (const debit of debits) {
    const { record, counterparty, token, amount } = debit;
    if (record === undefined || debit.authorizedBy) continue;
    const { payment } = record;
    const suspects = [namedSpender(debit), counterparty, payment?.recipient ?? undefined];
    if (suspects.some((suspect) => foreignSpenders.includes(suspect))) debit.unrelated = true;
    else if (payment?.token === token && payment.operation !== 'mint' && counterparty !== payment.recipient) {
      if (fees + BigInt(amount) > BigInt(payment.amount ?? 0) / FEE_DIVISOR) continue;
      fees += BigInt(amount);
      debit.unrelated = undefined;
    }
  }
}
