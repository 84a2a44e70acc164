/** Decides which part of a status each writer may change. See docs/adr/0072. */

import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';

export interface Status {
  readonly conditions?: readonly Condition[] | undefined;
}

/** Top-level fields and condition types that another writer than the resource's own controller maintains. */
export interface StatusPart {
  readonly fields: readonly string[];
  readonly conditions: readonly string[];
}

export interface Ownership {
  field(name: string): boolean;
  condition(type: string): boolean;
}

export function ownershipOf({ fields, conditions }: StatusPart): Ownership {
  return { field: (name) => fields.includes(name), condition: (type) => conditions.includes(type) };
}

export function allExcept(parts: readonly StatusPart[]): Ownership {
  return {
    field: (name) => !parts.some(({ fields }) => fields.includes(name)),
    condition: (type) => !parts.some(({ conditions }) => conditions.includes(type)),
  };
}

/** Returns `latest` with the owned fields and conditions of `next`. Those that `next` lacks are removed. */
export function withOwned(latest: Status, next: Status, owns: Ownership): Status {
  const fields = [
    ...Object.entries(latest).filter(([name]) => !owns.field(name)),
    ...Object.entries(next).filter(([name]) => owns.field(name)),
  ].filter(([name]) => name !== 'conditions');
  const conditions = [
    ...(latest.conditions ?? []).filter(({ type }) => !owns.condition(type)),
    ...(next.conditions ?? []).filter(({ type }) => owns.condition(type)),
  ];
  return { ...Object.fromEntries(fields), ...(conditions.length > 0 && { conditions }) };
}

/** Condition types that a stored status can have, but that no controller sets or clears. */
const RETIRED_CONDITIONS: ReadonlySet<string> = new Set(['ResourceDefaultsApplied']);

/**
 * Removes retired conditions, and the conditions of other generations that `next` lacks, whoever wrote them. Flux
 * expects all conditions of a ready resource to be current.
 */
export function withoutOutdated(status: Status, next: Status, generation: number | undefined): Status {
  const stays = ({ type, observedGeneration }: Condition): boolean =>
    !RETIRED_CONDITIONS.has(type) &&
    (observedGeneration === generation || (next.conditions ?? []).some((one) => one.type === type));
  return status.conditions ? { ...status, conditions: status.conditions.filter(stays) } : status;
}

/** Compares as JSON. The API server treats conditions as a map by type and keeps its own order. */
export function sameStatus(one: Status, other: Status): boolean {
  const normalized = (status: Status): string =>
    sortedJson({ ...status, conditions: (status.conditions ?? []).toSorted((a, b) => (a.type < b.type ? -1 : 1)) });
  return normalized(one) === normalized(other);
}
