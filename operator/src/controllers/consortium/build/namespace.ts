import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Place } from '../../../domain/workload/organization-labels.ts';

const POD_SECURITY = ['enforce', 'audit', 'warn'] as const;

/**
 * The labels of an organization's namespace: whose it is, for what it is, and Pod Security `restricted`. Of an adopted namespace only these labels become ours. It has
 * no owner: keys and data live in it, and no deletion of a Consortium may reach them.
 */
export function namespace({ consortium, organization, namespace: name }: Place, environment: string): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: {
      name,
      labels: {
        [labels.managedBy]: MANAGED_BY,
        [labels.consortium]: consortium,
        [labels.organization]: organization,
        [labels.environment]: environment,
        ...Object.fromEntries(POD_SECURITY.map((mode) => [`pod-security.kubernetes.io/${mode}`, 'restricted'])),
      },
    },
  };
}
