/** Compares what a file calls its asset with the token that would be paid. A name never chooses a token. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { quoted } from '../../base/file-problems.ts';
import { plainName } from '../../base/header.ts';
import type { Table } from '../../base/table.ts';
import type { Column } from './columns.ts';

interface AssetColumn {
  readonly at: number;
  readonly header: string;
  /** False for a column such as "Invoice currency", which may differ from the asset on purpose. */
  readonly isBinding: boolean;
}

export interface AssetCell {
  readonly column: AssetColumn;
  readonly text: string;
}

const CURRENCY = 'currency|ccy|währung|waehrung|devise|divisa|moneda|moeda|waluta|валюта|通貨|币种';
const BINDING = new RegExp(
  `^(payment|token)?(${CURRENCY}|curr?\\.?|asset|coin|token|symbol|ticker|contract(?=address))(code|name|symbol|address)?$`,
);
const ISO_CODES = new Set(Intl.supportedValuesOf('currency'));
const SIGNS = new Map(Object.entries({ '€': 'EUR', EURO: 'EUR', '£': 'GBP', $: 'USD', '¥': 'JPY' }));
const COIN = /^(native( coin)?|coins?|eth(er)?)$/i;

/** Bounds the number of problems per row. */
const MAX_COLUMNS = 2;

const NAME_TOKEN =
  "Choose the file's token (kubectl quorum: --token), or give each row's token address in a column named token.";
export const NO_ASSET: FileProblem = {
  reason: 'no_asset',
  message: 'neither the file nor the request names the asset to pay',
  action:
    "Set token to the token's address, or to native for the chain's coin (kubectl quorum: --token ADDRESS or --token native). A column named token can name it for each row.",
};

const nameOf = (text: string): string => SIGNS.get(text.toUpperCase()) ?? text.toUpperCase();

/** Returns the ISO 4217 code in a name such as EUR, EURT or wEUR. */
const currencyIn = (name: string): string | undefined =>
  name.length > 4 ? undefined : [name.slice(0, 3), name.slice(-3)].find((code) => ISO_CODES.has(code));

/** Finds the columns that name an asset: by their header or, in any language, by their cells. */
export function assetColumnsOf({ header, records }: Table, known: readonly (Column | undefined)[]): AssetColumn[] {
  const found = header.cells.flatMap((name, at) => {
    if (known[at] !== undefined) return [];
    const isBinding = BINDING.test(plainName(name));
    const isCurrency = (text = ''): boolean => currencyIn(SIGNS.get(text) ?? text) !== undefined;
    const hasCurrencies = (): boolean => {
      const filled = records.slice(0, 100).filter(({ cells }) => cells[at]);
      return 2 * filled.filter(({ cells }) => isCurrency(cells[at])).length > filled.length;
    };
    return isBinding || hasCurrencies() ? { at, header: name, isBinding } : [];
  });
  return found.sort((a, b) => Number(b.isBinding) - Number(a.isBinding)).slice(0, MAX_COLUMNS);
}

export interface PaidAsset {
  readonly line: number;
  readonly cells: readonly AssetCell[];
  /** Absent for the coin. */
  readonly token: string | undefined;
  readonly symbol: string | undefined;
}

function fits(text: string, { token, symbol = '' }: PaidAsset): boolean {
  if (token === undefined) return COIN.test(text);
  return [nameOf(token), nameOf(symbol), currencyIn(nameOf(symbol))].includes(nameOf(text));
}

/** A name that merely differs from the symbol is a warning, because a token named BANK can be worth a euro. */
export function compareAssets(rows: readonly PaidAsset[]): { errors: FileProblem[]; warnings: FileProblem[] } {
  const errors: FileProblem[] = [];
  const warnings: FileProblem[] = [];
  const named = rows.flatMap((row) => row.cells.map((cell) => ({ row, ...cell })));
  for (const group of Map.groupBy(named, ({ row, column }) => `${row.token} ${column.at}`).values()) {
    const isMixed = new Set(group.map(({ text }) => nameOf(text))).size > 1;
    for (const { row, column, text } of group.filter((each) => !fits(each.text, each.row))) {
      const { line, token, symbol } = row;
      const areCurrencies = [text, symbol ?? ''].every((name) => currencyIn(nameOf(name)));
      const isWrong = isMixed || areCurrencies || /^0x/i.test(text) || COIN.test(text);
      const paid = token === undefined ? "the chain's coin" : `${symbol ?? 'tokens'} (token ${token})`;
      (isWrong && column.isBinding ? errors : warnings).push({
        line,
        column: 'token',
        reason: 'asset_mismatch',
        message: `The column ${quoted(column.header)} says ${quoted(text)}, but the row pays ${paid}`,
        action: `${NAME_TOKEN} If the row is right, correct the cell or delete the column.`,
      });
    }
  }
  return { errors, warnings };
}
