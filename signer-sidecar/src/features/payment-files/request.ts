/** Turns the body of POST /v1/payment-files into transfers, and collects the errors of all cells. */
import { type FileProblem, MAX_FILE_ROWS } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { DECIMAL_MARKS, MAX_AMOUNT_LENGTH } from '@quorum-operator/common/formats/decimal-mark.ts';
import { MaxUint256 } from 'ethers';
import { z } from 'zod';
import { parseAmount } from '../../base/amount.ts';
import { invalidParams, RpcError } from '../../base/errors.ts';
import { quoted, unreadable } from '../../base/file-problems.ts';
import { mapPaced } from '../../base/paced.ts';
import { newReference } from '../../base/reference.ts';
import { address, requiredReason } from '../../base/rest-shared.ts';
import type { Account } from '../accounts/accounts.ts';
import { checked, recipientOf } from '../payees/names.ts';
import { type FileRow, sumOf } from '../payments/file.ts';
import { chainOf, type Transfer } from '../payments/transfer.ts';
import {
  accountOf,
  privacyOf,
  sendReferenceOf,
  type TransferContext,
  transferBody,
  unitOf,
} from '../transfers/request.ts';
import { compareAssets, NO_ASSET, type PaidAsset } from './assets.ts';
import type { Column } from './columns.ts';
import { problemOf, refusal } from './problems.ts';
import { unusualKeys } from './rows.ts';
import { runField } from './run-id.ts';
import { readSheet, type Sheet, type TextRow } from './sheet.ts';

const MAX_TOKENS = 20;
/** Each suggestion compares a name with every payee. */
const MAX_SUGGESTIONS = 100;
const NATIVE = 'native';

const jsonRow = z.strictObject({
  recipient: z.string().meta({ description: 'Address, or name of a payee.' }),
  amount: z.string().max(MAX_AMOUNT_LENGTH).meta({ description: 'Amount in token units, such as "12.50".' }),
  reference: z.string().meta({ description: 'The account pays a reference only once.' }),
  token: z
    .string()
    .optional()
    .meta({ description: `Address of the ERC-20 contract, or "${NATIVE}" for the coin.` }),
});

/** Counts first, so that a million wrong rows do not become a million errors. */
function refuseTooMany(rows: unknown, check: z.RefinementCtx): unknown {
  if (Array.isArray(rows) && rows.length > MAX_FILE_ROWS)
    check.addIssue({ code: 'custom', message: `must have at most ${MAX_FILE_ROWS} rows` });
  return rows;
}

export const fileBody = transferBody
  .pick({
    account: true,
    privateFor: true,
    privateFrom: true,
    privacyFlag: true,
    mandatoryFor: true,
    sendReference: true,
    accept: true,
    reviewedVersion: true,
  })
  .extend({
    file: z
      .string()
      .regex(/^[A-Za-z0-9+/=\s]*$/, 'must be base64')
      .optional()
      .meta({ description: 'The bytes of a CSV file, in base64. Amounts are in token units.' }),
    fileName: requiredReason.optional().meta({ description: 'The name of the file, for its approvers.' }),
    rows: z
      .preprocess(refuseTooMany, z.array(jsonRow).max(MAX_FILE_ROWS))
      .optional()
      .meta({ description: 'The payments, instead of `file`.' }),
    token: address
      .or(z.literal(NATIVE))
      .optional()
      .meta({
        description: `The token of the rows that name none, or "${NATIVE}" for the coin. Required unless every row names one.`,
      }),
    decimalMark: z.enum(DECIMAL_MARKS).optional().meta({
      description: 'The decimal mark of the amounts in `file`. Without it, an amount such as 1.250 is refused.',
    }),
    dryRun: z
      .boolean()
      .optional()
      .meta({ description: 'Checks every row, and signs nothing. Needs no session or password.' }),
    run: runField,
    wait: transferBody.shape.wait.meta({
      description: 'Seconds to sign rows and wait for receipts, before the response is 202.',
    }),
  })
  .refine(({ file, rows }) => (file === undefined) !== (rows === undefined), 'must have either file or rows')
  .refine(({ rows, decimalMark }) => !(rows && decimalMark), 'can have decimalMark only with file')
  .meta({ id: 'PaymentFileRequest' });
export type FileBody = z.output<typeof fileBody>;

export interface ParsedFile extends Omit<Sheet, 'rows'> {
  readonly account: Account;
  readonly name?: string | undefined;
  /** The rows without errors. */
  readonly rows: readonly FileRow[];
}

export async function sheetOf({ file, rows = [], decimalMark }: FileBody, chainId: bigint): Promise<Sheet> {
  const token = rows.some((row) => row.token) ? '' : undefined;
  const sheet =
    file === undefined
      ? { rows: rows.map((row, at) => ({ line: at + 1, token, ...row })), errors: [], warnings: [] }
      : await readSheet(Buffer.from(file, 'base64'), chainId, decimalMark);
  if (sheet.rows.length + sheet.errors.length > 0) return sheet;
  throw unreadable('no_rows', 'the file has no payments', 'Add a row below the header.');
}

export async function parseFile(context: TransferContext, body: FileBody, sheet: Sheet): Promise<ParsedFile> {
  const account = accountOf(context, body.account, undefined);
  const tokens = await readTokens(context, body, sheet.rows);
  const errors = [...sheet.errors];
  const rows: FileRow[] = [];
  const references: Pick<FileRow, 'line' | 'reference'>[] = [];
  const assets: PaidAsset[] = [];
  await mapPaced(sheet.rows, (row) => {
    const { line } = row;
    const cell = <T>(column: Column, parse: (text: string) => T): T | undefined => {
      const text = row[column];
      try {
        if (text === '') throw invalidParams('is empty', { action: `Enter the ${column}, or delete the row.` });
        return text === undefined ? undefined : parse(text);
      } catch (error) {
        errors.push(cellProblem(refusal(error), row, column));
        return undefined;
      }
    };
    const found = tokens.get(row.token);
    const terms = found instanceof RpcError ? undefined : found;
    if (found === undefined) errors.push(row.token === undefined ? NO_ASSET : { line, column: 'token', ...NO_ASSET });
    if (found instanceof RpcError) errors.push(row.token ? cellProblem(found, row, 'token') : problemOf(found));
    const recipient = cell('recipient', (text) =>
      recipientOf(context, text, 'recipient', errors.length - sheet.errors.length < MAX_SUGGESTIONS),
    );
    const amount = cell('amount', (text) => terms && parseAmount(text, terms.unit));
    const reference = cell('reference', referenceOf);
    if (reference !== undefined) references.push({ line, reference });
    if (terms) assets.push({ line, cells: row.assets ?? [], token: terms.token, symbol: terms.unit?.symbol });
    if (!terms || !recipient || !amount || !reference) return;
    const { token, privacy, sendReference } = terms;
    rows.push({ line, account, token, recipient, amount, reference, sendReference, privacy });
  });
  if (sumOf(rows) > MaxUint256)
    throw unreadable(
      'invalid_amount',
      "the file's total is not below 2^256 base units",
      'Write the amounts in token units.',
    );
  const compared = compareAssets(assets);
  return {
    account,
    name: body.fileName,
    rows,
    errors: errors.concat(compared.errors, await duplicates(context, references)),
    warnings: sheet.warnings.concat(compared.warnings),
  };
}

function cellProblem(error: RpcError, row: TextRow, column: Column): FileProblem {
  const cause = error.message.replace(`${column}: `, '');
  const text = row[column];
  const message = text ? `${quoted(text)}: ${cause}` : `the cell ${cause}`;
  return { ...problemOf(error, row.line, column), reason: `invalid_${column}`, message };
}

function referenceOf(text: string): string {
  const { data, error } = newReference.safeParse(text);
  if (data !== undefined) return data;
  throw invalidParams(error!.issues[0]!.message, { action: 'Type the reference again.' });
}

type TokenTerms = Pick<Transfer, 'token' | 'privacy' | 'sendReference'> & { unit: Unit | undefined };

/** Checks each distinct cell of the token column once, as a single transfer would. Leaves out a cell without an asset. */
async function readTokens(
  context: TransferContext,
  body: FileBody,
  rows: readonly TextRow[],
): Promise<Map<string | undefined, TokenTerms | RpcError>> {
  const cells = [...new Set(rows.map(({ token }) => token))].filter((cell) => cell || body.token);
  if (cells.length > MAX_TOKENS)
    throw unreadable(
      'too_many_tokens',
      `the file names more than ${MAX_TOKENS} tokens`,
      'Check the token column, or split the file.',
    );
  const read = async (cell: string | undefined): Promise<TokenTerms> => {
    const text = cell || body.token!;
    const isCoin = text.toLowerCase() === NATIVE;
    if (!isCoin && !address.safeParse(text).success) {
      throw invalidParams('is not an address', {
        action: `Enter the token's address, or ${NATIVE} for the chain's coin.`,
      });
    }
    const token = isCoin ? undefined : checked(text, 'token');
    const single = { ...body, token, amountUnits: 'token' as const, amount: '', receiver: '', reference: '' };
    const privacy = privacyOf(context, single);
    return {
      token,
      privacy,
      sendReference: sendReferenceOf(single),
      unit: await unitOf(context, chainOf(context, privacy), single, token),
    };
  };
  return new Map(await Promise.all(cells.map(async (cell) => [cell, await read(cell).catch(refusal)] as const)));
}

async function duplicates(
  { store }: TransferContext,
  rows: readonly Pick<FileRow, 'line' | 'reference'>[],
): Promise<FileProblem[]> {
  const keys = await unusualKeys(
    store,
    rows.map(({ reference }) => reference),
  );
  const groups = Map.groupBy(rows, ({ reference }) => keys.get(reference) ?? reference);
  return [...groups.values()].flatMap(([first, ...others]) =>
    others.map(({ line, reference }) => ({
      line,
      column: 'reference',
      reason: 'duplicate_reference',
      message: `${quoted(reference)} is also the reference of line ${first!.line}`,
      action: 'Delete one of the rows, or give each its own reference.',
    })),
  );
}
