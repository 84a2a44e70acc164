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
    "row,time,status,account,address,token,kind,direction,counterparty,reference,amount,change,balance,amount_decimal,change_decimal,balance_decimal,symbol,decimals,block,hash,log_index,id,note,counterparty_name,period_from,period_before,time_zone,authorization
    gap,,history_unread,default,,0xcc,,,,,,,,,,,EURT,2,,,,,Not read yet.,,,,UTC,
    opening,2026-01-05T10:00:00.000Z,derived,default,,0xcc,,,,,,,1000,,,10.00,EURT,2,1,,,,,,,,UTC,
    entry,2026-01-05T10:00:00.000Z,,default,0xaa,0xcc,transfer,credit,0xbb,invoice-1,5,5,1005,0.05,0.05,10.05,EURT,2,2,0x01,0,,,,,,UTC,
    entry,2026-01-05T10:00:00.000Z,unrecorded,default,0xaa,0xcc,transfer,debit,0xbb,invoice-1,5,-5,1000,0.05,-0.05,10.00,EURT,2,2,0x01,0,,,,,,UTC,
    entry,2026-01-05T10:00:00.000Z,,default,0xaa,0xcc,transfer,internal,0xbb,invoice-1,5,0,1000,0.05,0.00,10.00,EURT,2,2,0x01,0,,,,,,UTC,
    closing,2026-01-05T10:00:00.000Z,chain,default,,0xcc,,,,,,,1005,,,10.05,EURT,2,3,,,,,,,,UTC,
    difference,,,default,,0xcc,,,,,,5,,,0.05,,EURT,2,,,,,,,,,UTC,
    result,,not_reconciled,default,,0xcc,,,,,,,,,,,EURT,2,,,,,Unrecorded debits: 1. Hidden zero-value transfers: 0.,,,,UTC,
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
  expect(statementCsv({ ...head, decimals: undefined }).entry(credit)).toContain(',5,5,1005,,,,EURT,,');
});

function column(csv: string, name: string) {
  const [header, ...rows] = csv
    .replace(/".*"/g, '')
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  return rows.map((row) => row[header!.indexOf(name)]);
}

test('differences are dated rows among the entries, and count in the running balance', () => {
  const at = (block: number) => ({ time: credit.time, block, firstBlock: block, lastBlock: block, amount: '100' });
  const differences = [{ ...at(2), direction: 'credit' } as const, { ...at(3), direction: 'debit' } as const];
  const csv = rendered(statementCsv({ ...head, differences }), [credit, { ...credit, block: 3 }]);
  expect(column(csv, 'row').slice(1, 5)).toEqual(['entry', 'unexplained', 'entry', 'unexplained']);
  expect(column(csv, 'balance').slice(0, 5)).toEqual(['1000', '1005', '1105', '1110', '1010']);
});

test.each([
  ['UTC', '2026-09-30T22:00:00Z', '2026-10-31T23:00:00Z'],
  ['Europe/Berlin', '2026-10-01T00:00:00+02:00', '2026-11-01T00:00:00+01:00'],
  ['America/St_Johns', '2026-09-30T19:30:00-02:30', '2026-10-31T20:30:00-02:30'],
])('names the bounds of a running period in %s', (zone, from, before) => {
  const period = { since: '2026-09-30T22:00:00.000Z', until: '2026-10-31T23:00:00.000Z' };
  const csv = rendered(statementCsv({ ...head, period }, zone), [], { reconciled: false, reconciledUpTo: credit.time });
  const result = ['period_from', 'period_before', 'time_zone', 'status', 'time'].map((name) =>
    column(csv, name).at(-1),
  );
  expect(result.slice(0, 4)).toEqual([from, before, zone, 'reconciled_up_to']);
  expect(Date.parse(result[4]!)).toBe(Date.parse(credit.time));
});

test("writes every time with the zone's offset at that time, also in notes", () => {
  const [newYear, summer] = ['2025-12-31T23:00:00.000Z', '2026-03-29T01:00:00.000Z'];
  const gaps = [{ reason: 'period_open', message: `The newest block is from ${summer}.` } as const];
  const acknowledgement = { by: { issuer: 'i', subject: 's' }, at: summer, reason: 'Fee' };
  const entries = ['2026-03-29T00:59:59.000Z', summer].map((time) => ({ ...credit, time, acknowledgement }));
  const csv = rendered(statementCsv({ ...head, gaps }, 'Europe/Berlin'), [{ ...credit, time: newYear }, ...entries], {
    reconciledUpTo: summer,
  });
  expect(column(csv, 'time').slice(2, 5)).toEqual([
    '2026-01-01T00:00:00+01:00',
    '2026-03-29T01:59:59+01:00',
    '2026-03-29T03:00:00+02:00',
  ]);
  expect(csv).not.toMatch(/\dZ/);
});
