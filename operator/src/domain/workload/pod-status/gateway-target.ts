import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../deps.ts';
import type { GatewayTarget } from '../../gateway-client/client.ts';
import { podName } from './pod.ts';

type Informers = Pick<ControllerDeps['informers'], 'of'>;

/** Undefined while the node's pod has no IP address. */
export function gatewayTarget(informers: Informers, node: QuorumNode): GatewayTarget | undefined {
  const { name, namespace } = node.metadata;
  const pod = informers.of(PODS).get({ namespace, name: podName(name) });
  return podTarget(informers, node.metadata, pod?.status?.podIP);
}

/** Addresses one pod behind a Service. Undefined without an IP address or the organization's CA. */
export function podTarget(informers: Informers, { name, namespace }: Key, address?: string): GatewayTarget | undefined {
  const caBundle = informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa })?.data?.['ca.crt'];
  if (typeof caBundle !== 'string' || typeof address !== 'string') return undefined;
  return { address, servername: `${name}.${namespace}.svc`, caBundle };
}
