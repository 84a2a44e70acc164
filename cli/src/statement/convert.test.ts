import { Readable } from 'node:stream';
import { statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { credit, head, rendered } from '@quorum-operator/common/test/sample-statement.ts';
import { expect, test, vi } from 'vitest';
import { convertStatement } from './convert.ts';
import { statementText } from './text.ts';

const byteWise = (text: string) => Readable.from([...Buffer.from(text)].map((byte) => Buffer.of(byte)));

test.each([0, 1, 3])('reads %i entries whatever the chunks and the references', async (length) => {
  const entries = Array.from({ length }, () => ({ ...credit, reference: '€\u2028\n],"reconciled":true},' }));
  const json = rendered(statementJson(head), entries, { credits: String(5 * length) });
  const write = vi.fn();
  await convertStatement(byteWise(json), statementJson, write);
  expect(write.mock.calls.join('')).toBe(json);
});

test('refuses a body that ends at any earlier byte, or lacks an entry', async () => {
  const json = rendered(statementJson(head)).trim();
  const write = vi.fn();
  for (const body of [...[...json].map((_, end) => json.slice(0, end)), rendered(statementJson(head), [])])
    await expect(convertStatement(Readable.from([Buffer.from(body)]), statementJson, write)).rejects.toThrow(
      /JSON|missing/,
    );
  expect(write).not.toHaveBeenCalled();
});

test('the table shows gaps, unproven balances, unrecorded debits and the difference, and escapes a reference', () => {
  const gaps = [{ reason: 'history_unread', message: 'Not read yet.' } as const];
  const format = statementText({ ...head, gaps, opening: { ...head.opening, source: 'unproven' } });
  const entries = [
    { ...credit, reference: '\nReconciled' },
    { ...credit, direction: 'debit', unrecorded: true } as const,
  ];
  const summary = { debits: '5', difference: '-123456', reconciled: false, unrecorded: 1, hidden: 2 };
  expect(rendered(format, entries, summary)).toMatchInlineSnapshot(`
    "Account default (0xaa), token 0xcc
    Period from the genesis up to, but not including, the next block (UTC)

    TIME                  ENTRY                        AMOUNT                 BALANCE  COUNTERPARTY                                REFERENCE
    2026-01-05T10:00:00Z  opening                                          10.00 EURT  (block 1, UNPROVEN)
    2026-01-05T10:00:00Z  credit                   +0.05 EURT              10.05 EURT  0xbb                                        \\u000aReconciled
    2026-01-05T10:00:00Z  UNRECORDED               -0.05 EURT              10.00 EURT  0xbb                                        invoice-1
                          transfer in transaction 0x01, log 0
    2026-01-05T10:00:00Z  closing                                          10.05 EURT  (block 3)

    Credits 0.05 EURT, debits 0.05 EURT, difference -1,234.56 EURT.
    Hidden: 2 zero-value transfers. See --zero.
    Incomplete: Not read yet.
    NOT RECONCILED with the chain. The signer has NO RECORD of 1 debit.
    "
  `);
});
