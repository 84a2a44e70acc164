/**
 * Daily spending totals. They are read, checked and written in the database transaction that holds the account's lock,
 * so that several gateways cannot exceed a limit together.
 */

import type { Queries } from '../../adapters/store/store.ts';
import { policyRefused } from '../../base/errors.ts';
import type { Budget, Permit } from './check.ts';

const KEPT_DAYS = 35;
const PRUNE_INTERVAL_MS = 3_600_000;
let prunedAt = Number.NEGATIVE_INFINITY;

/** The amount that one request charges to its budgets. Discarded if the request is not signed. */
interface Charge {
  budgets: readonly Budget[];
  value: bigint;
}

/** One account's daily totals within one database transaction. The caller must hold the account's lock. */
export class DaySpending {
  readonly #queries: Queries;
  readonly #address: string;
  readonly #spent = new Map<string, bigint>();
  readonly #charges = new Map<string, Charge>();

  constructor(queries: Queries, address: string) {
    this.#queries = queries;
    this.#address = address;
  }

  /**
   * Charges `value` for transaction `id` to the first permit whose budgets cover it, and returns that permit's rule.
   * @throws RpcError that names the policy and the amount spent
   */
  async charge(id: string, permits: readonly Permit[], value: bigint): Promise<string> {
    const refusals = [];
    for (const { rule, budgets } of permits) {
      const full = await this.#firstExceeded(budgets, value);
      if (full === undefined) {
        this.#charges.set(id, { budgets, value });
        for (const budget of budgets) this.#add(budget, value);
        return rule;
      }
      refusals.push(refusalOf(full.budget, full.spent, value));
    }
    throw policyRefused(refusals);
  }

  async #firstExceeded(
    budgets: readonly Budget[],
    value: bigint,
  ): Promise<{ budget: Budget; spent: bigint } | undefined> {
    for (const budget of budgets) {
      const spent = await this.#read(budget);
      if (spent + value > budget.limit) return { budget, spent };
    }
    return undefined;
  }

  async #read({ policy, day, user }: Budget): Promise<bigint> {
    const key = keyOf({ policy, day, user });
    const known = this.#spent.get(key);
    if (known !== undefined) return known;
    const [row] = await this.#queries.query<{ spent: string }>(
      'SELECT spent::text FROM policy_spending WHERE address = $1 AND policy = $2 AND day = $3 AND user_key = $4',
      [this.#address, policy, day, user],
    );
    const spent = BigInt(row?.spent ?? 0);
    this.#spent.set(key, spent);
    return spent;
  }

  #add(budget: Budget, value: bigint): void {
    const key = keyOf(budget);
    this.#spent.set(key, (this.#spent.get(key) ?? 0n) + value);
  }

  /** Persists the charges of the transactions whose IDs are in `signed`, and discards the rest. */
  async save(signed: ReadonlySet<string>): Promise<void> {
    const sums = new Map<string, bigint>();
    for (const [id, { budgets, value }] of this.#charges) {
      if (!signed.has(id)) continue;
      for (const budget of budgets) sums.set(keyOf(budget), (sums.get(keyOf(budget)) ?? 0n) + value);
    }
    if (sums.size === 0) return;
    const keys = [...sums.keys()].map((key) => JSON.parse(key) as [string, string, string]);
    await this.#queries.query(
      `INSERT INTO policy_spending AS s (address, policy, day, user_key, spent)
       SELECT $1, policy, day, user_key, value::numeric
       FROM unnest($2::text[], $3::text[], $4::text[], $5::text[]) AS new (policy, day, user_key, value)
       ON CONFLICT (address, policy, day, user_key) DO UPDATE SET spent = s.spent + excluded.spent`,
      [
        this.#address,
        keys.map(([policy]) => policy),
        keys.map(([, day]) => day),
        keys.map(([, , user]) => user),
        [...sums.values()].map(String),
      ],
    );
    await this.#prune(keys[0]![1]);
  }

  /** Deletes old totals, at most once an hour. `today` is yyyy-mm-dd. */
  async #prune(today: string): Promise<void> {
    if (performance.now() - prunedAt < PRUNE_INTERVAL_MS) return;
    prunedAt = performance.now();
    const before = new Date(Date.parse(today) - KEPT_DAYS * 86_400_000).toISOString().slice(0, 10);
    await this.#queries.query('DELETE FROM policy_spending WHERE address = $1 AND day < $2', [this.#address, before]);
  }
}

const keyOf = ({ policy, day, user }: Pick<Budget, 'policy' | 'day' | 'user'>) => JSON.stringify([policy, day, user]);

function refusalOf({ policy, rule, day, limit }: Budget, spent: bigint, value: bigint) {
  return {
    policy,
    rule,
    message: `policy ${policy}, ${rule}: ${value} wei plus the ${spent} already spent on ${day} exceeds the limit of ${limit}`,
    action: `Wait until the next day, send a smaller amount, or ask an administrator of this signer to change policy ${policy}.`,
  };
}
