import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { Namespace } from '@quorum-operator/common/kube/manifests.ts';
import type { OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';

const POD_SECURITY = ['enforce', 'audit', 'warn'] as const;
/** Pod Security admission has been stable since Kubernetes 1.25. */
const OLDEST_POD_SECURITY_MINOR = 25;

/**
 * In an adopted namespace the operator manages only these labels. The Namespace has no owner, so deleting a Consortium
 * never deletes keys or data.
 */
export function namespace(
  { consortium, organization, namespace: name }: OrganizationScope,
  environment: string,
  live?: Namespace,
): Namespace {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: {
      name,
      labels: {
        ...(live && hasOtherManager(live) ? {} : { [labels.managedBy]: MANAGED_BY }),
        [labels.consortium]: consortium,
        [labels.organization]: organization,
        [labels.environment]: environment,
        ...Object.fromEntries(POD_SECURITY.map((mode) => [`pod-security.kubernetes.io/${mode}`, 'restricted'])),
        ...versionLabels(live),
      },
    },
  };
}

/**
 * Replaces a pin to a version whose restricted standard demands less, and keeps the replacement. A platform's pin to a
 * later version is left alone.
 */
function versionLabels(live: Namespace | undefined): Record<string, string> {
  const names = POD_SECURITY.map((mode) => `pod-security.kubernetes.io/${mode}-version`).filter((name) => {
    const version = live?.metadata.labels?.[name];
    return version !== undefined && !(Number(/^v1\.(\d+)$/.exec(version)?.[1]) >= OLDEST_POD_SECURITY_MINOR);
  });
  return Object.fromEntries(names.map((name) => [name, 'latest']));
}

/** Helm's annotation identifies its namespace even if the managed-by label was overwritten. */
function hasOtherManager({ metadata }: Namespace): boolean {
  const manager = metadata.labels?.[labels.managedBy] ?? MANAGED_BY;
  return manager !== MANAGED_BY || metadata.annotations?.['meta.helm.sh/release-name'] !== undefined;
}
