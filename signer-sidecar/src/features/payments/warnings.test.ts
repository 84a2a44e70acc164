import { COIN, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { expect, test } from 'vitest';
import { type ReviewedTransfer, warningsOf } from './warnings.ts';

const address = (digit: string) => `0x${digit.repeat(40)}`;
const [account, token, recipient] = [address('1'), address('2'), address('3')];
const SIX = { decimals: 6 };

test.each<[Partial<ReviewedTransfer>, Unit | undefined, string[]]>([
  [{}, SIX, []],
  [{ amount: '9999' }, SIX, ['dust']],
  [{ amount: '1' }, { decimals: 2 }, []],
  [{ amount: '1' }, {}, []],
  [{}, undefined, ['unit_unavailable']],
  [{ recipient: account }, SIX, ['own_account']],
  [{ recipient: account, reference: 'a doubt instead' }, SIX, []],
  [{ recipient: account, operation: 'mint' }, SIX, []],
  [{ token: undefined }, COIN, ['dust']],
])('gives the transfer %j in the unit %j the warnings %j', (fields, unit, reasons) => {
  const warnings = warningsOf({ account, token, recipient, amount: '10000', ...fields }, unit);
  expect(warnings.map(({ reason }) => reason)).toEqual(reasons);
});
