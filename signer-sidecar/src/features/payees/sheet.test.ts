import { csvCell } from '@quorum-operator/common/formats/csv.ts';
import { expect, test } from 'vitest';
import { readPayeeSheet } from './sheet.ts';

const ADDRESS = `0x${'ac'.repeat(20)}`;
const read = (text: string | Buffer) => readPayeeSheet(Buffer.from(text), 1337n);

async function reasonsOf(text: string | Buffer): Promise<string[]> {
  try {
    return (await read(text)).errors.map(({ reason }) => reason);
  } catch (error) {
    const { reason, errors } = (error as { data: { reason: string; errors: { reason: string }[] } }).data;
    return [reason, ...errors.map((each) => each.reason)];
  }
}

test.each<[string, string | Buffer]>([
  ['commas', `name,address\nMüller KG,${ADDRESS}\n`],
  [
    'a title, semicolons and other columns',
    `Suppliers\r\n\r\nNo.;Payee;Wallet address;\r\n7; Müller KG ;${ADDRESS};\r\n;;;`,
  ],
  ['a postal address beside the wallet address', `Name,Address,Wallet address\nMüller KG,Ring 1,${ADDRESS}`],
  ['the header Supplier name', `Supplier name;Address\nMüller KG;${ADDRESS}`],
  ["a vendor's number, name and wallet", `Vendor,Vendor name,Vendor address,Wallet\n7,Müller KG,Ring 1,${ADDRESS}`],
  ['a synonym beside the name', `Company,Name,Address\nOurs,Müller KG,${ADDRESS}`],
  ['synonyms in its title', `Company,Ours,Address,Ring 1\nname,address\nMüller KG,${ADDRESS}`],
  ['a repeated header', `address,name\naddress,name\n${ADDRESS},Müller KG`],
  ['Windows-1252', Buffer.from(`name,address\nMüller KG,${ADDRESS}`, 'latin1')],
  ['UTF-16', Buffer.from(`\ufeffname\taddress\r\nMüller KG\t${ADDRESS}`, 'utf16le')],
])('reads a file with %s', async (_, file) => {
  expect(await read(file)).toMatchObject({ requested: [{ name: 'Müller KG', address: ADDRESS }], errors: [] });
});

test.each(['=Sum AG', 'Smith, Jones "SJ"', 'A;+B', "'t Hoekje"])('reads the name %s from an export', async (name) => {
  expect((await read(`address,name\n${ADDRESS},${csvCell(name)}`)).requested).toMatchObject([{ name }]);
});

test('only the action removes a payee, and an empty address does not', async () => {
  expect((await read(`name,address,action\nAcme,${ADDRESS},Remove\nBolt,,`)).requested).toEqual([
    { line: 2, name: 'Acme' },
    { line: 3, name: 'Bolt', address: '' },
  ]);
});

test.each<[string, string | Buffer, string[]]>([
  ['no header', `Acme,${ADDRESS}`, ['payees_refused', 'no_header']],
  ['no payees', 'name,address\n', ['payees_refused', 'no_rows']],
  ['two columns of names', `name,payee,address\nA,B,${ADDRESS}`, ['payees_refused', 'invalid_header']],
  ['a payee above the header', `Acme,${ADDRESS}\nname,address\nBolt,${ADDRESS}`, ['payees_refused', 'malformed']],
  ['too many rows', `name,address\n${'a,b\n'.repeat(4_001)}`, ['payees_refused', 'too_many_rows']],
  ['a workbook', Buffer.from('504b0304', 'hex'), ['payees_refused', 'not_text']],
  ['an unquoted comma', `address,name\n${ADDRESS},Smith, Jones`, ['malformed']],
  ['quotation marks around two rows', `name,address\n"Acme,${ADDRESS}\nBolt",${ADDRESS}`, ['malformed']],
  ['a misread encoding', `name,address\nMÃ¼ller,${ADDRESS}`, ['invalid_name']],
  ['a failed formula', `name,address\n#REF!,${ADDRESS}`, ['invalid_name']],
  ['an unknown action', `name,address,action\nAcme,${ADDRESS},remvoe`, ['invalid_action']],
])('refuses a file with %s', async (_, file, reasons) => {
  expect(await reasonsOf(file)).toEqual(reasons);
});

test.each([
  ['Suppliers, 2026\nLieferant;Address', 'Line 2 has "Lieferant", "Address"'],
  ['Lieferant;Adresse', 'Line 1 has "Lieferant", "Adresse"'],
  ['Lieferant;Address;Action', 'no column for the name, only "Lieferant", "Address", "Action"'],
  ['Supplier;Vendor;Address', '2 columns for the name: "Supplier", "Vendor"'],
])('names the cells of the unusable header %j', async (header, cells) => {
  const errors = [expect.objectContaining({ message: expect.stringContaining(cells) })];
  await expect(read(`${header}\nAcme;${ADDRESS}`)).rejects.toThrow(
    expect.objectContaining({ data: expect.objectContaining({ errors }) }),
  );
});

test("refuses the rows of Safe's address book that are for another chain, with their lines", async () => {
  const rows = ['1337', '1', '0x539', '', 'gno'].map((chain, n) => `${ADDRESS},Payee ${n},${chain}`);
  const { requested, errors } = await read(['address,name,chainId', ...rows].join('\n'));
  expect(requested.map(({ line }) => line)).toEqual([2, 4, 5]);
  expect(errors).toMatchObject([3, 6].map((line) => ({ line, column: 'chainId', reason: 'other_chain' })));
});
