import { expect, test } from 'vitest';
import { SimilarReferences } from './similar-references.ts';

function inBothOrders(pair: string) {
  const references = pair.split('|');
  return references.map((reference, at) => {
    const index = new SimilarReferences();
    index.add({ reference });
    return index.find(references[1 - at]!).length > 0;
  });
}

test.each([
  ...['0042|42', "'0042|0042", '42|42.00', '1234|1,234', '1234|1.234,00', '1.10|1,1', '12E3|12000', 'true|TRUE'],
  ...['123456789012345678|123456789012345000', '123456789012345678|123456789012346000'],
  ...['2026-12-01|01.12.2026', '2026-12-01|12/1/26', '01.12.2026|01.12.26', '2026-12-01|46357', '2026-12|Dec-26'],
  ...['12/2026|01.12.2026', '3-4|04-Mar', '3-4|03/04/2027', 'MAR1|1-Mar'],
  ...[
    'INV-0042|inv 42',
    'INV-0042|Invoice No. 42',
    'INV-0042|42',
    'OO42|0042',
    '2026-0042|20260042',
    'Müller 17|Mueller17',
  ],
  ...[
    'acme/4711|4711',
    'ACME 4711|4711 Acme',
    'ACME 4711|ACME 4711-2',
    '4711|4711 (copy)',
    'Straße 1|STRASSE 1',
    'Tanaka 0042|Tanaka 42',
  ],
])('finds %s similar', (pair) => {
  expect(inBothOrders(pair)).toEqual([true, true]);
});

test.each([
  ...[
    'rent 2027-01|rent 2027-02',
    'Rent January|Rent February',
    'Rent Jun 2027|Rent Jul 2027',
    'rent 1/2027|rent 11/2027',
  ],
  ...[
    '2026-12|2027-01',
    '2027.01|2027.10',
    '2027-01-02|2027-02-01',
    '2027-01|Feb-27',
    '01.01.2027|2027-02-01',
    'Rent|Rent May',
  ],
  ...[
    '42|43',
    '42|420',
    '42|142',
    '1-12|11-2',
    '4711-1|4711-2',
    '4711a|4711b',
    'A-42|B-42',
    '家賃一月|家賃二月',
    '42|42',
  ],
  ...['123456789012345678|123456789012345679', 'Jan-27|01.02.2027'],
])('does not find %s similar', (pair) => {
  expect(inBothOrders(pair)).toEqual([false, false]);
});
