import type { PodSecurityContext, PodSpec, SecurityContext } from '@quorum-operator/common/kube/manifests.ts';

/**
 * Builds a container security context for Pod Security `restricted`. Each container has its own UID: the sidecar reads
 * the /proc entries of the other containers, and only a different UID keeps it out of their memory and environment.
 */
export function containerSecurityContext(uid: number): SecurityContext {
  return {
    runAsNonRoot: true,
    runAsUser: uid,
    runAsGroup: uid,
    readOnlyRootFilesystem: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

/** `fsGroup` owns the volumes, so containers with different UIDs can read their Secrets (mode 0440). */
export function podSecurityContext(fsGroup: number): PodSecurityContext {
  return {
    runAsNonRoot: true,
    fsGroup,
    // Changing the owner of the whole chain database at every start would take minutes.
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

export function podDefaults(fsGroup: number): Omit<PodSpec, 'containers'> {
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    shareProcessNamespace: true,
    securityContext: podSecurityContext(fsGroup),
  };
}

/** Mode of Secret files: readable only by the owner and the pod's group. */
export const SECRET_MODE = 0o440;
