import { oneOf, type ValuesOf } from '../base/command-line.ts';
import type { Parties } from '../gateway/responses.ts';

export const partyOptions = {
  '--private-for <KEY>': ['For a private contract: Tessera public key of another party', []],
  '--private': 'For a private contract that has no other party',
  '--private-from <KEY>': 'Tessera public key of the sender. Default: the first key',
  '--privacy-flag <N>': 'The privacy flag of the contract, from 0 to 3',
  '--mandatory-for <KEY>': ['With --privacy-flag 2: a mandatory recipient', []],
} as const;

export function partyFields(values: ValuesOf<typeof partyOptions>): object {
  const { 'private-for': privateFor, 'mandatory-for': mandatoryFor } = values;
  const { 'private-from': privateFrom, 'privacy-flag': flag } = values;
  const isPrivate = values.private || privateFor.length > 0;
  if (!isPrivate && (privateFrom ?? flag ?? mandatoryFor[0]) !== undefined)
    throw new Error('--private-from, --privacy-flag and --mandatory-for need --private-for or --private');
  return {
    privateFrom,
    privateFor: isPrivate ? privateFor : undefined,
    privacyFlag: flag === undefined ? undefined : Number(oneOf('privacy-flag', flag, ['0', '1', '2', '3'])),
    mandatoryFor: mandatoryFor.length === 0 ? undefined : mandatoryFor,
  };
}

/** Returns the other parties of a private payment, if they are recorded. */
export function partiesOf({ privateFor }: Parties): string | undefined {
  return privateFor && (privateFor.join(', ') || 'no other party');
}

/** Puts the address first, so that a name in a right-to-left script cannot reorder it. */
export const withName = (address: string | undefined, name: string | undefined): string | undefined =>
  name === undefined ? address : `${address} (${name})`;
