import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { Pod, PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';

/**
 * The payloads that a pod can read, as recorded in its annotations.
 *
 * Tessera returns 404 for a payload that is not in its database, which corrupts geth's private state. It returns 500 if
 * it lacks the key, which makes geth exit. So two pods may serve together only if each can read what is sent through
 * the other.
 */
export interface PayloadAccess {
  /** Hash of the shared database's address. Absent with an embedded database. */
  readonly database?: string | undefined;
  /** Public keys, the default sender first. A pod that lacks one of them is not Ready. */
  readonly keys: readonly string[];
}

const DATABASE_ANNOTATION = `${GROUP}/payload-database`;
const KEYS_ANNOTATION = `${GROUP}/payload-keys`;

export function payloadAnnotations({ database, keys }: PayloadAccess): Record<string, string> {
  return { ...(database ? { [DATABASE_ANNOTATION]: database } : {}), [KEYS_ANNOTATION]: keys.join(',') };
}

/** Returns undefined if the pod or template lacks the annotations. */
export function payloadAccess(of: Pick<PodTemplateSpec, 'metadata'> | undefined): PayloadAccess | undefined {
  const { [DATABASE_ANNOTATION]: database, [KEYS_ANNOTATION]: keys } = of?.metadata?.annotations ?? {};
  return keys === undefined ? undefined : { database, keys: keys.split(',') };
}

/** Whether a pod may serve alongside pods of the template. Undefined if that is unknown or the database is embedded. */
export function mayServeBeside(pod: Pod, template: PodTemplateSpec | undefined): boolean | undefined {
  const [running, desired] = [payloadAccess(pod), payloadAccess(template)];
  if (!running?.database || !desired?.database) return undefined;
  const reads = (one: PayloadAccess, other: PayloadAccess) => one.keys.includes(other.keys[0]!);
  return running.database === desired.database && reads(running, desired) && reads(desired, running);
}
