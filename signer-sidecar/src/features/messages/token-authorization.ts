import type { SignedAuthorization } from '../statements/authorization-rows.ts';
import { type TypedData, wholeNumber } from './eip712.ts';

const TRANSFER = { kind: 'transfer', fields: ['from', 'to', 'value', 'validBefore'] } as const;

/** The fields with the owner, the other party, the amount and the expiry, in EIP-2612 and EIP-3009. */
const FORMS = new Map<string, { kind: SignedAuthorization['kind']; fields: readonly string[] }>([
  ['Permit', { kind: 'permit', fields: ['owner', 'spender', 'value', 'deadline'] }],
  ['TransferWithAuthorization', TRANSFER],
  ['ReceiveWithAuthorization', TRANSFER],
]);

/** Returns the debit of a token that the signature of `address` on this typed data authorizes. */
export function authorizationIn(
  { types, primaryType, domain, message }: TypedData,
  address: string,
): SignedAuthorization | undefined {
  const form = FORMS.get(primaryType);
  // A field that the type lacks is not signed.
  if (!form?.fields.every((field) => types[primaryType]?.some(({ name }) => name === field))) return undefined;
  const [owner, spender, ...numbers] = form.fields.map((field) => String(message?.[field]).toLowerCase());
  const [amount, expires] = numbers.map((text) => wholeNumber(text)?.toString());
  if (owner !== address || !/^0x[0-9a-f]{40}$/.test(spender!) || !amount || !expires) return undefined;
  const token = String(domain.verifyingContract).toLowerCase();
  return { address, token, kind: form.kind, spender: spender!, amount, expires };
}
