/** Detects that a payee's address has changed since a payment, from the stored policy versions (ADR 0045). */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { appearancesOf } from '@quorum-operator/common/policies/payees.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { type FormerPayment, isPaidSince, lastPayment, type NamedAddress, unreadVersions } from './history-rows.ts';

/** A gateway that loads an edit later can still pay the former address, or store a version that this gateway skipped. */
const REFRESH_MS = 60_000;
const MAX_ACCEPTED = 10_000;

/** A name with a lowercase address. Bit n of `versions` is set if the nth version that was read declares both. */
type Declaration = Payee & { versions: bigint };

export class PayeeHistory {
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #hashes: string[] = [];
  /** By address and name. */
  readonly #declarations = new Map<string, Declaration>();
  readonly #byAppearance = new Map<string, Declaration[]>();
  /** By policy version and current address. Emptied with each refresh. */
  readonly #lastPayments = new Map<string, FormerPayment | undefined>();
  /** The changes that no longer warn a reviewer. */
  readonly #accepted = new BoundedMap<string, true>(MAX_ACCEPTED);
  #refresh: { hash: string; expiresAt: number; done: Promise<void> } | undefined;

  constructor(queries: Queries, organization: string) {
    this.#queries = queries;
    this.#organization = organization;
  }

  /**
   * Returns the other address at which the payee of `recipient` was last paid, unless the payer's own payment or an
   * approved one has gone to `recipient` since. A payee that never had another address costs no query of payments.
   * @throws StoreUnavailableError
   */
  async formerAddress(snapshot: PolicySnapshot, recipient: string, payer?: AuditActor): Promise<string | undefined> {
    const name = snapshot.payees.names.get(recipient);
    if (name === undefined) return undefined;
    await this.#refreshed(snapshot);
    const addresses = (isCurrent: boolean): NamedAddress[] =>
      this.#addressesOf(name, (address) => (address === recipient) === isCurrent);
    const payee = snapshot.hash + recipient;
    const last = this.#lastPayments.has(payee)
      ? this.#lastPayments.get(payee)
      : await lastPayment(this.#queries, addresses(false));
    this.#lastPayments.set(payee, last);
    if (last === undefined) return undefined;
    const change = JSON.stringify([name, recipient, last.at, payer?.issuer, payer?.subject]);
    if (this.#accepted.has(change)) return undefined;
    const current = {
      address: recipient,
      versions: [snapshot.hash, ...addresses(true).flatMap(({ versions }) => versions)],
    };
    if (!(await isPaidSince(this.#queries, current, last.at, payer))) return last.address;
    this.#accepted.set(change, true);
    return undefined;
  }

  /** Returns the other addresses that the payee at `address` has had. Throws StoreUnavailableError. */
  async otherAddresses(snapshot: PolicySnapshot, address: string): Promise<string[]> {
    const name = snapshot.payees.names.get(address);
    if (name === undefined) return [];
    await this.#refreshed(snapshot);
    return this.#addressesOf(name, (other) => other !== address).map((other) => other.address);
  }

  /** Returns every name and address that a stored version declares. */
  async declarations(queries: Queries): Promise<Payee[]> {
    await this.#readVersions(queries);
    return [...this.#declarations.values()];
  }

  #addressesOf(name: string, isWanted: (address: string) => boolean): NamedAddress[] {
    const alike = new Set(appearancesOf(name).flatMap((key) => this.#byAppearance.get(key) ?? []));
    return [...alike]
      .filter(({ address }) => isWanted(address))
      .map(({ address, versions }) => ({
        address,
        versions: this.#hashes.filter((_, n) => (versions >> BigInt(n)) & 1n),
      }));
  }

  #refreshed({ hash }: PolicySnapshot): Promise<void> {
    const previous = this.#refresh;
    if (previous?.hash === hash && performance.now() < previous.expiresAt) return previous.done;
    const done = Promise.allSettled([previous?.done]).then(() => this.#readVersions());
    const refresh = { hash, expiresAt: performance.now() + REFRESH_MS, done };
    this.#refresh = refresh;
    done.catch(() => (refresh.expiresAt = 0));
    return done;
  }

  /** Reads each version once. With only the newest ones, an editor could hide a change behind further edits. */
  async #readVersions(queries: Queries = this.#queries): Promise<void> {
    for await (const { hash, payees } of unreadVersions(queries, this.#organization, this.#hashes)) {
      const bit = 1n << BigInt(this.#hashes.push(hash) - 1);
      for (const { name, address } of payees) this.#declaration(name, address.toLowerCase()).versions |= bit;
    }
    this.#lastPayments.clear();
  }

  #declaration(name: string, address: string): Declaration {
    const known = this.#declarations.get(address + name);
    if (known !== undefined) return known;
    const added = { name, address, versions: 0n };
    this.#declarations.set(address + name, added);
    for (const key of appearancesOf(name)) this.#byAppearance.set(key, [...(this.#byAppearance.get(key) ?? []), added]);
    return added;
  }
}
