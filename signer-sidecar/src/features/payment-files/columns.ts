/** The columns of a payment file, and the headers that name them. */
import type { Header } from '../../base/header.ts';

export type Column = 'recipient' | 'amount' | 'reference' | 'token';

export const PAYMENT_HEADER: Header<Column> = {
  recipient: {
    // Beside a column of recipients, "Payee" is only a label.
    names: [/^(recipient|receiver)$/, /^payee$/],
    // These have one rank, so that a file with both a name and an address must say which one is paid.
    synonyms: [/^(?=.)(recipient|receiver|payee|supplier|vendor|beneficiary|creditor)?(name|(wallet)?address)?$/],
  },
  amount: { names: [/^amount$/], synonyms: [/^paymentamount$/] },
  reference: {
    names: [/^reference$/],
    synonyms: [/^(payment)?ref(erence|\.)?(number|no\.?)?$/, /^invoice(number|no\.?|reference)?$/],
  },
  // Ignoring "Token address" would pay its rows in the default token.
  token: { names: [/^token(address)?$/], isOptional: true },
};
