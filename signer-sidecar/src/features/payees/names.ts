/** Translates between payees' names and addresses. Only addresses are signed and stored. */
import { ADDRESS_LIKE } from '@quorum-operator/common/api/payees.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { type PayeeBook, payeeAddress, payeeBook, payeeKey } from '@quorum-operator/common/policies/payees.ts';
import { distance } from 'fastest-levenshtein';
import { z } from 'zod';
import { refuseMistypedAddress } from '../../base/checksum.ts';
import { invalidParams, payeeConflict, policiesNotLoaded } from '../../base/errors.ts';
import { address } from '../../base/rest-shared.ts';
import type { PayeeHistory } from './history.ts';
import type { OwnPayees } from './merge.ts';
import type { Moment } from './timeline.ts';

/** The part of the signer's policies that holds the payees. */
interface PayeeSource {
  readonly engine: { snapshot(): (PolicySnapshot & { readonly ownPayees?: OwnPayees }) | undefined };
  readonly history: { readonly payees: PayeeHistory };
}

export interface PayeeContext {
  readonly policies?: PayeeSource | undefined;
  /** Set while a signed or closed call is shown, whose addresses keep the names that they had then. */
  readonly moment?: Moment | undefined;
}

/** Of a name as it is typed. A longer text is not normalized, which can take quadratic time. */
export const MAX_TEXT_LENGTH = 256;

/** An address or a payee's name, for `recipientOf`. */
export const recipientText = z.string().min(1).max(MAX_TEXT_LENGTH);

const NO_PAYEES = payeeBook();

export const payeesOf = ({ policies }: PayeeContext): PayeeBook => policies?.engine.snapshot()?.payees ?? NO_PAYEES;

/** Returns the payees' names by address, or undefined if the signer does not use payees. */
export function knownPayees({ policies }: PayeeContext): ReadonlyMap<string, string> | undefined {
  const snapshot = policies?.engine.snapshot();
  return snapshot?.ownPayees || snapshot?.payees.names.size ? snapshot.payees.names : undefined;
}

/** Like `payeesOf`, but throws RpcError while the payees are unknown. */
export function loadedPayees(context: PayeeContext): PayeeBook {
  if (context.policies !== undefined && context.policies.engine.snapshot() === undefined) throw policiesNotLoaded();
  return payeesOf(context);
}

/** Returns the name that the address has now. */
export const payeeName = (context: PayeeContext, recipient: string | undefined): string | undefined =>
  recipient === undefined ? undefined : payeesOf(context).names.get(recipient.toLowerCase());

/**
 * Returns the lower-case address for an address or a payee's name.
 * @param suggests names the closest payee in the error. Only for a caller who may list the payees.
 * @throws RpcError that names `field`
 */
export function recipientOf(context: PayeeContext, text: string, field: string, suggests = false): string {
  if (text.length > MAX_TEXT_LENGTH)
    throw invalidParams(`${field}: must have at most ${MAX_TEXT_LENGTH} characters`, {
      field,
      action: "Give only the address or the payee's name.",
    });
  if (ADDRESS_LIKE.test(text)) return checked(text, field);
  const book = loadedPayees(context);
  const { conflicting } = context.policies?.engine.snapshot()?.ownPayees ?? {};
  if (conflicting && payeeAddress(conflicting, text) !== undefined) throw payeeConflict(field);
  const found = payeeAddress(book, text);
  if (found !== undefined) return found;
  const closest = suggests && closestPayee(book, text);
  throw invalidParams(`${field}: must be an address: 0x and 40 hex digits, or the name of a declared payee`, {
    field,
    action:
      book.names.size === 0
        ? 'Give the address. The signer has no payees.'
        : `${closest ? `The closest payee is "${closest}". ` : ''}Check the spelling. kubectl quorum payees and GET /v1/payees list the names.`,
  });
}

/** Returns the lower-case address for the text of a request's field. Throws RpcError that names the field. */
export type AddressOf = (text: string, field: string) => string;

export const currentAddresses =
  (context: PayeeContext): AddressOf =>
  (text, field) =>
    recipientOf(context, text, field, true);

/** Finds a name that differs in at most a third of its characters, or only by its ending, such as a legal form. */
function closestPayee({ addresses, names }: PayeeBook, text: string): string | undefined {
  const given = payeeKey(text.slice(0, 100));
  let closest = { address: '', edits: Infinity };
  for (const [key, address] of addresses) {
    const edits = distance(given, key);
    const isNear = edits <= Math.ceil(key.length / 3) || key.startsWith(`${given} `) || given.startsWith(`${key} `);
    if (isNear && edits < closest.edits) closest = { address, edits };
  }
  return names.get(closest.address);
}

/** Returns the address in lower case. A mixed-case address must have a valid checksum. */
export function checked(text: string, field: string): string {
  const { error } = address.safeParse(text);
  if (error !== undefined)
    throw invalidParams(`${field}: ${error.issues[0]?.message}`, { field, action: 'Check the address for typos.' });
  refuseMistypedAddress(text, field);
  return text.toLowerCase();
}
