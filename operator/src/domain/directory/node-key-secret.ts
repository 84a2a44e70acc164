import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { NodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { secretData } from '../pki/secrets.ts';
import { childLabels } from '../workload/children/labels.ts';
import { manifest } from '../workload/children/manifest.ts';
import type { OrganizationScope } from '../workload/children/organization-labels.ts';

/** A node key cannot be regenerated, so its Secret is created once, is never overwritten and has no owner. */
export function nodeKeySecret(scope: OrganizationScope & { readonly node: string }, key: NodeKey): Secret {
  const { node, namespace, consortium, organization } = scope;
  return manifest(
    {
      kind: 'Secret',
      name: objectNames.nodeKey(node),
      namespace,
      labels: childLabels({ program: 'goquorum', instance: node, consortium, organization, component: 'node' }),
      annotations: NO_PRUNE_MARKS,
    },
    { type: 'Opaque', data: secretData({ nodekey: key.nodekey, address: key.address, publicKey: key.publicKey }) },
  );
}
