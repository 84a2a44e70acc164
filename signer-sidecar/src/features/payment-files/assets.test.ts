import { expect, test } from 'vitest';
import { compareAssets } from './assets.ts';
import { readSheet } from './sheet.ts';

const TOKEN = `0x${'ab'.repeat(20)}`;

test.each([
  ['currency', 'coins', 'native', []],
  ['currency', 'ETH|', 'native', []],
  ['note', 'urgent', 'native', []],
  ['currency', 'EURT', 'native', ['warning 2']],
  ['Currency code', `EURT|eurt|EUR|€||${TOKEN}`, 'EURT', []],
  ['Währung', 'EUR|JPY', 'EURT', ['error 3']],
  ['ccy', 'JPY', 'EURT', ['error 2']],
  ['Token symbol', 'EURC', 'EURT', ['error 2']],
  ['asset', 'native', 'EURT', ['error 2']],
  ['Contract address', `0x${'cd'.repeat(20)}`, 'EURT', ['error 2']],
  ['currency', 'EUR', 'BANK', ['warning 2']],
  ['currency', 'EUR|JPY', 'BANK', ['error 2', 'error 3']],
  ['Invoice currency', 'EUR|JPY', 'EURT', ['warning 3']],
  ['', 'JPY', 'EURT', ['warning 2']],
  ['clerk', 'Bob|Ron', 'EURT', []],
])('judges the column "%s" with %s, paid in %s, as %j', async (header, cells, symbol, expected) => {
  const lines = [
    `recipient,amount,${header},reference`,
    ...cells.split('|').map((cell, at) => `Acme,1,${cell},r${at}`),
  ];
  const paid = { token: /^[A-Z]/.test(symbol) ? TOKEN : undefined, symbol };
  const { rows } = await readSheet(Buffer.from(lines.join('\n')), 1337n);

  const { errors, warnings } = compareAssets(rows.map(({ line, assets = [] }) => ({ line, cells: assets, ...paid })));

  expect([...errors.map(({ line }) => `error ${line}`), ...warnings.map(({ line }) => `warning ${line}`)]).toEqual(
    expected,
  );
});
