/** Makes one list of `spec.payees` and the organization's own payees. See docs/adr/0080-an-organization-keeps-its-own-payees.md. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { compilePolicies, type PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { appearancesOf, type PayeeBook, payeeBook, payeeKey } from '@quorum-operator/common/policies/payees.ts';

export interface PayeeConflict {
  readonly organization: Payee;
  readonly spec: Payee;
}

export interface MergedPayees {
  /** Without the entries that conflict. */
  readonly payees: readonly Payee[];
  readonly conflicts: readonly PayeeConflict[];
  /** The entries that both lists have. */
  readonly shared: readonly Payee[];
}

export interface OwnPayees {
  /** The payees of the resource alone. */
  readonly spec: PayeeBook;
  readonly conflicts: readonly PayeeConflict[];
  /** Both sides of the conflicts. */
  readonly conflicting: PayeeBook;
}

/** Each proposal is compared with all names, also the former ones. */
const appearances = new BoundedMap<string, readonly string[]>(10_000);

export function knownAppearances(name: string): readonly string[] {
  if (!appearances.has(name)) appearances.set(name, appearancesOf(name));
  return appearances.get(name)!;
}

const keysOf = ({ name, address }: Payee): string[] => [...knownAppearances(name), `@${address.toLowerCase()}`];

export const isSameAddress = (one: string | undefined, other: string | undefined): boolean =>
  one?.toLowerCase() === other?.toLowerCase();

export const payeeIdentity = ({ name, address }: Payee): string => address.toLowerCase() + payeeKey(name);

/**
 * Returns a function that finds the other payees in `list` that have a payee's address, or a name that looks like its name.
 * It finds them one by one, because every row of a sheet can be a rival of every other.
 */
export function rivalsIn(list: readonly Payee[]): (payee: Payee) => Generator<Payee, void> {
  const index = new Map<string, Payee[]>();
  for (const payee of list) for (const key of keysOf(payee)) index.get(key)?.push(payee) ?? index.set(key, [payee]);
  return function* (payee) {
    const seen = new Set<Payee>([payee]);
    for (const key of keysOf(payee))
      for (const other of index.get(key) ?? []) {
        if (!seen.has(other) && payeeIdentity(other) !== payeeIdentity(payee)) yield other;
        seen.add(other);
      }
  };
}

/** Neither side of a conflict is used, so that neither can take over the other's name or address. */
export function mergePayees(spec: readonly Payee[], own: readonly Payee[]): MergedPayees {
  if (spec.length === 0) return { payees: own, conflicts: [], shared: [] };
  const rivalsOf = rivalsIn(spec);
  const conflicts = own.flatMap((organization) =>
    [...rivalsOf(organization)].map((rival) => ({ organization, spec: rival })),
  );
  const conflicting = new Set(conflicts.flatMap((conflict) => [conflict.organization, conflict.spec]));
  const declared = new Set(spec.map(payeeIdentity));
  const all = [...spec, ...own.filter((payee) => !declared.has(payeeIdentity(payee)))];
  const shared = own.filter((payee) => declared.has(payeeIdentity(payee)));
  return { payees: all.filter((payee) => !conflicting.has(payee)), conflicts, shared };
}

/** Returns the policy version that has the organization's payees too. Call it only with `spec.selfServicePayees`. */
export function snapshotWith(
  { document, settings, payees: spec }: PolicySnapshot,
  own: readonly Payee[],
): PolicySnapshot & { ownPayees: OwnPayees } {
  const { payees, conflicts } = mergePayees(settings.payees ?? [], own);
  const conflicting = payeeBook(conflicts.flatMap((conflict) => [conflict.organization, conflict.spec]));
  return {
    ...compilePolicies(JSON.parse(document).policies, { ...settings, payees: payees.length > 0 ? payees : undefined }),
    ownPayees: { spec, conflicts, conflicting },
  };
}
