/** Turns postings into the entries and events that users see. */
import type { StatementEntry } from '@quorum-operator/common/contracts/statement.ts';
import type { NewEvent } from '../events/rows.ts';
import type { Posting, SignerRecord } from './scan.ts';

/** Returns the record of the signer's transaction, if that asked for the posting. */
export const recordOf = ({ record, unrelated }: Posting): SignerRecord | undefined => (unrelated ? undefined : record);

/** Anyone can make a token report a transfer of nothing from or to any address, to plant an address that looks like a payee's. */
export const isDecoy = (posting: Posting): boolean => posting.amount === '0' && !recordOf(posting);

/** Whether funds left without the signer's transaction or authorization. */
export const isUnauthorized = (posting: Posting): boolean =>
  posting.direction === 'debit' && posting.amount !== '0' && !recordOf(posting) && !posting.authorizedBy;

/**
 * @param keys all keys of the account
 * @returns undefined for a difference, and for the second side of a transfer among the keys
 */
export function entryOf(posting: Posting, keys: readonly string[]): StatementEntry | undefined {
  const { time, block, hash, logIndex, kind, direction, address, counterparty, amount } = posting;
  const { count, authorization, acknowledgement } = posting;
  const isInternal = counterparty !== undefined && keys.includes(counterparty);
  if (kind === 'difference' || (isInternal && direction === 'credit')) return undefined;
  const record = recordOf(posting);
  const reference = posting.unrelated ? undefined : (record?.payment?.reference ?? posting.reference);
  return {
    ...{ time, block, hash: hash!, logIndex, kind, direction: isInternal ? 'internal' : direction },
    ...{ address, counterparty, amount, reference, transactionId: record?.id ?? undefined },
    unrecorded: (isUnauthorized(posting) && !acknowledgement) || undefined,
    ...{ count, authorization, acknowledgement },
  };
}

const TYPES = { credit: 'funds.received', debit: 'funds.debited', internal: 'funds.moved' } as const;
const OPPOSITE = { credit: 'debit', debit: 'credit', internal: 'internal' } as const;

export function fundsEvent(posting: Posting, keys: readonly string[]): NewEvent | undefined {
  const { address, blockHash, ordinal, time, block, direction, amount } = posting;
  const token = posting.token || undefined;
  const occurrence = `${blockHash}/${posting.token}/${ordinal}`;
  if (posting.kind === 'difference')
    return { type: 'funds.unexplained', address, occurrence, data: { token, time, block, direction, amount } };
  const entry = entryOf(posting, keys);
  if (entry === undefined || isDecoy(posting)) return undefined;
  const type = entry.unrecorded ? 'funds.unrecorded_debit' : TYPES[entry.direction];
  return { type, address, occurrence, data: { token, ...entry } };
}

/** Returns the event that takes back an event whose block the chain has lost. */
export function reversalOf({ data, ...event }: NewEvent): NewEvent {
  return { ...event, type: 'funds.reversed', data: { ...data, direction: OPPOSITE[data.direction!] } };
}
