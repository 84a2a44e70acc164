import type { PodSpec, SecurityContext } from '@quorum-operator/common/kube/manifests.ts';

/** Required by Pod Security `restricted`. */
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

export const restrictedContainer: SecurityContext = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
