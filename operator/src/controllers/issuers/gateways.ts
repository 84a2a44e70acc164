import { GROUP, labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { IssuersStatus } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GatewayError } from '../../domain/gateway-client/errors.ts';
import { annotatePod } from '../../domain/workload/pod-status/annotate-pod.ts';

const ISSUERS_ANNOTATION = `${GROUP}/issuers`;
/** The kubelet may see the annotation before the Secret, so an outdated pod is annotated again after this time. */
const REPEAT_MS = 3_000;

export interface Gateway {
  readonly pod: Pod;
  /** Undefined if the gateway did not respond. */
  readonly status: IssuersStatus | undefined;
}

/** Skips pods without an IP address. */
export function queryGateways(
  { informers, gateways }: Pick<ControllerDeps, 'informers' | 'gateways'>,
  { metadata: { name, namespace } }: KubeObject,
  component: string,
): Promise<Gateway[]> {
  const caConfigMap = informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa });
  const target = { servername: `${name}.${namespace}.svc`, caBundle: caConfigMap?.data?.['ca.crt'] ?? '' };
  const pods = informers.pods
    .list(namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.instance] === name)
    .filter(({ metadata }) => metadata.labels?.[labels.component] === component && !metadata.deletionTimestamp)
    .filter(({ status }) => status?.podIP && status.phase !== 'Failed');
  return Promise.all(
    pods.map(async (pod) => {
      try {
        return { pod, status: await gateways.issuers({ ...target, address: pod.status!.podIP! }) };
      } catch (error) {
        if (!(error instanceof GatewayError)) throw error;
        return { pod, status: undefined };
      }
    }),
  );
}

/** The kubelet refreshes a mounted Secret about once a minute, or at once when the pod changes, as it does here. */
export async function refreshMount(
  { client, now }: Pick<ControllerDeps, 'client' | 'now'>,
  pod: Pod,
  version: string,
  log: Logger,
): Promise<void> {
  const value = `${version}-${Math.floor(now().getTime() / REPEAT_MS)}`;
  if (pod.metadata.annotations?.[ISSUERS_ANNOTATION] === value) return;
  try {
    await annotatePod(client, pod, { [ISSUERS_ANNOTATION]: value });
  } catch (error) {
    log.debug(
      { err: error, pod: pod.metadata.name },
      'Could not annotate the pod. Its issuers change at the next kubelet sync',
    );
  }
}
