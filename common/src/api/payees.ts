import { z } from 'zod';
import { address, listMap, rules, text } from './common.ts';

/** As for the creditor of a SEPA transfer. */
export const MAX_NAME_LENGTH = 70;
export const MAX_PAYEES = 2_000;

/** Also matches a mistyped or shortened address, and an address inside a name. */
export const ADDRESS_LIKE = /^0[xX]|0[xX][0-9a-fA-F]{4}|[0-9a-fA-F]{32}/;
const HIDDEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^\p{Zs}|\p{Zs}$/u;

const name = rules(
  text(MAX_NAME_LENGTH),
  {
    rule: `!self.matches(r'${ADDRESS_LIKE.source}')`,
    message: 'must not look like an address, or contain one: use a name such as Acme GmbH',
    check: (self) => !ADDRESS_LIKE.test(self),
  },
  {
    rule: `!self.matches(r'${HIDDEN.source}')`,
    message: 'must not contain control or invisible characters, or begin or end with a space',
    check: (self) => !HIDDEN.test(self),
  },
);

export const payee = z.strictObject({
  name: name.describe('Name of the payee, such as Acme GmbH. Users may type it in any letter case.'),
  address: address.describe('Address of the payee. A mixed-case address must have a valid EIP-55 checksum.'),
});
export type Payee = z.output<typeof payee>;

export const payees = listMap(z.array(payee).max(MAX_PAYEES), 'name');

/** A pattern, because a CEL rule on every recipient of every policy would exceed the API server's cost limit. */
export const addressOrPayee = text(MAX_NAME_LENGTH).regex(/^(0x[0-9a-fA-F]{40}|0|([^0]|0[^xX]).*)$/);
