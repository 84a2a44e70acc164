import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { type FieldPath, isMapping, type Problem } from '../problem.ts';
import type { Applied } from './applied.ts';

/** Kinds of other projects that a spec can name, by the field's name. */
const KINDS: readonly (readonly [field: RegExp, kind: string])[] = [
  [/(secret|store)Ref$|^imagePullSecrets$/i, 'Secret'],
  [/configMap(Ref|Name)$/i, 'ConfigMap'],
  [/^claimName$/, 'PersistentVolumeClaim'],
  [/^storageClassName$/, 'StorageClass'],
  [/^volumeSnapshotClassName$/, 'VolumeSnapshotClass'],
  [/^priorityClassName$/, 'PriorityClass'],
  [/^issuerRef$/, 'cert-manager issuer'],
  [/^clusterRef$/, 'CloudNativePG Cluster'],
];

/** Lists the objects that a spec names and that no check reads. */
export function uncheckedReferences(
  applied: Applied,
  namespace: string | undefined,
  value: unknown,
  field: FieldPath = ['spec'],
): Problem[] {
  if (Array.isArray(value))
    return value.flatMap((item, at) => uncheckedReferences(applied, namespace, item, [...field, at]));
  const nested = Object.entries(isMapping(value) ? value : {}).flatMap(([key, child]) =>
    uncheckedReferences(applied, namespace, child, [...field, key]),
  );
  const key = String(field.findLast((step) => typeof step === 'string'));
  const kind = KINDS.find(([pattern]) => pattern.test(key))?.[1];
  const reference = (isMapping(value) ? value : { name: value }) as { name: string; generate?: boolean };
  if (kind === undefined || !reference.name || reference.generate) return nested;
  const isRead = key === 'jwksConfigMapRef' || field.includes('genesis');
  if (isRead && applied.informers.of(CONFIGMAPS).get({ namespace, ...reference })) return nested;
  const message = `${kind} ${reference.name} is not checked.`;
  const remedy = 'Make sure that the cluster has it.';
  return [{ severity: 'NotChecked', field, reason: 'ReferenceNotChecked', message, remedy }, ...nested];
}
