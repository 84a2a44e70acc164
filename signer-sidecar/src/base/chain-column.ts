/** A wallet's export, such as Safe's address book, has the rows of all chains. One address can have another owner on each. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { quoted } from './file-problems.ts';
import { plainName } from './header.ts';
import { shortened } from './schema-issues.ts';
import type { Table } from './table.ts';

/** Bounds the number of problems per row. */
const MAX_COLUMNS = 2;

export const isChainColumn = (header: string): boolean => /^(chain|network)id$/.test(plainName(header));

/** Returns an error for each record that names another chain. An empty cell names none. */
export function otherChains({ header, records }: Table, chainId: bigint): FileProblem[] {
  const columns = header.cells.flatMap((name, at) => (isChainColumn(name) ? { name, at } : []));
  if (columns.length > MAX_COLUMNS) {
    const message = `the header has ${columns.length} columns for the chain`;
    return [{ line: header.line, reason: 'invalid_header', message, action: 'Keep only one of them.' }];
  }
  return records.flatMap(({ line, cells }) =>
    columns.flatMap(({ name, at }) => {
      const text = cells[at] ?? '';
      const [, number] = /^(?:eip155:)?(\d{1,30}|0x[0-9a-f]{1,30})$/i.exec(text) ?? [];
      if (text === '' || text === name || (number !== undefined && BigInt(number) === chainId)) return [];
      const message = `the row is for chain ${quoted(text)}, and this signer is on chain ${chainId}`;
      return {
        line,
        column: shortened(name, 80),
        reason: 'other_chain',
        message,
        action: 'Delete the rows of other chains.',
      };
    }),
  );
}
