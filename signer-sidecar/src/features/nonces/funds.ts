/**
 * Computes an account's balance net of its pending transactions, under the account's lock so that nothing is signed
 * meanwhile. The balance is read at one block, and only transactions after that block are subtracted.
 */
import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { type ChainClient, getBalance, getBlockNumber, getNonce } from '../../adapters/geth/chain.ts';
import { balanceOf } from '../../adapters/geth/erc20.ts';
import { withNodeTimeout } from '../../adapters/geth/node-timeout.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { insufficientFunds } from '../../base/errors.ts';

/** The most that a transaction can take from its account. */
export interface Outflow {
  /** Value plus fees, in wei. */
  native: bigint;
  token?: { address: string; amount: bigint } | undefined;
}

/** Timeout of node calls, which run while the account's lock is held. */
const NODE_TIMEOUT_MS = 5_000;

interface Head {
  block: number;
  /** The account's transaction count at that block. */
  nonce: number;
}

const TOTALS = 'SELECT token, native, amount FROM amount_totals WHERE address = $1';

/**
 * SQL for the outflows of account $1 from nonce $2 on, cheapest first. Only the exact sum costs more with a longer
 * backlog. The others are never below it: `all` includes recently mined transactions, and `unmined` abandoned ones.
 * A stored transaction after the head block may be marked as mined, because another gateway's node can be ahead.
 */
const SUMS = {
  all: `${TOTALS} AND $2::bigint >= 0`,
  unmined: `${TOTALS} UNION ALL (
    SELECT token, -native, -amount FROM transaction_amounts WHERE address = $1 AND nonce < $2 ORDER BY nonce DESC LIMIT 5000)`,
  exact: `SELECT a.* FROM transaction_amounts a JOIN transactions t ON t.id = a.transaction_id
    WHERE a.address = $1 AND a.nonce >= $2 AND t.status IN ('signed', 'sent', 'mined')`,
};
type Sum = keyof typeof SUMS;

export class Funds {
  readonly #queries: Queries;
  readonly #address: string;
  readonly #pending = new Map<string, Outflow>();
  #head: Promise<Head> | undefined;
  readonly #sums = new Map<Sum, Promise<Map<string, bigint>>>();
  readonly #balances = new Map<string, Promise<bigint>>();

  constructor(queries: Queries, address: string) {
    this.#queries = queries;
    this.#address = address;
  }

  /** Reserves a transaction's outflow, reducing the funds for later ones. */
  take(id: string, outflow: Outflow): void {
    if (outflow.native > 0n || (outflow.token?.amount ?? 0n) > 0n) this.#pending.set(id, outflow);
  }

  /** @throws RpcError if funds are insufficient or the node does not respond */
  async check(chain: ChainClient, { native, token }: Outflow, units?: TokenUnits): Promise<void> {
    if (native > 0n) await this.#assertEnough(chain, '', native);
    if (token !== undefined) await this.#assertEnough(chain, token.address, token.amount, units?.known(token.address));
  }

  /**
   * Returns the balance, and the part of it that unmined transactions spend.
   * @param token empty for the native coin
   */
  async position(chain: ChainClient, token: string, sum: Sum = 'exact'): Promise<{ balance: bigint; pending: bigint }> {
    const balance = await this.#balance(chain, token);
    if (!this.#sums.has(sum)) this.#sums.set(sum, this.#readSum(chain, sum));
    const open = await this.#sums.get(sum)!;
    return { balance, pending: (open.get(token) ?? 0n) + this.#taken(token) };
  }

  async #assertEnough(chain: ChainClient, token: string, needed: bigint, unit?: Unit): Promise<void> {
    for (const sum of Object.keys(SUMS) as Sum[]) {
      const { balance, pending } = await this.position(chain, token, sum);
      if (balance - pending >= needed) return;
      if (sum === 'exact') throw insufficientFunds({ account: this.#address, balance, pending, needed, token }, unit);
    }
  }

  #taken(token: string): bigint {
    let sum = 0n;
    for (const outflow of this.#pending.values()) {
      if (token === '') sum += outflow.native;
      else if (outflow.token?.address === token) sum += outflow.token.amount;
    }
    return sum;
  }

  async #balance(chain: ChainClient, token: string): Promise<bigint> {
    const known = this.#balances.get(token);
    if (known !== undefined) return known;
    const balance = this.#readHead(chain).then(({ block }) =>
      withTimeout(
        token === '' ? getBalance(chain, this.#address, block) : balanceOf(chain, token, this.#address, block),
      ),
    );
    this.#balances.set(token, balance);
    return balance;
  }

  #readHead(chain: ChainClient): Promise<Head> {
    this.#head ??= withTimeout(
      getBlockNumber(chain).then(async (block) => ({ block, nonce: await getNonce(chain, this.#address, block) })),
    );
    return this.#head;
  }

  async #readSum(chain: ChainClient, sum: Sum): Promise<Map<string, bigint>> {
    const { nonce } = await this.#readHead(chain);
    const rows = await this.#queries.query<{ token: string; native: string; amount: string }>(
      `SELECT token, sum(native)::text AS native, sum(amount)::text AS amount FROM (${SUMS[sum]}) AS outflows GROUP BY token`,
      [this.#address, nonce],
      sum === 'all' ? 'amounts-all' : undefined,
    );
    const sums = new Map<string, bigint>([['', 0n]]);
    for (const { token, native, amount } of rows) {
      sums.set('', sums.get('')! + BigInt(native));
      if (token !== '') sums.set(token, BigInt(amount));
    }
    return sums;
  }

  /** Stores the outflows of the signed transactions, and deletes those mined long ago. */
  async save(signed: ReadonlyMap<string, number>): Promise<void> {
    const rows = [...this.#pending].flatMap(([id, outflow]) => {
      const nonce = signed.get(id);
      return nonce === undefined ? [] : [{ id, nonce, outflow }];
    });
    if (rows.length === 0) return;
    await this.#queries.query(
      `INSERT INTO transaction_amounts (transaction_id, address, nonce, native, token, amount)
       SELECT id, $1, nonce, native::numeric, token, amount::numeric
       FROM unnest($2::uuid[], $3::bigint[], $4::text[], $5::text[], $6::text[]) AS new (id, nonce, native, token, amount)`,
      [
        this.#address,
        rows.map(({ id }) => id),
        rows.map(({ nonce }) => nonce),
        rows.map(({ outflow }) => String(outflow.native)),
        rows.map(({ outflow }) => outflow.token?.address ?? ''),
        rows.map(({ outflow }) => String(outflow.token?.amount ?? 0n)),
      ],
      'amounts-insert',
    );
    const head = await this.#head?.catch(() => undefined);
    if (head === undefined || !rows.some(({ nonce }) => nonce % FORGET_EVERY === 0)) return;
    // Limit the deletion: JSON-RPC sends add rows without removing any, and the account is locked meanwhile.
    await this.#queries.query(
      `DELETE FROM transaction_amounts WHERE transaction_id = ANY (ARRAY(
         SELECT transaction_id FROM transaction_amounts WHERE address = $1 AND nonce < $2 ORDER BY nonce LIMIT ${FORGET_AT_ONCE}))`,
      [this.#address, head.nonce - KEPT_NONCES],
    );
  }
}

/** Number of mined nonces whose outflows are kept, in case the chain is rolled back a little. */
const KEPT_NONCES = 1_000;
const FORGET_AT_ONCE = 1_000;
/** In nonces. Each deletion passes the index entries of all rows that were deleted since the last vacuum. */
const FORGET_EVERY = 250;

const withTimeout = <T>(work: Promise<T>): Promise<T> => withNodeTimeout(work, NODE_TIMEOUT_MS);
