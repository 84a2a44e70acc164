import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy, Role, RoleBinding, ServiceAccount } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type PolicyRule, peersOfHost, policySpec } from '../../../domain/workload/networking/network-policy.ts';
import type { ApiServerAddress } from '../observation.ts';
import { type SignerParent, signerChild, signerSelector } from '../parent.ts';

const RBAC = 'rbac.authorization.k8s.io';

function head<Kind extends string>(parent: SignerParent, kind: Kind) {
  return { kind, name: objectNames.token(parent.name), ...signerChild(parent, 'signer-token') };
}

export function tokenServiceAccount(parent: SignerParent): ServiceAccount {
  return manifest(head(parent, 'ServiceAccount'), { automountServiceAccountToken: false });
}

export function tokenRole(parent: SignerParent): Role {
  return manifest(head(parent, 'Role'), {
    rules: [
      {
        apiGroups: [''],
        resources: ['secrets'],
        resourceNames: [objectNames.token(parent.name)],
        verbs: ['get', 'patch'],
      },
    ],
  });
}

export function tokenRoleBinding(parent: SignerParent): RoleBinding {
  const name = objectNames.token(parent.name);
  return manifest(head(parent, 'RoleBinding'), {
    roleRef: { apiGroup: RBAC, kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace: parent.namespace }],
  });
}

export function tokenNetworkPolicy(
  parent: SignerParent,
  apiServer: readonly ApiServerAddress[],
  hsm: readonly PolicyRule[],
): NetworkPolicy {
  const server = apiServer.map(
    ({ address, port }): PolicyRule => ({ peers: address ? peersOfHost(address) : [], anyPeer: !address, port }),
  );
  return manifest(head(parent, 'NetworkPolicy'), {
    spec: policySpec(signerSelector(parent, 'signer-token'), [], [...server, ...hsm]),
  });
}
