import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { accountLeaf, type StateAccount, trieRoot } from '@quorum-operator/common/ethereum/trie.ts';

/** State files have a header line with the block and root, then one line per account. */
export const PUBLIC_STATE = 'state.jsonl';
export const PRIVATE_STATE = 'private-state.jsonl';

interface Head {
  readonly block: number;
  readonly root: string;
}

/** An account in geth's dump format. */
export interface DumpedAccount {
  readonly address: string;
  /** Wei as a decimal string. */
  readonly balance: string;
  readonly nonce: number;
  /** Hex without 0x, like the storage values. */
  readonly code?: string;
  readonly storage?: Readonly<Record<string, string>>;
}

/** Yields the lines of a state file, then throws if the accounts do not match the root. */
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

/** Recomputes the root of a state file and returns the problems found. */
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

/** Converts an account to the genesis `alloc` format: hex quantities and 32-byte storage values. */
function accountOf({ address, balance, nonce, code = '', storage = {} }: DumpedAccount): StateAccount {
  const slots = Object.entries(storage).map(([slot, value]) => [slot, `0x${value.padStart(64, '0')}`]);
  return {
    address,
    balance: hex(BigInt(balance)),
    nonce: hex(nonce),
    code: `0x${code}`,
    storage: Object.fromEntries(slots) as Record<string, string>,
  };
}
