import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { ServiceAccount } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../workload/children/manifest.ts';
import { backupLabels, parentOf } from './parent.ts';

/**
 * Returns the ServiceAccount's name, or undefined unless the bucket uses a web identity. Users' trust policies contain
 * this name, so it must never change. The admission policy denies client pods any ServiceAccount ending in -token. The
 * dot, which no resource name has, prevents a clash with an HsmSigner's ServiceAccount.
 */
export function serviceAccountNameOf({ metadata, spec }: QuorumBackup): string | undefined {
  return spec.destination.s3?.webIdentity && `${metadata.name}.backup-token`;
}

/** Builds the ServiceAccount that STS authenticates. It has no RBAC permissions. */
export function backupServiceAccount(backup: QuorumBackup): ServiceAccount | undefined {
  const name = serviceAccountNameOf(backup);
  if (name === undefined) return undefined;
  const parent = parentOf(backup);
  const { namespace, owner } = parent;
  return manifest(
    { kind: 'ServiceAccount', name, namespace, labels: backupLabels(parent), owner },
    { automountServiceAccountToken: false },
  );
}
