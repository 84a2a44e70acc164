import { statusOf } from '@quorum-operator/common/contracts/payment-status.ts';
import { expect, test } from 'vitest';
import { GatewayError } from '../gateway/client.ts';
import type { Payment } from '../gateway/responses.ts';
import { paymentListing } from './list.ts';
import { type Listing, renderList } from './rows.ts';

const listing: Listing<string> = { name: 'texts', columns: { text: (text) => text }, brief: ['text'] };

test.each([
  ['invoice-4711', 'invoice-4711'],
  ['=1+1', "'=1+1"],
  ['+1', "'+1"],
  ['-1', "'-1"],
  ['@SUM(A1)', "'@SUM(A1)"],
  ['＝1', "'＝1"],
  ['  =1', "'  =1"],
  ['\t=1', '\\u0009=1'],
  ['a\r\n=1', 'a\\u000d\\u000a=1'],
  ['a,=1', '"a,=1"'],
  ['a;=1', `"a;'=1"`],
  ['a;"=1', `"a;'""=1"`],
  ['say "a"', '"say ""a"""'],
  ['Müller 株式会社', 'Müller 株式会社'],
])('writes %j as the CSV cell %s', (text, cell) => {
  expect(renderList(listing, [text], 'csv')).toBe(`text\n${cell}\n`);
});

const UNPRINTABLE = 'a\u001b[2K\r\n\u007f\u009b\u202e\u200b\u2028\u{e0041}b';

test.each(['text', 'json', 'csv'] as const)('prints no control or invisible character as %s', (format) => {
  expect(renderList(listing, [UNPRINTABLE], format)).toMatch(/^[ -~\n]+$/);
});

test('keeps the exact text in JSON', () => {
  expect(JSON.parse(renderList(listing, [UNPRINTABLE], 'json'))).toEqual({ texts: [UNPRINTABLE] });
});

test("escapes a user's text in an error from the gateway", () => {
  expect(new GatewayError(403, { title: UNPRINTABLE }).message).toMatch(/^[ -~]+$/);
});

test('aligns more rows than a function call can take as arguments', () => {
  expect(renderList(listing, new Array<string>(200_000).fill('a'), 'text')).toHaveLength(400_005);
});

const success = { blockNumber: 1, status: 'success' } as const;

test.each<[Partial<Payment>, string]>([
  [{ state: 'sent' }, 'sent'],
  [{ receipt: success, amount: '1' }, 'paid'],
  [{ receipt: success }, 'executed'],
  [{ receipt: { ...success, status: 'reverted' } }, 'reverted'],
  [{ receipt: success, token: '0x1', outcome: 'moved' }, 'paid'],
  [{ receipt: success, token: '0x1', outcome: 'not_moved' }, 'not_moved'],
  [{ receipt: success, token: '0x1' }, 'unknown'],
  [{ receipt: success, private: true }, 'executed'],
  [{ receipt: success, token: '0x1', outcome: 'moved', operation: 'mint' }, 'minted'],
  [{}, 'unknown'],
])('gives the payment %j the status %s', (fields, status) => {
  expect(statusOf({ state: 'mined', private: false, ...fields } as Payment)).toBe(status);
});

const user = { issuer: 'https://login.example', subject: 'adele' };

test.each<[Partial<Payment>, RegExp]>([
  [{ received: '100' }, /REFERENCE\n.* 100 base units +0x1 /],
  [{ received: '90', receivedText: '0.90 EURT' }, /RECEIVED\n.* 0.90 EURT\n/],
  [{ private: true, privateFor: [] }, /PRIVATE FOR\n.* no other party\n/],
  [{ private: true }, /PRIVATE FOR\n.* not recorded\n/],
  [{ outcome: 'unconfirmed' }, /ID\n.* payment-1\n/],
  [{ settlement: { by: user, at: '', reason: '' } }, /SETTLED BY\n.* adele\n/],
])('adds a column to the table only if the payment %j needs one', (fields, expected) => {
  const payment = { id: 'payment-1', hash: '', from: '', state: 'mined', history: [], private: false, user };
  expect(renderList(paymentListing, [{ ...payment, token: '0x1', amount: '100', ...fields }], 'text')).toMatch(
    expected,
  );
});
