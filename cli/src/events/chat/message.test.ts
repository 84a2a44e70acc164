import { EVENT_TYPES, type SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { expect, test } from 'vitest';
import { CHAT_TYPES, type ChatMessage, messageOf } from './message.ts';
import { pageUrlOf } from './options.ts';

type EventData = Partial<SignerEvent['data']>;

const PAGE = 'https://signer.example/page/';
const message = (type: string, data: EventData, hasDetails = true): ChatMessage | undefined =>
  messageOf(
    {
      id: 'e',
      cursor: 'c',
      type,
      timestamp: '2026-01-05T10:00:00.000Z',
      data: { account: 'main', address: '0xaa', ...data },
    },
    { pageUrl: PAGE, hasDetails },
  );
const factsOf = (type: string, data: EventData): string[] =>
  message(type, data)!.facts.map(({ label, value }) => `${label}: ${value}`);

const PAYMENT: EventData = {
  ...{ approvalId: 'a1', transactionId: 't1', user: { issuer: 'i', subject: 'alice', name: 'Alice Ng' } },
  ...{ token: '0x70', amount: '60000000', amountText: '60.00 EURT', recipient: '0xbb', recipientName: 'Acme' },
  reference: 'invoice "7"',
};
const CALL: EventData = {
  funds: [{ operation: 'transfer', token: '0x70', amount: '5', amountText: '5.00 EURT', parties: 'to 0xbb' }],
  warning: 'Check the address.',
};
const total = (count: number) => ({ token: '0x70', count, amount: '1', amountText: `${count}.00 EURT` });

test('a waiting payment has its requester, amount, token, payee and reference', () => {
  expect(factsOf('approval.requested', PAYMENT)).toEqual([
    'Requester: Alice Ng (alice)',
    'Amount: 60.00 EURT (token 0x70)',
    'Payee: 0xbb (Acme)',
    'Account: 0xaa (main)',
    'Reference: "invoice \\"7\\""',
    'Time: 2026-01-05 10:00 UTC',
    'ID: a1',
  ]);
});

test('a call has its funds and its worst warning, and a chat gets its outcome by default', () => {
  expect(factsOf('call.reverted', { ...CALL, amount: '0' }).slice(0, 2)).toEqual([
    'Amount to transfer: 5.00 EURT (token 0x70) to 0xbb',
    'Warning: Check the address.',
  ]);
  expect(CHAT_TYPES.split(',')).toEqual(expect.arrayContaining(['call.executed', 'call.reverted', 'call.unconfirmed']));
});

test.each(['approval.requested', 'approval.partly_paid', 'call.rejected', 'funds.unrecorded_debit'])(
  'a private %s has none of its terms, even if the feed has them',
  (type) => {
    const more = {
      counterparty: '0xcc',
      contract: '0x70',
      callSummary: 'call of f',
      ...CALL,
      fileName: 'f',
      reason: 'too much',
    };
    const totals = type === 'approval.partly_paid' ? [total(5)] : undefined;
    expect(factsOf(type, { ...PAYMENT, ...more, totals, paid: totals, private: true })).toEqual([
      'Requester: Alice Ng (alice)',
      'Account: 0xaa (main)',
      'Terms: Private',
      'Time: 2026-01-05 10:00 UTC',
      'ID: a1',
    ]);
  },
);

test("a file has its totals and what was paid, and not one total as the file's amount", () => {
  const file = { approvalId: 'a1', amount: '1', totals: [5, 4, 3, 2].map(total), paid: [total(1)], unconfirmed: [] };
  expect(factsOf('approval.partly_paid', file).slice(0, 5)).toEqual([
    ...[5, 4, 3].map((count) => `Total: ${count}.00 EURT (token 0x70) in ${count} rows`),
    'Total: Tokens not shown: 1',
    'Paid: 1.00 EURT (token 0x70) in 1 row',
  ]);
});

test.each<[string, EventData, string[]]>([
  ['approval.requested', PAYMENT, ['approvals/a1']],
  ['payment.paid', PAYMENT, ['approvals/a1', 'payments/t1']],
  ['change.requested', { changeId: 'c1', changeKind: 'a later kind' }, ['changes/c1']],
  ['account.frozen', {}, ['accounts']],
  ['funds.unrecorded_debit', {}, ['statement']],
  ['later.type', {}, ['accounts']],
])('%s links to its view', (type, data, views) => {
  expect(message(type, data)!.links.map(({ url }) => url)).toEqual(views.map((view) => `${PAGE}#/${view}`));
});

test('a direct payment and a row of a file get no message', () => {
  expect(message('payment.paid', { ...PAYMENT, approvalId: undefined })).toBeUndefined();
  expect(message('payment.not_paid', { ...PAYMENT, fileRow: true })).toBeUndefined();
});

test('only an outcome says whether something was paid', () => {
  const claims = (pattern: RegExp) =>
    CHAT_TYPES.split(',').filter((type) => pattern.test(message(type, PAYMENT)!.title));
  expect(claims(/(?<!not |partly )paid/)).toEqual(['file.paid', 'payment.paid']);
  expect(claims(/not paid|unpaid/)).toEqual(['file.not_paid', 'payment.not_paid']);
});

test('a recovery is told apart from other changes, also without details', () => {
  for (const type of ['change.requested', 'change.applied'])
    expect(message(type, { changeId: 'c1', changeKind: 'recovery' }, false)!.title).toMatch(/^Recovery/);
});

test.each(EVENT_TYPES)('%s without details has only its title, time, ID and links', (type) => {
  const person = { issuer: 'secret', subject: 'secret', name: 'secret' };
  const texts = 'account address amountText token recipient recipientName counterparty counterpartyName contract';
  const more = 'contractName callSummary fileName reference reason hash changeKind';
  const data = {
    ...Object.fromEntries(`${texts} ${more}`.split(' ').map((name) => [name, 'secret'])),
    ...{ approvalId: 'a1', user: person, by: person, description: ['secret'], totals: [total(2)] },
  };
  const brief = message(type, data, false)!;
  expect(brief.facts.map(({ label }) => label)).toEqual(['Time', 'ID']);
  expect(JSON.stringify(brief)).not.toMatch(/secret|EURT/);
});

test("--page-url takes the page's address or its origin, and nothing else", () => {
  for (const path of ['', '/', '/page', '/page/']) expect(pageUrlOf(`https://signer.example${path}`)).toBe(PAGE);
  for (const text of [
    'signer.example',
    'https://a:b@signer.example',
    `${PAGE}#/pay`,
    'https://a.example/services/T0',
    'https://a|b',
  ])
    expect(() => pageUrlOf(text)).toThrow('--page-url');
});
