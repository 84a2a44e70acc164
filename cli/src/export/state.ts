import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { accountLeaf, type StateAccount, trieRoot } from '@quorum-operator/common/ethereum/trie.ts';

/** States after a block: a line with block and root, then a line an account. */
export const PUBLIC_STATE = 'state.jsonl';
export const PRIVATE_STATE = 'private-state.jsonl';

interface Head {
  readonly block: number;
  readonly root: string;
}

/** As geth dumps it, with its address. */
export interface DumpedAccount {
  readonly address: string;
  /** Decimal. */
  readonly balance: string;
  readonly nonce: number;
  /** Hex without 0x, as the values of the storage. */
  readonly code?: string;
  readonly storage?: Readonly<Record<string, string>>;
}

/** Lines of the file. @throws Error at its end when root and accounts are not of one state */
export async function* stateLines(head: Head, accounts: AsyncIterable<DumpedAccount>): AsyncIterable<string> {
  yield `${JSON.stringify(head)}\n`;
  const leaves = [];
  for await (const dumped of accounts) {
    const account = accountOf(dumped);
    leaves.push(accountLeaf(account));
    yield `${JSON.stringify(account)}\n`;
  }
  const root = trieRoot(leaves);
  if (root !== head.root)
    throw new Error(`the state at block ${head.block} has root ${root}, but the exported node had ${head.root}`);
}

/** Reckons the root of the file again. @returns what is wrong with it */
export async function checkState(file: string): Promise<string[]> {
  let head: Head | undefined;
  const leaves = [];
  for await (const line of createInterface({ input: createReadStream(file) })) {
    if (head === undefined) head = JSON.parse(line) as Head;
    else leaves.push(accountLeaf(JSON.parse(line) as StateAccount));
  }
  const root = trieRoot(leaves);
  return root === head?.root ? [] : [`${basename(file)} has state root ${root}, expected ${head?.root}`];
}

/** Nonce and balance as quantities, values in 32 bytes: as the `alloc` of a genesis takes them. */
function accountOf({ address, balance, nonce, code = '', storage = {} }: DumpedAccount): StateAccount {
  const slots = Object.entries(storage).map(([slot, value]) => [slot, `0x${value.padStart(64, '0')}`]);
  return {
    address,
    balance: `0x${BigInt(balance).toString(16)}`,
    nonce: `0x${nonce.toString(16)}`,
    code: `0x${code}`,
    storage: Object.fromEntries(slots) as Record<string, string>,
  };
}
