import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Ca } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

/** Created once, never overwritten, and has no owner. The key never leaves the namespace. */
export function caSecret(scope: OrganizationScope, ca: Ca): Secret {
  return manifest(
    { kind: 'Secret', name: objectNames.organizationCa, ...inOrganization(scope), annotations: NO_PRUNE_MARKS },
    {
      type: 'kubernetes.io/tls',
      data: secretData({ 'tls.crt': ca.certificatePem, 'tls.key': ca.keyPem }),
    },
  );
}
