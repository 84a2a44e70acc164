import { expect, test } from 'vitest';
import { mintData, tokenCallData, transferData } from '../../adapters/geth/erc20.ts';
import { compareCalls } from './replacement-rule.ts';

const address = (digit: string) => `0x${digit.repeat(40)}`;
const [token, payee, other] = [address('1'), address('2'), address('3')];
const transfer = { to: token, value: 0n, data: transferData(payee, 25n), isPrivate: false };
const coin = { to: payee, value: 25n, data: '0x', isPrivate: false, gasUsed: 21_000 };
const hidden = { ...transfer, data: `0x${'ab'.repeat(64)}`, isPrivate: true };
const invoice = (recipient: string) => ({ ...transfer, data: tokenCallData({ recipient, amount: 25n }, 'INV-1') });
const empty = { ...coin, to: other, value: 0n };

test.each([
  ['the same transfer', 'same', transfer, transfer],
  ['the same transfer, reverted', 'same', transfer, { ...transfer, reverted: true }],
  ['the same private payload', 'same', hidden, hidden],
  ['an empty transaction', 'different', transfer, empty],
  ['an empty transaction after a private one', 'different', hidden, empty],
  ['a transfer to another payee', 'different', transfer, { ...transfer, data: transferData(other, 25n) }],
  ['coin to another payee', 'different', coin, { ...coin, to: other }],
  ['a reverted call', 'different', transfer, { ...transfer, data: '0x12345678', reverted: true }],
  ['a transfer with a reference to another payee', 'different', transfer, invoice(other)],
  ['the same transfer without its reference', 'uncertain', invoice(payee), transfer],
  ['another amount', 'uncertain', transfer, { ...transfer, data: transferData(payee, 24n) }],
  ['another token', 'uncertain', transfer, { ...transfer, to: other }],
  ['a mint to the payee', 'uncertain', transfer, { ...transfer, data: mintData(payee, 25n) }],
  ['coin to the payee', 'uncertain', transfer, coin],
  ['coin to a contract', 'uncertain', coin, { ...coin, to: other, gasUsed: 30_000 }],
  ['an unknown call', 'uncertain', transfer, { ...transfer, to: other, data: '0x12345678' }],
  ['another private payload', 'uncertain', hidden, { ...hidden, data: `0x${'cd'.repeat(64)}`, reverted: true }],
])('a replacement by %s is %s', (_, verdict, original, mined) => {
  expect(compareCalls(original, { reverted: false, gasUsed: 50_000, ...mined })).toBe(verdict);
});
