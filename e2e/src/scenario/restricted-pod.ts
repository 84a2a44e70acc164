/** Pod spec fields that Pod Security `restricted` requires, for servers that the scenarios run. */
export const restrictedPod = (uid: number) => ({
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
export const restrictedContainer = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
