import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy, Role, RoleBinding, ServiceAccount } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type PolicyRule, peersOfHost, policySpec } from '../../../domain/workload/networking/network-policy.ts';
import { type SignerFrame, signerLabels, signerSelector } from '../frame.ts';
import type { ApiServerAddress } from '../observation.ts';

const RBAC = 'rbac.authorization.k8s.io';

function head<Kind extends string>(frame: SignerFrame, apiVersion: string, kind: Kind) {
  return {
    apiVersion,
    kind,
    name: objectNames.token(frame.name),
    namespace: frame.namespace,
    labels: signerLabels(frame, 'signer-token'),
    owner: frame.owner,
  };
}

export function tokenServiceAccount(frame: SignerFrame): ServiceAccount {
  return manifest(head(frame, 'v1', 'ServiceAccount'), { automountServiceAccountToken: false });
}

export function tokenRole(frame: SignerFrame): Role {
  return manifest(head(frame, `${RBAC}/v1`, 'Role'), {
    rules: [
      {
        apiGroups: [''],
        resources: ['secrets'],
        resourceNames: [objectNames.token(frame.name)],
        verbs: ['get', 'patch'],
      },
    ],
  });
}

export function tokenRoleBinding(frame: SignerFrame): RoleBinding {
  const name = objectNames.token(frame.name);
  return manifest(head(frame, `${RBAC}/v1`, 'RoleBinding'), {
    roleRef: { apiGroup: RBAC, kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace: frame.namespace }],
  });
}

export function tokenNetworkPolicy(
  frame: SignerFrame,
  apiServer: readonly ApiServerAddress[],
  hsm: readonly PolicyRule[],
): NetworkPolicy {
  const server = apiServer.map(
    ({ address, port }): PolicyRule => ({ peers: address ? peersOfHost(address) : [], anyPeer: !address, port }),
  );
  return manifest(head(frame, 'networking.k8s.io/v1', 'NetworkPolicy'), {
    spec: policySpec(signerSelector(frame, 'signer-token'), [], [...server, ...hsm]),
  });
}
