/**
 * Limits how far ahead of the chain an account's transactions are sent to a node (ADR 0077). A node offers a transaction
 * to each peer once, so a validator that drops one also loses those behind it, and gets back about 64 at a time.
 */
import { type AccountNonces, type ChainClient, getHead, getNonces, oneNode } from '../../adapters/geth/chain.ts';
import { withNodeTimeout } from '../../adapters/geth/node-timeout.ts';
import { countPending, KEPT_BEHIND_GAP, POOL_ROOM, type PooledTransaction } from '../../adapters/geth/pool.ts';
import { cached } from '../../base/cached.ts';
import { isStranded, nextWait, type SealedBlock, sealedBlock, type Wait } from './stranded.ts';

/** On a busy chain, the window has room for `GROWTH` times the account's transactions that were mined in this time. */
const RECENT_MS = 10_000;
const GROWTH = 2;
const OBSERVATION_AGE_MS = 500;
/** The account is locked while a batch waits for its window, so the previous window applies after this time. */
const LOCKED_READ_MS = 1_000;

export interface Observation extends AccountNonces {
  /** Unix time, in milliseconds. */
  readonly at: number;
  /** `time` is the block's timestamp, in milliseconds. */
  readonly head: SealedBlock & { readonly time: number };
  /** The account's first stored transaction that was unmined when the repair loop last checked. */
  readonly stored: PooledTransaction | undefined;
  /** The pending transactions of all senders in the node's pool. */
  readonly poolSize: number;
}

export interface SendWindow extends AccountNonces {
  /** The first nonce that is not sent yet. */
  readonly limit: number;
  /** Undefined unless the node has the account's next transaction. */
  readonly wait: Wait | undefined;
  /** The window stays small up to this nonce, because later transactions would be dropped behind the stranded ones. */
  readonly recoversAt: number;
  /** The gas price of the last stranded transaction, in wei. It applies to the nonces below `recoversAt`. */
  readonly strandedPrice: bigint | undefined;
  /** The recent observations, oldest first. */
  readonly observations: readonly Observation[];
}

/** A tenant cannot read the pool, so a transaction that the signer has not stored is assumed to need half a block. */
function nextTransaction({ stored, latest, head }: Observation): PooledTransaction {
  return stored?.nonce === latest ? stored : { nonce: latest, gas: head.gasLimit / 2, gasPrice: 0n };
}

export function nextWindow(before: SendWindow | undefined, observed: Observation): SendWindow {
  const { latest, pending, at, head, poolSize } = observed;
  const wait = pending > latest ? nextWait(before?.wait, nextTransaction(observed), head) : undefined;
  const recoversAt = isStranded(wait) ? pending : Math.min(before?.recoversAt ?? 0, pending);
  const strandedPrice = isStranded(wait) ? wait?.transaction.gasPrice : before?.strandedPrice;

  const observations = [...(before?.observations ?? []).filter((each) => at - each.at <= RECENT_MS), observed];
  const isQuiet = 2 * head.gasUsed <= head.gasLimit && at - head.time <= RECENT_MS;
  const wanted = isQuiet ? POOL_ROOM : KEPT_BEHIND_GAP + GROWTH * (latest - observations[0]!.latest);
  const roomInPool = POOL_ROOM - Math.max(poolSize - (pending - latest), 0);
  const size = latest < recoversAt ? 0 : Math.min(wanted, roomInPool);
  const limit = latest + Math.max(size, KEPT_BEHIND_GAP);
  return { latest, pending, limit, wait, recoversAt, strandedPrice, observations };
}

/**
 * Whether the transaction is stranded, or waited behind a stranded one and offers no more. A full pool refuses all of
 * these as underpriced, and its node never fetches their hashes again (GoQuorum's eth/fetcher/tx_fetcher.go).
 */
export function isLeftOut(window: SendWindow | undefined, nonce: number, gasPrice: bigint): boolean {
  return window?.strandedPrice !== undefined && nonce < window.recoversAt && gasPrice <= window.strandedPrice;
}

interface Account {
  readonly read: () => Promise<SendWindow>;
  window?: SendWindow;
  stored?: PooledTransaction;
}

/** Each gateway observes the chain by itself, so gateways that share an account need no common state. */
export class SendWindows {
  readonly #chain: ChainClient;
  readonly #accounts = new Map<string, Account>();

  constructor(chain: ChainClient) {
    this.#chain = chain;
  }

  /** Sets the account's first stored transaction that is not mined. Its gas limit decides which blocks have room. */
  follow(address: string, stored: PooledTransaction): void {
    this.#account(address).stored = stored;
  }

  /** @throws RpcError if no node responds */
  read(address: string): Promise<SendWindow> {
    return this.#account(address).read();
  }

  /** Returns the first nonce to hold back among those up to `highest`. Never rejects. */
  async limitFor(address: string, highest: number): Promise<number> {
    const account = this.#account(address);
    if (account.window !== undefined && highest < account.window.latest + KEPT_BEHIND_GAP) return highest + 1;
    const window = await withNodeTimeout(account.read(), LOCKED_READ_MS).catch(() => account.window);
    // Without a node, or with an unreadable response, the send reports any failure.
    return window === undefined || Number.isNaN(window.limit) ? highest + 1 : window.limit;
  }

  /** Returns the nonce that validators leave out of their blocks, as last observed. */
  strandedNonce(address: string): number | undefined {
    const window = this.#accounts.get(address)?.window;
    return isStranded(window?.wait) ? window?.latest : undefined;
  }

  /** Whether validators leave the transaction out at this price, as last observed. */
  isLeftOut(address: string, nonce: number, gasPrice: bigint): boolean {
    return isLeftOut(this.#accounts.get(address)?.window, nonce, gasPrice);
  }

  #account(address: string): Account {
    const read = async (): Promise<SendWindow> => {
      const observed = await observe(this.#chain, address);
      account.window = nextWindow(account.window, { ...observed, stored: account.stored });
      return account.window;
    };
    const account: Account = this.#accounts.get(address) ?? { read: cached(read, OBSERVATION_AGE_MS) };
    this.#accounts.set(address, account);
    return account;
  }
}

async function observe(chain: ChainClient, address: string): Promise<Omit<Observation, 'stored'>> {
  const node = oneNode(chain);
  // A tenant cannot read its host's pool, and the host applies `POOL_ROOM` itself. Sending does not depend on the count.
  const [nonces, header, poolSize] = await Promise.all([
    getNonces(node, [address]),
    getHead(node),
    chain.host ? 0 : countPending(node).catch(() => 0),
  ]);
  const head = { ...sealedBlock(header), time: Number(header.timestamp) * 1000 };
  return { ...nonces.get(address)!, at: Date.now(), head, poolSize };
}
