import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  POLICIES_FILE,
  policiesDocument,
  policySettings,
} from '@quorum-operator/common/policies/document.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type SignerParent, signerChild } from '../parent.ts';

/** Mounted as a directory, so that gateways see changes without a restart. */
export function policiesConfigMap(parent: SignerParent, spec: HsmSigner['spec']): ConfigMap {
  const policies = policiesDocument(spec.policies, policySettings(spec));
  return manifest(
    { kind: 'ConfigMap', name: objectNames.policies(parent.name), ...signerChild(parent, 'signer-token') },
    { data: { [POLICIES_FILE]: policies, [ACCOUNTS_FILE]: accountsDocument(spec.keys) } },
  );
}
