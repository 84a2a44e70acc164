/**
 * Daily spending totals. They are read, checked and written in the database transaction that holds the account's lock,
 * so that several gateways cannot exceed a limit together.
 */

import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { policyRefused } from '../../base/errors.ts';
import type { Permit, Refusal } from './check.ts';
import { type Budget, describeAmount } from './limits.ts';
import { addSpending, type Charge, readSpending, totalKey } from './spending-rows.ts';

/** One account's daily totals within one database transaction. To charge them, hold the account's lock. */
export class DaySpending {
  readonly #queries: Queries;
  readonly #address: string;
  readonly #spent = new Map<string, bigint>();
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

  /** Counts transaction `id` against the budgets of the permit that `choose` returned. */
  charge(id: string, { budgets }: Permit): void {
    const charges = budgets.map(chargeOf);
    this.#charges.set(id, charges);
    for (const charge of charges) this.#spent.set(totalKey(charge), this.#spent.get(totalKey(charge))! + charge.amount);
  }

  chargesOf(id: string): readonly Charge[] {
    return this.#charges.get(id) ?? [];
  }

  /** Returns the amount spent of each budget. */
  async read(budgets: readonly Budget[]): Promise<bigint[]> {
    const totals = budgets.map(chargeOf);
    const unread = totals.filter((total) => !this.#spent.has(totalKey(total)));
    const found = unread.length === 0 ? [] : await readSpending(this.#queries, this.#address, unread);
    for (const [at, spent] of found.entries()) this.#spent.set(totalKey(unread[at]!), spent);
    return totals.map((total) => this.#spent.get(totalKey(total))!);
  }

  /** Persists the charges of the transactions whose IDs are in `signed`, and discards the rest. */
  async save(signed: ReadonlySet<string>): Promise<void> {
    const charges = [...signed].flatMap((id) => this.chargesOf(id));
    if (charges.length === 0) return;
    await addSpending(this.#queries, this.#address, charges);
  }
}

function chargeOf({ policy, token, operation, day, user, amount }: Budget): Charge {
  return { policy: [policy, token, operation].filter(Boolean).join('/'), day, user, amount };
}

function refusalOf(budget: Budget, spent: bigint): Refusal {
  const { policy, rule, day, limit, unit } = budget;
  return {
    policy,
    rule,
    message: `policy ${policy}, ${rule}: ${describeAmount(budget)} plus the ${formatAmount(spent, unit)} already spent on ${day} exceeds the limit of ${formatAmount(limit, unit)}`,
    action: `Wait until the next day, send a smaller amount, or ask an administrator of this signer to change policy ${policy}.`,
  };
}
