import { objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { certificatesOf } from '../../../domain/pki/inspect.ts';
import { shortHash } from '../../../domain/workload/children/hash.ts';

/** Hashes each certificate in the CA bundle that the namespace's pods mount. */
export function observeCas({ informers }: Pick<ReadDeps, 'informers'>, namespace: string): string[] {
  const bundle = informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa })?.data?.['ca.crt'];
  return certificatesOf(bundle ?? '').map((pem) => shortHash(pem));
}
