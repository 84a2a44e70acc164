/**
 * An external database outlives its resource too, but cannot be annotated, so a ConfigMap carries its record. Every
 * TesseraNode has this ConfigMap, because it also holds the identity of its database.
 */

import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import { manifest } from '../workload/children/manifest.ts';
import type { ObjectHead } from './risks.ts';

export function databaseRecordName({ kind, metadata }: ObjectHead): string {
  return `${metadata.name}-${kind.toLowerCase()}-used-keys`;
}

export function databaseRecord(resource: Namespaced<ObjectHead>, labels: Record<string, string>): ConfigMap {
  const [name, namespace] = [databaseRecordName(resource), resource.metadata.namespace];
  return manifest({ kind: 'ConfigMap', name, namespace, labels, annotations: NO_PRUNE_MARKS }, {});
}
