import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { COIN, isPlainSymbol, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { cached } from '../../base/cached.ts';
import { type ChainClient, callContract } from './chain.ts';
import { isEvmFailure } from './node-errors.ts';
import { withNodeTimeout } from './node-timeout.ts';

const SELECTOR = { decimals: '0x313ce567', symbol: '0x95d89b41' } as const;
/** 2^256 has 78 digits. */
const MAX_DECIMALS = 77n;
/** 200,000 gas is enough behind a proxy, and limits a result to about 300 KB. */
const GAS = '0x30d40';
const TIMEOUT_MS = 3_000;
const MAX_TOKENS = 10_000;
/** An upgradeable token can change its unit. */
const REFRESH_MS = 60_000;
const RETRY_MS = 5_000;

/**
 * Reads a token's unit. Omits a field that the contract lacks, and a symbol that is not safe to show.
 * @throws RpcError if the node cannot answer
 */
export async function readUnit(chain: ChainClient, token: string): Promise<Unit> {
  const [decimals, symbol] = await Promise.all([
    callGetter(chain, token, SELECTOR.decimals),
    callGetter(chain, token, SELECTOR.symbol),
  ]);
  const places = wordAt(decimals, 0);
  return {
    decimals: places === undefined || places > MAX_DECIMALS ? undefined : Number(places),
    symbol: symbolOf(symbol),
  };
}

/** Whether a contract declares ERC-721 through ERC-165. Throws RpcError. */
async function isErc721(chain: ChainClient, token: string): Promise<boolean> {
  return wordAt(await callGetter(chain, token, '0x01ffc9a780ac58cd'.padEnd(74, '0')), 0) === 1n;
}

/** Whether a contract has decimals, and is no ERC-721 token. Throws RpcError. */
export async function isFungible(chain: ChainClient, token: string): Promise<boolean> {
  return !(await isErc721(chain, token)) && (await readUnit(chain, token)).decimals !== undefined;
}

/**
 * Returns the first word of a getter's result, or undefined if the contract lacks the getter.
 * @throws RpcError if no node answers in time
 */
export async function readWord(chain: ChainClient, contract: string, data: string): Promise<bigint | undefined> {
  return wordAt(await withNodeTimeout(callGetter(chain, contract, data), TIMEOUT_MS), 0);
}

/** Returns the first three words of the result, or no bytes if the contract fails. */
async function callGetter(chain: ChainClient, to: string, data: string): Promise<Buffer> {
  try {
    const result = await callContract(chain, { to, data, gas: GAS });
    return Buffer.from(result.slice(2, 2 + 3 * 64), 'hex');
  } catch (error) {
    if (isEvmFailure(error)) return Buffer.alloc(0);
    throw error;
  }
}

function wordAt(bytes: Buffer, index: number): bigint | undefined {
  const end = 32 * (index + 1);
  return bytes.length < end ? undefined : BigInt(`0x${bytes.toString('hex', end - 32, end)}`);
}

/** Decodes a string, or the bytes32 that early tokens return. */
function symbolOf(result: Buffer): string | undefined {
  const isString = wordAt(result, 0) === 32n;
  const text = isString
    ? result.subarray(64, 64 + Number(wordAt(result, 1) ?? 0)).toString()
    : result.subarray(0, 32).toString().replace(/\0+$/, '');
  return isPlainSymbol(text) ? text : undefined;
}

interface Entry {
  unit?: Unit | undefined;
  reading?: Promise<void>;
  /** Milliseconds of the cache's clock. */
  expiresAt: number;
}

/** Cache of units, for display only. Tokens are lowercase addresses, and undefined is the native coin. */
export class TokenUnits {
  readonly #chain: ChainClient;
  readonly #now: () => number;
  readonly #entries = new BoundedMap<string, Entry>(MAX_TOKENS);
  readonly #erc721 = new BoundedMap<string, () => Promise<boolean | undefined>>(MAX_TOKENS);

  /** @param chain must also serve private state */
  constructor(chain: ChainClient, now: () => number = () => performance.now()) {
    this.#chain = chain;
    this.#now = now;
  }

  /** Returns the result of the last `read` without calling a node, for use under the account's lock. */
  known(token: string | undefined): Unit | undefined {
    return token === undefined ? COIN : this.#entries.get(token)?.unit;
  }

  /** Never rejects. While no node answers, returns the last unit that was read, or undefined. */
  async read(token: string | undefined): Promise<Unit | undefined> {
    if (token === undefined) return COIN;
    const entry = this.#entries.get(token) ?? this.#add(token);
    if (entry.expiresAt <= this.#now()) entry.reading = this.#refresh(token, entry);
    await entry.reading;
    return entry.unit;
  }

  /** Whether a token's numbers are token IDs, and not amounts. Never rejects: undefined means that no node answers. */
  isErc721(token: string): Promise<boolean | undefined> {
    const read = () => withNodeTimeout(isErc721(this.#chain, token), TIMEOUT_MS).catch(() => undefined);
    if (!this.#erc721.has(token)) this.#erc721.set(token, cached(read, RETRY_MS));
    return this.#erc721.get(token)!();
  }

  /** Stores a unit that the caller has just read. */
  remember(token: string, unit: Unit): void {
    const entry = this.#entries.get(token) ?? this.#add(token);
    entry.unit = unit;
    // A token without decimals may not be deployed yet at this node.
    entry.expiresAt = this.#now() + (unit.decimals === undefined ? RETRY_MS : REFRESH_MS);
  }

  #add(token: string): Entry {
    const entry = { expiresAt: Number.NEGATIVE_INFINITY };
    this.#entries.set(token, entry);
    return entry;
  }

  async #refresh(token: string, entry: Entry): Promise<void> {
    entry.expiresAt = Number.POSITIVE_INFINITY;
    try {
      this.remember(token, await withNodeTimeout(readUnit(this.#chain, token), TIMEOUT_MS));
    } catch {
      entry.expiresAt = this.#now() + (entry.unit === undefined ? RETRY_MS : REFRESH_MS);
    }
  }
}
