/** Logic about proposals of payees that the page and the plugin share. */
import type { PayeeEdit } from '../contracts/payees.ts';

export type EditKind = 'changed' | 'removed' | 'added';

export function kindOf({ address, formerAddress }: PayeeEdit): EditKind {
  if (address === undefined) return 'removed';
  return formerAddress === undefined ? 'added' : 'changed';
}
