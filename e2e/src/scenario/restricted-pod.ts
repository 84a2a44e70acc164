import type { PodSpec, SecurityContext } from '@quorum-operator/common/kube/manifests.ts';

/** Pod spec fields that Pod Security `restricted` requires, for servers that the scenarios run. */
export const restrictedPod = (uid: number): Partial<PodSpec> => ({
  automountServiceAccountToken: false,
  securityContext: {
    runAsNonRoot: true,
    runAsUser: uid,
    runAsGroup: uid,
    fsGroup: uid,
    seccompProfile: { type: 'RuntimeDefault' },
  },
});

/** Container `securityContext` that Pod Security `restricted` requires. */
export const restrictedContainer: SecurityContext = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
