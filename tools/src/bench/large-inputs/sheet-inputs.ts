/** Payment files and payee sheets, whose text a schema cannot describe. */
import { MAX_PAYEES } from '@quorum-operator/common/api/payees.ts';
import { MAX_FILE_BYTES, MAX_FILE_ROWS } from '@quorum-operator/common/contracts/payment-file.ts';
import { getAddress } from 'ethers';
import { addressOf, FILLERS, type InputContext, type LargeInput, shuffled, times } from './input.ts';

const ROOM = MAX_FILE_BYTES - 1_000;
const fill = (unit: string, bytes: number): string => unit.repeat(bytes / Buffer.byteLength(unit));
const lines = (count: number, line: (at: number) => string): string => times(count, line).join('\n');

/** Text below a header that no reader expects. Each cell of `row` is valid. */
function oddSheets(row: readonly string[], rows: number): Record<string, (filler: string) => string> {
  const inColumn = row.flatMap((_, column) => [
    [`one long cell in column ${column + 1}`, (filler: string) => row.with(column, `a${fill(filler, ROOM)}a`).join()],
    ...[rows, 200].map((count) => [
      `${count} long cells in column ${column + 1}`,
      (filler: string) => lines(count, (at) => row.with(column, `a${fill(filler, ROOM / count - 80)}${at}`).join()),
    ]),
  ]);
  return {
    ...Object.fromEntries(inColumn),
    'one row, repeated': () => lines(rows, () => row.join()),
    'empty lines': () => `${row}${fill('\r', ROOM)}`,
    'empty rows': () => `${row}${fill('\n,,', ROOM)}`,
    'short rows': () => fill('a\n', ROOM),
    'a million cells in one row': () => `${row}${',a'.repeat(990_000)}`,
    'a million cells in rows of different lengths': () =>
      lines(rows, (at) => `${row}${',a'.repeat(900_000 / rows - (at % 9))}`),
    'line breaks in one cell': () => `"${fill('a\n', ROOM)}",${row}`,
    'an unclosed quotation mark': () => `"${fill('a,', 1_900_000)}`,
  };
}

/** Whole files whose header is hard to find, or very wide. */
const oddHeaders = (header: string, row: string): Record<string, (filler: string) => string> => ({
  'long lines and no header': (filler) => lines(100, () => fill(`${filler},;\t`, 32_000)),
  'long cells and no header': (filler) => lines(100, () => `a${fill(filler, 32_000)}`),
  'a header of 400,000 columns': () => `${header},${times(400_000, (at) => `c${at}`)}\n${row}`,
  'a thousand chain columns': () =>
    `${header}${',chainId'.repeat(1_000)}\n${lines(900, () => row + ',5'.repeat(1_000))}`,
  'a thousand currency columns': () =>
    `${header}${',currency'.repeat(1_000)}\n${lines(900, () => row + ',USD'.repeat(1_000))}`,
  'wide header, narrow rows': () => `${header}${',chainId,currency'.repeat(1_500)}\n${lines(4_000, () => row)}`,
});

/** Returns the named cases, and `count` odd files of each route. */
export function sheetInputs({ token }: InputContext, seed: number, count: number): LargeInput[] {
  const sheetsOf = (route: string, fields: object, header: string, row: string[], rows: number) => {
    const whole = (name: string, text: () => string, expected?: string): LargeInput => ({
      name,
      route,
      body: () => ({ ...fields, file: Buffer.from(text()).toString('base64'), dryRun: true }),
      expected,
    });
    const sheet = (name: string, text: () => string, expected?: string) =>
      whole(name, () => `${header}\n${text()}`, expected);
    const odd = (build: typeof whole, texts: Record<string, (filler: string) => string>): LargeInput[] =>
      Object.entries(texts).map(([name, text]) => {
        const filler = shuffled(FILLERS, `${seed} ${route} ${name}`)[0]!;
        return build(`${name}, with ${escape(filler)}`, () => text(filler));
      });
    const all = [...odd(sheet, oddSheets(row, rows)), ...odd(whole, oddHeaders(header, row.join()))];
    return { sheet, odd: shuffled(all, `${seed} ${route}`).slice(0, count) };
  };
  const payments = sheetsOf(
    '/v1/payment-files',
    { token },
    'recipient,amount,reference,note',
    [addressOf(1), '1', 'a'],
    MAX_FILE_ROWS,
  );
  const payees = sheetsOf('/v1/payee-proposals', {}, 'name,address,note', ['Acme', addressOf(1)], 2 * MAX_PAYEES);
  const payment = (at: number): string =>
    `${getAddress(addressOf(at))},0.000001,${`Rechnung für ${at} `.padEnd(140, 'x')},${'n'.repeat(165)}`;
  const payee = (at: number, address: string): string => `${`Müller ${at} `.padEnd(70, 'x')},${getAddress(address)}`;
  const largestSheet = payees.sheet(
    'the largest valid sheet',
    () => lines(MAX_PAYEES, (at) => `${payee(at, addressOf(at))},${'n'.repeat(1_700)}`),
    'answered',
  );
  return [
    payments.sheet('the largest valid file', () => lines(MAX_FILE_ROWS, payment), 'answered'),
    payments.sheet(
      'one payee and amount down the columns',
      () => lines(MAX_FILE_ROWS, (at) => `${addressOf(1)},1,${at}${'-a1'.repeat(40)}`),
      'answered',
    ),
    payments.sheet(
      'an error in every cell',
      () => lines(MAX_FILE_ROWS, (at) => `Nobody ${at},x${at},#N/A`),
      'file_refused',
    ),
    largestSheet,
    payees.sheet(
      'names that normalization makes long',
      () => lines(MAX_PAYEES, (at) => `${`${at}${'\ufdfa'.repeat(10)}`.padEnd(70, 'x')},${addressOf(at)}`),
      'answered',
    ),
    payees.sheet(
      'one address down the column',
      () => lines(2 * MAX_PAYEES, (at) => payee(at, addressOf(1))),
      'payees_refused',
    ),
    payees.sheet(
      'names that look alike',
      () => lines(2 * MAX_PAYEES, (at) => `Acme${at.toString(2).replace(/./g, (bit) => '.!'[+bit]!)},${addressOf(at)}`),
      'payees_refused',
    ),
    {
      ...largestSheet,
      name: 'the largest valid sheet, proposed',
      body: () => ({ ...largestSheet.body(), dryRun: false }),
    },
    ...payments.odd,
    ...payees.odd,
  ];
}
