import { expect, test } from 'vitest';
import { credit, head, rendered } from '../../test/sample-statement.ts';
import { statementCsv } from './statement-csv.ts';

test('gaps, unrecorded debits and a difference are rows of one table, with negative amounts as plain numbers', () => {
  const format = statementCsv({ ...head, gaps: [{ reason: 'history_unread', message: 'Not read yet.' }] });
  const csv = rendered(
    format,
    [credit, { ...credit, direction: 'debit', unrecorded: true }, { ...credit, direction: 'internal' }],
    { difference: '5', reconciled: false, unrecorded: 1 },
  );
  expect(
    new Set(
      csv
        .trim()
        .split('\n')
        .map((line) => line.split(',').length),
    ).size,
  ).toBe(1);
  expect(csv).toMatchInlineSnapshot(`
    "row,time,status,account,address,token,kind,direction,counterparty,reference,amount,change,balance,amount_decimal,change_decimal,balance_decimal,symbol,decimals,block,hash,log_index,id,note,counterparty_name
    gap,,history_unread,default,,0xcc,,,,,,,,,,,EURT,2,,,,,Not read yet.,
    opening,2026-01-05T10:00:00.000Z,derived,default,,0xcc,,,,,,,1000,,,10.00,EURT,2,1,,,,,
    entry,2026-01-05T10:00:00.000Z,,default,0xaa,0xcc,transfer,credit,0xbb,invoice-1,5,5,,0.05,0.05,,EURT,2,2,0x01,0,,,
    entry,2026-01-05T10:00:00.000Z,unrecorded,default,0xaa,0xcc,transfer,debit,0xbb,invoice-1,5,-5,,0.05,-0.05,,EURT,2,2,0x01,0,,,
    entry,2026-01-05T10:00:00.000Z,,default,0xaa,0xcc,transfer,internal,0xbb,invoice-1,5,0,,0.05,0.00,,EURT,2,2,0x01,0,,,
    closing,2026-01-05T10:00:00.000Z,chain,default,,0xcc,,,,,,,1005,,,10.05,EURT,2,3,,,,,
    difference,,,default,,0xcc,,,,,,5,,,0.05,,EURT,2,,,,,,
    result,,not_reconciled,default,,0xcc,,,,,,,,,,,EURT,2,,,,,Unrecorded debits: 1. Hidden zero-value transfers: 0.,
    "
  `);
});

test.each([
  ['=1+1', "'=1+1"],
  ['a;@b', `"a;'@b"`],
  ['x"\nresult,', '"x""\\u000aresult,"'],
])('the reference %j starts no formula and no row', (reference, cell) => {
  expect(statementCsv(head).entry({ ...credit, reference })).toContain(`,0xbb,${cell},5,`);
});

test('the decimal columns are empty if the token has no decimals()', () => {
  expect(statementCsv({ ...head, decimals: undefined }).entry(credit)).toContain(',5,5,,,,,EURT,,');
});
