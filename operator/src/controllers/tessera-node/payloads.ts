import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

/**
 * Which payloads a pod can read, as its annotations say. Tessera answers 404 for a payload that is not in its database, and geth's
 * private state is wrong from there on. It answers 500 if it lacks the key, and geth exits.
 * So no two pods serve one node at a time unless each reads what is sent by way of the other.
 */
export interface PayloadAccess {
  /** Hash of the database that pods share; absent where it is the pod's own. */
  readonly database?: string | undefined;
  /** Public keys, the default sender first. A pod that lacks one of them is not Ready. */
  readonly keys: readonly string[];
}

const DATABASE_ANNOTATION = `${GROUP}/payload-database`;
const KEYS_ANNOTATION = `${GROUP}/payload-keys`;

/** For the pod template. */
export function payloadAnnotations({ database, keys }: PayloadAccess): Record<string, string> {
  return { ...(database ? { [DATABASE_ANNOTATION]: database } : {}), [KEYS_ANNOTATION]: keys.join(',') };
}

/** What a pod, or a template, can read; undefined for one that was made before it was written down. */
export function payloadAccess(of: Pick<KubeObject, 'metadata'> | undefined): PayloadAccess | undefined {
  const { [DATABASE_ANNOTATION]: database, [KEYS_ANNOTATION]: keys } = of?.metadata?.annotations ?? {};
  return keys === undefined ? undefined : { database, keys: keys.split(',') };
}

/** Whether a pod may serve beside those of a template; undefined where that is not known, or its database is its own. */
export function mayServeBeside(pod: KubeObject, template: KubeObject | undefined): boolean | undefined {
  const [runs, wanted] = [payloadAccess(pod), payloadAccess(template)];
  if (!runs?.database || !wanted?.database) return undefined;
  const reads = (one: PayloadAccess, other: PayloadAccess) => one.keys.includes(other.keys[0]!);
  return runs.database === wanted.database && reads(runs, wanted) && reads(wanted, runs);
}
