/** People compare only the ends of an address, so an attacker generates one with the same ends. */

/** Two addresses share eight given digits by chance once in four billion. */
const DIGITS = 4;

/** Returns the same text for lowercase addresses that resemble each other. */
export const endsOf = (address: string): string => address.slice(2, 2 + DIGITS) + address.slice(-DIGITS);

/** @param owner such as `the payee "Acme GmbH"` */
export const resemblance = (address: string, owner: string): string =>
  `begins and ends like ${address} of ${owner}, but is another address. Compare every digit.`;
