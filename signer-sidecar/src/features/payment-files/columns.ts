/** The columns of a payment file, and the headers that name them. */
import { type Header, plainName } from '../../base/table.ts';

export type Column = 'recipient' | 'amount' | 'reference' | 'token';

const COLUMNS = new Map<string, Column>([
  ['recipient', 'recipient'],
  ['receiver', 'recipient'],
  ['payee', 'recipient'],
  ['amount', 'amount'],
  ['reference', 'reference'],
  ['token', 'token'],
  // Ignoring this column would pay its rows in the default token.
  ['tokenaddress', 'token'],
]);

export const columnOf = (header: string): Column | undefined => COLUMNS.get(plainName(header));

export const PAYMENT_HEADER: Header = { columnOf, required: 'recipient, amount and reference' };
