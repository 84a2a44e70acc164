import { GROUP, INGRESS_PROBE, labels, MANAGED_BY, uids } from '@quorum-operator/common/base/names.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { containerSecurityContext, podDefaults } from '../../../domain/workload/pod-template/security.ts';

export const INGRESS_PROBE_NAME = `quorum-${INGRESS_PROBE}`;
/** Label for the consortium that is probed. The probe pod must not have the consortium's own label. */
export const PROBED_CONSORTIUM_LABEL = `${GROUP}/outsider-of`;

export interface IngressProbePlan {
  readonly name: string;
  readonly namespace: string;
  readonly image: string;
  readonly consortium: string;
  readonly targets: readonly { readonly address: string; readonly port: number }[];
}

export function ingressProbeName(consortium: string, nowMs: number): string {
  return `${INGRESS_PROBE_NAME}-${consortium}-${nowMs.toString(36)}`;
}

/** The probe pod runs in the operator's namespace and no policy lists it, so any pod can reach what it reaches. */
export function ingressProbeJob({ name, namespace, image, consortium, targets }: IngressProbePlan): Job {
  const own = {
    [labels.managedBy]: MANAGED_BY,
    [labels.name]: INGRESS_PROBE_NAME,
    [PROBED_CONSORTIUM_LABEL]: consortium,
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace, labels: own },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: 240,
      ttlSecondsAfterFinished: 120,
      template: {
        metadata: { labels: own },
        spec: {
          ...podDefaults(uids.sidecar),
          shareProcessNamespace: false,
          restartPolicy: 'Never',
          containers: [
            {
              name: INGRESS_PROBE,
              image,
              imagePullPolicy: 'IfNotPresent',
              command: ['/usr/local/bin/node', '/app/main.mjs', INGRESS_PROBE],
              env: [
                {
                  name: 'OUTSIDER_TARGETS',
                  value: targets.map(({ address, port }) => `${address} ${port}`).join('\n'),
                },
              ],
              securityContext: containerSecurityContext(uids.sidecar),
              resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '1', memory: '192Mi' } },
            },
          ],
        },
      },
    },
  };
}
