/** A wallet's export, such as Safe's address book, has the rows of all chains. One address can have another owner on each. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { quoted } from './file-problems.ts';
import { plainName } from './header.ts';
import type { Table } from './table.ts';

export const isChainColumn = (header: string): boolean => /^(chain|network)id$/.test(plainName(header));

/** Returns an error for each record that names another chain. An empty cell names none. */
export function otherChains({ header, records }: Table, chainId: bigint): FileProblem[] {
  const columns = header.cells.flatMap((name, at) => (isChainColumn(name) ? { name, at } : []));
  return records.flatMap(({ line, cells }) =>
    columns.flatMap(({ name, at }) => {
      const text = cells[at] ?? '';
      const [, number] = /^(?:eip155:)?(\d{1,30}|0x[0-9a-f]{1,30})$/i.exec(text) ?? [];
      if (text === '' || text === name || (number !== undefined && BigInt(number) === chainId)) return [];
      const message = `the row is for chain ${quoted(text)}, and this signer is on chain ${chainId}`;
      return { line, column: name, reason: 'other_chain', message, action: 'Delete the rows of other chains.' };
    }),
  );
}
