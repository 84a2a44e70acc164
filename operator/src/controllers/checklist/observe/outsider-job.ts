import { GROUP, labels, MANAGED_BY, uids } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { containerSecurityContext, podDefaults } from '../../../domain/workload/security.ts';

export const OUTSIDER = 'quorum-outsider';
/** Whose network it tries; it belongs to no consortium itself. */
export const OUTSIDER_OF = `${GROUP}/outsider-of`;

export interface OutsiderPlan {
  readonly name: string;
  readonly namespace: string;
  readonly image: string;
  readonly consortium: string;
  readonly targets: readonly { readonly address: string; readonly port: number }[];
}

/**
 * A pod in the operator's namespace that no policy lists: what it reaches, everybody reaches. It runs under the same restrictions as
 * ledger pods, has no token of the API server, and ends within four minutes whatever happens.
 */
export function outsiderJob({ name, namespace, image, consortium, targets }: OutsiderPlan): KubeObject {
  const own = { [labels.managedBy]: MANAGED_BY, [labels.name]: OUTSIDER, [OUTSIDER_OF]: consortium };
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
              name: 'outsider',
              image,
              imagePullPolicy: 'IfNotPresent',
              command: ['/usr/local/bin/node', '/app/main.mjs', 'outsider'],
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
