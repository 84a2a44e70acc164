/** The names and addresses that payees have had, by the number of the stored policy version (ADR 0080). */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { appearancesOf, payeeKey } from '@quorum-operator/common/policies/payees.ts';
import { endsOf } from './similar-addresses.ts';

/** When something was requested or signed. The time is RFC 3339, and decides alone if the version is not stored. */
export interface Moment {
  readonly policyVersion?: string | undefined;
  readonly at?: string | undefined;
}

export interface StoredVersion {
  readonly number: number;
  readonly hash: string;
  /** Unix time in milliseconds. */
  readonly time: number;
}

export type VersionEdits = Record<'added' | 'removed', readonly Payee[]>;

/** A name with a lowercase address, from version `from` up to, but without, version `to`. */
export interface Tenure extends Payee {
  readonly from: number;
  to: number;
  /** The same payee before: under a name that looks the same, or at this address under the name that this one replaced. */
  readonly previous: Tenure[];
  next?: Tenure;
}

/** The payments to `address` from version `from` up to, but without, version `to`. */
export interface Window {
  readonly address: string;
  readonly from: number;
  readonly to?: number | undefined;
}

const keyOf = ({ name, address }: Payee): string => address.toLowerCase() + name;

function append<Item>(index: Map<string, Item[]>, key: string, item: Item): void {
  if (index.get(key)?.push(item) === undefined) index.set(key, [item]);
}

export class PayeeTimeline {
  /** Version n is at index n - 1. */
  readonly #versions: StoredVersion[] = [];
  readonly #byHash = new Map<string, StoredVersion[]>();
  /** Oldest first. */
  readonly #byAddress = new Map<string, Tenure[]>();
  readonly #latestByAppearance = new Map<string, Tenure>();
  /** The first tenure of each address. */
  readonly #byEnds = new Map<string, Tenure[]>();

  get newest(): StoredVersion | undefined {
    return this.#versions.at(-1);
  }

  get isEmpty(): boolean {
    return this.#byAddress.size === 0;
  }

  /** Adds the next version. An entry that only moved within the list is in both edits. */
  add(version: StoredVersion, edits: VersionEdits): void {
    const { number } = version;
    this.#versions.push(version);
    append(this.#byHash, version.hash, version);
    const [addedKeys, removedKeys] = [new Set(edits.added.map(keyOf)), new Set(edits.removed.map(keyOf))];
    for (const payee of edits.removed)
      if (!addedKeys.has(keyOf(payee))) this.#byAddress.get(payee.address.toLowerCase())!.at(-1)!.to = number;
    const begun = edits.added
      .filter((payee) => !removedKeys.has(keyOf(payee)))
      .map((payee) => this.#begin(payee, number));
    for (const tenure of begun) {
      const before = this.#byAddress.get(tenure.address)!.at(-2);
      const hasMoved = tenure.previous.some(({ to }) => to === number);
      if (before?.to !== number || before.next !== undefined || hasMoved) continue;
      tenure.previous.push(before);
      before.next = tenure;
    }
  }

  #begin({ name, address }: Payee, from: number): Tenure {
    const keys = appearancesOf(name);
    const previous = [...new Set(keys.flatMap((key) => this.#latestByAppearance.get(key) ?? []))];
    const tenure: Tenure = { name, address: address.toLowerCase(), from, to: Infinity, previous };
    for (const each of previous) if (each.to <= from) each.next ??= tenure;
    for (const key of keys) this.#latestByAppearance.set(key, tenure);
    if (!this.#byAddress.has(tenure.address)) append(this.#byEnds, endsOf(tenure.address), tenure);
    append(this.#byAddress, tenure.address, tenure);
    return tenure;
  }

  has(hash: string): boolean {
    return this.#byHash.has(hash);
  }

  /** Returns 0 for a time before the first version. `versionOf` in history-rows.ts is the same rule in SQL. */
  numberAt({ policyVersion = '', at }: Moment): number {
    const time = at === undefined ? Infinity : Date.parse(at);
    const same = this.#byHash.get(policyVersion);
    return ((same ?? this.#versions).findLast((each) => each.time <= time) ?? same?.[0])?.number ?? 0;
  }

  /** Returns RFC 3339. */
  timeOf(number: number): string {
    return new Date(this.#versions[number - 1]!.time).toISOString();
  }

  hashesOf({ from, to }: Tenure): string[] {
    return this.#versions.slice(from - 1, to - 1).map(({ hash }) => hash);
  }

  /** Returns the tenure that has the address in a version, or had it last. */
  lastAt(address: string, number: number): Tenure | undefined {
    return this.#byAddress.get(address)?.findLast(({ from }) => from <= number);
  }

  /** Like `lastAt`, for a payment. One to an address that had no name yet belongs to its first payee. */
  paidAt(address: string, moment: Moment): Tenure | undefined {
    const tenures = this.#byAddress.get(address);
    return tenures && (this.lastAt(address, this.numberAt(moment)) ?? tenures[0]);
  }

  /** Returns the tenures of the addresses that resemble this one, and were a payee's no later than it. */
  resembledBy(address: string): Tenure[] {
    const since = this.#byAddress.get(address)?.[0]?.from ?? Infinity;
    return (this.#byEnds.get(endsOf(address)) ?? []).filter(
      (other) => other.address !== address && other.from <= since,
    );
  }

  /** Returns the tenures of the payee that has or last had this name. */
  named(name: string): Set<Tenure> {
    const found = this.#latestByAppearance.get(appearancesOf(name).at(-1)!);
    return pastOf(...(found ? [latestOf(found)] : []));
  }

  /** Returns the tenures of the payees that have had a name with this text, in any letter case. */
  search(text: string): Set<Tenure> {
    const part = payeeKey(text);
    const found = [...this.#byAddress.values()].flat().filter(({ name }) => payeeKey(name).includes(part));
    return pastOf(...new Set(found.map((tenure) => latestOf(tenure))));
  }

  /** Returns the payments for which `paidAt` gives one of the tenures. */
  windowsOf(tenures: ReadonlySet<Tenure>): Window[] {
    return [...new Set([...tenures].map(({ address }) => address))].flatMap((address): Window[] => {
      const all = this.#byAddress.get(address)!;
      if (all.every((tenure) => tenures.has(tenure))) return [{ address, from: 0 }];
      return all.flatMap((each, at) =>
        tenures.has(each) ? { address, from: at && each.from, to: all[at + 1]?.from } : [],
      );
    });
  }
}

/** Returns the tenures, and all earlier ones of their payees. */
export function pastOf(...tenures: readonly Tenure[]): Set<Tenure> {
  const found = new Set(tenures);
  for (const { previous } of found) for (const each of previous) found.add(each);
  return found;
}

/** Returns the payee's latest tenure up to a version. */
export function latestOf(tenure: Tenure, number = Infinity): Tenure {
  let latest = tenure;
  while (latest.next !== undefined && latest.next.from <= number) latest = latest.next;
  return latest;
}
