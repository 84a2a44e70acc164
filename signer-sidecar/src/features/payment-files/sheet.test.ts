import { expect, test } from 'vitest';
import { readSheet, type Sheet } from './sheet.ts';

const [A, B] = ['11', '22'].map((byte) => `0x${byte.repeat(20)}`);
const HEADER = 'recipient,amount,reference\n';
const CLEAN = `${HEADER}${A},12.50,ACME 4711\n${B},1300,Müller – 17\n`;
const GERMAN = `Receiver;Amount;Reference\r\n${A};12,50;ACME 4711\r\n${B};1 300;Müller – 17\r\n;;\r\n`;
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

const read = (file: string | Buffer) => readSheet(Buffer.from(file), 1337n);
async function errorsOf(file: string | Buffer) {
  const brief = ({ errors }: Sheet) =>
    errors.map(({ line, column, reason }) => [line, column, reason].filter(Boolean).join(' '));
  try {
    return brief(await read(file));
  } catch (error) {
    return brief((error as { data: Sheet }).data);
  }
}
const withAmounts = (amounts: string[], separator = '\t') =>
  `recipient;amount;reference\n${amounts.map((amount, at) => `${A};"${amount}";r${at}`).join('\n')}`.replaceAll(
    ';',
    separator,
  );

test.each([
  ['commas', CLEAN],
  ['a byte order mark', `\ufeff${CLEAN}`],
  ['Windows-1252 and semicolons', Buffer.from(GERMAN.replace('–', '\x96'), 'latin1')],
  ['UTF-16 and tabs', utf16(`\ufeff${CLEAN.replaceAll(',', '\t')}`)],
  ['big-endian UTF-16', utf16(`\ufeff${CLEAN}`).swap16()],
  ['carriage returns only', CLEAN.replaceAll('\n', '\r')],
  ['sep=', `sep=|\n${CLEAN.replaceAll(',', '|')}`],
  ['a title', `"Payment run; December\nAccount,${A}\n,,\n${CLEAN}`],
  ['quoted and padded cells', CLEAN.replace(/[^,\n]+/g, ' "$&" ')],
  ['separators at the ends of lines', CLEAN.replace(/\d\n/g, (end) => `${end[0]},,\n`)],
  ['empty first columns and tabs', CLEAN.replace(/^./gm, ',,$&').replaceAll(',', '\t')],
  ['a totals row', `${CLEAN}\nTotal:,"1,312.50",\n`],
  ['a totals row without a label', `${GERMAN};1.312,50;`],
  ['the header Payee', CLEAN.replace('recipient', 'Payee')],
  ["an accounting program's header", CLEAN.replace(HEADER, 'Supplier name,Payment amount,Invoice no.\n')],
  ['synonyms in its title', `Supplier,all,Invoice,all\n${CLEAN}`],
  ['a repeated header', CLEAN.replace(B!, HEADER + B)],
  ['references as text formulas', CLEAN.replace('ACME 4711', '="ACME 4711"')],
  ['very many empty rows', CLEAN + ',,\n'.repeat(50_000)],
])('reads the same payments from a file with %s', async (_, file) => {
  expect(await read(file)).toMatchObject({
    rows: [
      { recipient: A, amount: '12.50', reference: 'ACME 4711' },
      { recipient: B, amount: '1300', reference: 'Müller – 17' },
    ],
    errors: [],
    warnings: [],
  });
});

test('counts lines as an editor does, and names other columns once', async () => {
  const file = `Title\n\nNote,Reference,"Due\ndate",Amount,Recipient,Token address\n"two\r\nlines",a,,1,${A},${B}\n,,,\n,b,,2,Total`;

  expect(await read(file)).toEqual({
    rows: [
      { line: 5, recipient: A, amount: '1', reference: 'a', token: B },
      { line: 8, recipient: 'Total', amount: '2', reference: 'b', token: '' },
    ],
    errors: [],
    warnings: [{ reason: 'ignored_columns', message: expect.stringContaining('"Note"') }],
  });
});

test.each([
  ['1.250,00|12,50', '1250.00|12.50'],
  ['1,25|0,750', '1.25|0.750'],
  ['1250|1,000,000', '1250|1000000'],
  ['0.250|1250.500', '0.250|1250.500'],
  ['1\u202f250,5|3 EURT', '1250.5|3 EURT'],
  ["1'250.5|12,50,000|.5", '1250.5|1250000|0.5'],
])('reads the amounts %s as %s', async (given, expected) => {
  expect((await read(withAmounts(given.split('|')))).rows.map(({ amount }) => amount)).toEqual(expected.split('|'));
});

test.each([
  ['12|1.250', 'ambiguous_amount'],
  ['1 000|1,250', 'ambiguous_amount'],
  ['1.5|12,50', 'mixed_formats'],
  ...['2.144E+22', '-5', '(5)', '5-', '€5', '1.2.3', '12.05.2026', '5%', '0x10', '.'].map((text) => [
    `1|${text}`,
    'invalid_amount',
  ]),
])('refuses the second amount of %s as %s', async (given, reason) => {
  expect(await errorsOf(withAmounts(given.split('|')))).toEqual([`3 amount ${reason}`]);
});

test.each([
  ['an unquoted decimal comma', `${HEADER}${A},12,50,a`, '2 malformed'],
  ['an unquoted decimal comma before an empty cell', `recipient,amount,reference,note\n${A},12,50,a,`, '2 malformed'],
  ['quotation marks around other rows', `${HEADER}${A},1,"a\n${B},2,b"`, '2 malformed'],
  ['an unclosed quotation mark', `${CLEAN}${A},1,"a\n${B},2,b`, '4 malformed'],
  ['a payment above the header', `${A},1,a\n${CLEAN}`, '1 malformed'],
  ...[
    'Err:502',
    'Fehler:522',
    '#NV',
    '#N/A',
    '#N/D',
    '#Н/Д',
    '#WERT!',
    '#¿NOMBRE?',
    '#DIV/0!',
    '#ÜBERLAUF!',
    '###',
  ].map((text): [string, string, string] => [
    `the reference ${text}`,
    `${HEADER}${A},1,${text}\n${A},1,#4711\n${A},1,#ACME`,
    '2 reference damaged_reference',
  ]),
  ['a rounded reference', `${HEADER}${A},1,2.02612E+11`, '2 reference damaged_reference'],
  [
    'two encodings',
    Buffer.concat([Buffer.from(CLEAN), Buffer.from(`${A},1,Jürgen`, 'latin1')]),
    '3 reference damaged_reference',
  ],
  [
    'Windows-1252 after the byte order mark of UTF-8',
    Buffer.concat([Buffer.from('\ufeff'), Buffer.from(`${HEADER}${A},1,Jürgen`, 'latin1')]),
    '2 reference damaged_reference',
  ],
  ['an export', `recipient,amount,reference,amount_decimal\n${A},1000000,a,1.00`, '1 base_units'],
  ['a column that says wei', `recipient,amount,unit,reference\n${A},1,wei,a`, '1 base_units'],
  ['a column that says cents', `recipient,amount,unit,reference\n${A},1,Cents,a`, '1 base_units'],
  ['a unit in the header', `recipient,amount (wei),reference\n${A},1,a`, '1 amount invalid_header'],
  ['two recipient columns', `receiver,${HEADER}`, '1 recipient invalid_header'],
  ['both a name and an address', `Supplier,Address,Amount,Invoice\nAcme,${A},1,a`, '1 recipient invalid_header'],
  ['no header', `${A},1,a`, 'no_header'],
  ['a million cells', `${HEADER}${','.repeat(1e6)}x`, 'too_large'],
  ['16,385 columns', `${HEADER}${','.repeat(16_384)}x`, 'too_large'],
  [
    'narrow rows under a header that makes a million cells',
    `${','.repeat(1_000)}${HEADER}${'a\n'.repeat(1_000)}`,
    'too_large',
  ],
  ['three chain columns', `chainId,chainId,chainId,${HEADER}1337,1337,1337,${A},1,a`, '1 invalid_header'],
  ['a workbook', 'PK\x03\x04', 'not_text'],
  ['UTF-16 without a byte order mark', utf16(CLEAN), 'not_text'],
  ['10,001 rows', withAmounts(Array(10_001).fill(1)), 'too_many_rows'],
])('refuses %s', async (_, file, error) => {
  expect(await errorsOf(file)).toEqual([error]);
});

// A statistical detector can take such short text for another encoding, and a changed reference is paid again.
test.each(['Señor Peña', 'Åse Ødegård', 'João', '£ 5', 'Café'])(
  'reads the reference %s alike in UTF-8 and Windows-1252, after any number of ASCII rows',
  async (reference) => {
    for (const rows of [0, 2_000]) {
      const text = `${HEADER}${`${A},1,Invoice\n`.repeat(rows)}${A},1,${reference}`;
      const references = await Promise.all(
        [text, Buffer.from(text, 'latin1')].map(async (file) => (await read(file)).rows.at(-1)?.reference),
      );
      expect(references).toEqual([reference, reference]);
    }
  },
);

test('warns of a wrong total, and keeps any other amount without a recipient as a row', async () => {
  expect((await read(`${CLEAN}Total,1400,`)).warnings).toMatchObject([{ line: 4, reason: 'wrong_total' }]);
  expect((await read(`${CLEAN},1400,`)).rows[2]).toMatchObject({ line: 4, recipient: '' });
});

test.each([
  ['1.250|12,50', ';', '1.25 or 1250'],
  ['2.375|12.50', ',', '2.3750 or 2375'],
  ['1,250|0,5', '\t', '1250 or 1,25'],
  ['1.250|12,5', ',', '1.25 or 1250'],
])('refuses the first amount of %s, and names both readings', async (given, separator, readings) => {
  expect(await read(withAmounts(given.split('|'), separator))).toMatchObject({
    rows: [{ amount: undefined }, {}],
    errors: [{ line: 2, reason: 'ambiguous_amount', message: expect.stringContaining(readings) }],
    warnings: [],
  });
});

test('reads by a stated decimal mark, and refuses an amount that contradicts it', async () => {
  const file = Buffer.from(withAmounts(['1.250', '12,5'], ','));

  expect(await readSheet(file, 1337n, 'comma')).toMatchObject({
    rows: [{ amount: '1250' }, { amount: '12.5' }],
    errors: [],
    warnings: [],
  });
  expect(await readSheet(file, 1337n, 'point')).toMatchObject({
    rows: [{ amount: '1.250' }, {}],
    errors: [{ line: 3, reason: 'mixed_formats' }],
  });
});

test('ignores a payee column beside a recipient column', async () => {
  expect(await read(`Payee,${HEADER}Acme,${A},1,a`)).toMatchObject({
    rows: [{ recipient: A }],
    warnings: [{ reason: 'ignored_columns' }],
  });
});

test('refuses a row that is for another chain', async () => {
  expect(await read('recipient,amount,reference,Chain ID\nAcme,1,a,1337\nAcme,1,b,100')).toMatchObject({
    errors: [{ line: 3, reason: 'other_chain' }],
    warnings: [],
  });
});

test.each(['\r\n', '\r\r\n', '\r'])(
  'counts the lines of a long file that end in %j, with empty rows among them',
  async (end) => {
    const rows = Array.from({ length: 5_000 }, (_, at) => `${A},1,"Müller ${at}"${end},,${end}`);
    const sheet = await read(HEADER + rows.join(''));
    expect(sheet.rows.map(({ line, reference }) => `${line} ${reference}`)).toEqual(
      rows.map((_, at) => `${2 + 2 * at} Müller ${at}`),
    );
  },
);
