/**
 * A resource's status records its keys, and is deleted with it. The claims and Secrets that remain, its remnants,
 * therefore carry the same record, and a recreated resource is compared with it.
 */

import { parseJson } from '@quorum-operator/common/base/json.ts';
import { GROUP, labels } from '@quorum-operator/common/base/names.ts';
import { z } from 'zod';
import { type Finding, stalled, waiting } from '../../runtime/finding.ts';
import type { Component } from '../workload/children/labels.ts';
import type { ObjectHead } from './risks.ts';

export const remnantReasons = { RemnantsTerminating: 'RemnantsTerminating', VolumeDiffers: 'VolumeDiffers' } as const;

/** JSON object of `UsedKeys` by `<kind>/<name>` of the resource. `{}` states that no resource used the object. */
export const USED_KEYS_ANNOTATION = `${GROUP}/used-keys`;

/** Address or public key by key name. Never a value that is derived from a password or PIN. */
export type UsedKeys = Readonly<Record<string, string>>;

const recordsSchema = z.record(z.string(), z.record(z.string(), z.string()));

/** Undefined if the annotation is missing or damaged. */
function recordsOn({ metadata }: ObjectHead): Record<string, UsedKeys> | undefined {
  return recordsSchema.safeParse(parseJson(metadata.annotations?.[USED_KEYS_ANNOTATION] ?? '')).data;
}

const idOf = ({ kind, metadata }: ObjectHead): string => `${kind}/${metadata.name}`;

/** Returns the keys with which `resource` used an object. Undefined if the object has no record of any resource. */
export function usedKeys(resource: ObjectHead, object: ObjectHead): UsedKeys | undefined {
  const records = recordsOn(object);
  return records && (records[idOf(resource)] ?? {});
}

export function wasUsedBy(resource: ObjectHead, object: ObjectHead): boolean {
  return Object.keys(usedKeys(resource, object) ?? {}).length > 0;
}

/** Returns the annotation's value with `keys` as the record of `resource`. */
export function withUsedKeys(resource: ObjectHead, object: ObjectHead, keys: UsedKeys): string {
  return JSON.stringify({ ...recordsOn(object), [idOf(resource)]: keys });
}

/** Whether the operator or its StatefulSet created an object for a resource of this name, and a user did not. */
export function wasCreatedFor(resource: ObjectHead, component: Component, { metadata }: ObjectHead): boolean {
  return (
    metadata.labels?.[labels.instance] === resource.metadata.name && metadata.labels[labels.component] === component
  );
}

/** Whether an object is being deleted, or will be because an earlier resource of the same name owns it. */
export function isLeaving(resource: ObjectHead, { metadata }: ObjectHead): boolean {
  const { name, uid } = resource.metadata;
  return (
    metadata.deletionTimestamp !== undefined ||
    (metadata.ownerReferences ?? []).some((one) => one.kind === resource.kind && one.name === name && one.uid !== uid)
  );
}

export interface Comparison {
  readonly resource: ObjectHead;
  readonly remnants: readonly ObjectHead[];
  /** Whether a recorded key is available, or is no longer needed. */
  readonly hasKey: (identity: string, name: string) => boolean;
  /** Names of the key Secrets that do not exist. */
  readonly missingSecrets: readonly string[];
  /** Whether a remnant without a record of its keys can exist only if the keys existed. */
  readonly provesKeys: (remnant: ObjectHead) => boolean;
}

/**
 * Compares a resource whose status records no key with its remnants. While there is a finding, the caller must not
 * generate a key, write a key to the status, or call `recordUsedKeys`.
 */
export function remnantFinding<Scope extends string>(
  blocks: Scope,
  comparison: Comparison,
): Finding<'KeyLost' | 'RemnantsTerminating', Scope> | undefined {
  const { resource, remnants, hasKey, missingSecrets, provesKeys } = comparison;
  const lostKeys = (remnant: ObjectHead): string[] =>
    Object.entries(usedKeys(resource, remnant) ?? {})
      .filter(([name, identity]) => !hasKey(identity, name))
      .map(([name, identity]) => `${name} (${identity})`);
  const witnesses = remnants.some((remnant) => wasUsedBy(resource, remnant))
    ? remnants.filter((remnant) => lostKeys(remnant).length > 0)
    : remnants.filter((remnant) => missingSecrets.length > 0 && !usedKeys(resource, remnant) && provesKeys(remnant));
  const earlier = `an earlier ${resource.kind} ${resource.metadata.name}`;
  // A key or a database record that the garbage collector is about to delete must not become the new resource's.
  const leaving = remnants.filter(
    (one) => isLeaving(resource, one) && (one.kind === 'Secret' || one.kind === 'ConfigMap' || witnesses.includes(one)),
  );
  if (leaving.length > 0) {
    const message = `Waiting for Kubernetes to delete ${listed(leaving)}, which ${earlier} used.`;
    return waiting(blocks, remnantReasons.RemnantsTerminating, message);
  }
  if (witnesses.length === 0) return undefined;
  const keys = [...new Set(witnesses.flatMap(lostKeys))];
  const problem =
    missingSecrets.length > 0 ? `Secret ${missingSecrets.join(', ')} is missing` : 'A key is missing or different';
  return stalled(
    blocks,
    'KeyLost',
    `${problem}, but ${earlier} used ${listed(witnesses)}${keys.length > 0 ? ` with key ${keys.join(', ')}` : ''}. The operator never replaces a key. Restore the key from your backup, or see "Start afresh" in docs/runbooks/KeyLost.md.`,
  );
}

function listed(objects: readonly ObjectHead[]): string {
  return objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).join(', ');
}
