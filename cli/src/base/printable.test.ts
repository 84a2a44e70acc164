import { expect, test } from 'vitest';
import { renderVerified, type VerifiedReport } from '../checklist/signature.ts';
import { renderResult } from '../query/command.ts';
import { printableJson, printableLines } from './printable.ts';
import { oneLine, table } from './table.ts';

const TEXT = 'a\u001b[2K\r\n\u009b\u202eb';
const ESCAPED = 'a\\u001b[2K\\u000d\\u000a\\u009b\\u202eb';

test('aligns a table by its escaped cells', () => {
  const rows = [
    ['USER', 'ROLE'],
    [TEXT, 'user'],
  ];
  expect(table(rows)).toBe(`${'USER'.padEnd(ESCAPED.length)}  ROLE\n${ESCAPED}  user\n`);
});

test('escapes the name that a peer reports, and the subject that signed a report', () => {
  const range = { question: 'nodes', organization: 'alpha', block: null, missing: [] as [] } as const;
  expect(renderResult({ ...range, rows: [{ name: TEXT }], more: false })).toContain(`\n${ESCAPED}\n`);
  const signed = { statement: { requestedBy: { subject: TEXT } } } as VerifiedReport['signed'];
  expect(renderVerified({ ok: true, faults: [], signed, trustedKey: true })).toContain(`request of ${ESCAPED} `);
});

test('keeps only the line breaks of a message, and the value of JSON', () => {
  expect(printableLines(TEXT)).toBe('a\\u001b[2K\\u000d\n\\u009b\\u202eb');
  expect(oneLine(TEXT)).toBe('a [2K \\u202eb');
  expect(printableJson(TEXT)).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(printableJson(TEXT))).toBe(TEXT);
});
