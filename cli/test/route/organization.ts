import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { childLabels } from '@quorum-operator/operator/domain/workload/children/labels.ts';

export function gatewayPod({ kind, metadata: { name, namespace }, spec }: UntypedObject, ready = true): Pod {
  const isNode = kind === 'QuorumNode';
  const labels = childLabels({
    program: isNode ? 'goquorum' : 'hsm-signer',
    instance: name,
    consortium: 'demo',
    organization: 'alpha',
    component: isNode ? 'node' : 'signer',
    signer: isNode ? spec.signerRef?.name : name,
  });
  const gateway = { name: 'door', image: 'registry.example/sidecar:1' };
  const geth = { name: 'geth', image: 'registry.example/quorum:1' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `${name}-0`, namespace, labels },
    spec: isNode ? { initContainers: [gateway], containers: [geth] } : { containers: [gateway] },
    status: { conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
  };
}
