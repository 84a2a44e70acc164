/**
 * Daily spending totals. They are read, checked and written in the database transaction that holds the account's lock,
 * so that several gateways cannot exceed a limit together.
 */

import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { policyRefused } from '../../base/errors.ts';
import { assetOf, chargeOf, spentOf } from './carry-over.ts';
import type { Permit, Refusal } from './check.ts';
import { type Budget, describeAmount } from './limits.ts';
import { addSpending, type Charge, type Counted, readSpending } from './spending-rows.ts';

/** One account's daily totals within one database transaction. To charge them, hold the account's lock. */
export class DaySpending {
  readonly #queries: Queries;
  readonly #address: string;
  /** The stored totals, by asset and user. */
  readonly #stored = new Map<string, Charge[]>();
  readonly #charges = new Map<string, Charge[]>();

  constructor(queries: Queries, address: string) {
    this.#queries = queries;
    this.#address = address;
  }

  /**
   * Returns the first permit whose budgets cover the request.
   * @throws RpcError that names the policy and the amount spent
   */
  async choose(permits: readonly Permit[]): Promise<Permit> {
    const refusals: Refusal[] = [];
    for (const permit of permits) {
      const spent = await this.read(permit.budgets);
      const full = permit.budgets.findIndex(({ amount, limit }, at) => spent[at]! + amount > limit);
      if (full === -1) return permit;
      refusals.push(refusalOf(permit.budgets[full]!, spent[full]!));
    }
    throw policyRefused(refusals);
  }

  /**
   * Counts transaction `id` against the budgets of the permit that `choose` returned. An asset's totals of the user and
   * of all users are both kept, because an edit may replace one kind of limit with the other.
   */
  charge(id: string, { budgets }: Permit): void {
    const perAsset = new Map(budgets.map((budget) => [assetOf(budget), budget])).values();
    const charges = [...perAsset].flatMap((budget) => ['', budget.scope.user].map((user) => chargeOf(budget, user)));
    this.#charges.set(id, charges);
  }

  chargesOf(id: string): readonly Charge[] {
    return this.#charges.get(id) ?? [];
  }

  /** Returns the amount spent of each budget. */
  async read(budgets: readonly Budget[]): Promise<bigint[]> {
    const counted = budgets.map((budget) => ({ asset: assetOf(budget), user: budget.user }));
    const unread = [...new Map(counted.map((each) => [keyOf(each), each]))].filter(([key]) => !this.#stored.has(key));
    if (unread.length > 0) {
      const found = Map.groupBy(
        await readSpending(
          this.#queries,
          this.#address,
          unread.map(([, each]) => each),
        ),
        keyOf,
      );
      for (const [key] of unread) this.#stored.set(key, found.get(key) ?? []);
    }
    const added = [...this.#charges.values()].flat();
    return budgets.map((budget, at) => spentOf(budget, [...this.#stored.get(keyOf(counted[at]!))!, ...added]));
  }

  /** Persists the charges of the transactions whose IDs are in `signed`, and discards the rest. */
  async save(signed: ReadonlySet<string>): Promise<void> {
    const charges = [...signed].flatMap((id) => this.chargesOf(id));
    if (charges.length === 0) return;
    await addSpending(this.#queries, this.#address, charges);
  }
}

const keyOf = ({ asset, user }: Counted): string => `${asset} ${user}`;

function refusalOf(budget: Budget, spent: bigint): Refusal {
  const { policy, rule, day, limit, unit } = budget;
  return {
    policy,
    rule,
    message: `policy ${policy}, ${rule}: ${describeAmount(budget)} plus the ${formatAmount(spent, unit)} already spent on ${day} exceeds the limit of ${formatAmount(limit, unit)}`,
    action: `Wait until the next day, send a smaller amount, or ask an administrator of this signer to change policy ${policy}.`,
  };
}
