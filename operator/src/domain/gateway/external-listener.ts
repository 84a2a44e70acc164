/** Builds the listener, certificate volume and NetworkPolicy rule of `spec.rpc.exposure`. */
import type { GatewayExposure } from '@quorum-operator/common/api/gateway-exposure.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { externalPorts, objectNames } from '@quorum-operator/common/base/names.ts';
import type { ExternalConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Volume, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { normalizeCidrs } from '../workload/networking/cidr.ts';
import { addressRange, type PolicyRule, podsIn } from '../workload/networking/network-policy.ts';
import { SECRET_MODE } from '../workload/pod-template/security.ts';

export type GatewayOwner = QuorumNode | HsmSigner;

export interface ExternalListener {
  /** Kind and name of the resource that declares the exposure. */
  readonly kind: GatewayOwner['kind'];
  readonly name: string;
  /** Port in the pod. */
  readonly port: number;
  readonly exposure: GatewayExposure;
}

/** Names of the container port and the volume. */
const NAMES = { QuorumNode: 'node-external', HsmSigner: 'signer-external' } as const;

/**
 * Lists the listeners in the pods of a resource, its own first.
 * @param signer the HsmSigner that a QuorumNode references
 */
export function externalListeners(owner: GatewayOwner, signer?: HsmSigner): ExternalListener[] {
  const owners = signer?.spec.placement === 'Sidecar' ? [owner, signer] : [owner];
  return owners.flatMap(({ kind, metadata: { name }, spec }) => {
    const { exposure } = spec.rpc;
    if (!exposure || exposure.type === 'None') return [];
    return [{ kind, name, port: externalPorts[kind][exposure.proxy ? 'proxied' : 'direct'], exposure }];
  });
}

/** Without a proxy the NetworkPolicy checks the ranges, so that editing them restarts nothing. */
export function listenerConfig(listener: ExternalListener): ExternalConfig {
  const { proxy, sourceRanges } = listener.exposure;
  const { mountPath } = listenerMount(listener);
  return {
    listen: { port: listener.port },
    tls: { certFile: `${mountPath}/tls.crt`, keyFile: `${mountPath}/tls.key` },
    proxies: proxy && { clientAddress: proxy.clientAddress, ranges: proxy.cidrs && normalizeCidrs(proxy.cidrs).sort() },
    sourceRanges: proxy && normalizeCidrs(sourceRanges).sort(),
  };
}

export function listenerRule({ port, exposure: { proxy, sourceRanges } }: ExternalListener): PolicyRule {
  const pods = proxy?.pods?.map(({ namespace, podSelector }) => podsIn(namespace, podSelector?.matchLabels));
  return { port, peers: pods ?? (proxy?.cidrs ?? sourceRanges).map(addressRange) };
}

export function listenerPort({ kind, port }: ExternalListener): { name: string; containerPort: number } {
  return { name: NAMES[kind], containerPort: port };
}

export function listenerMount({ kind }: ExternalListener): VolumeMount {
  return { name: NAMES[kind], mountPath: `/etc/quorum/${NAMES[kind]}-tls`, readOnly: true };
}

/** The Secret is optional, so that a node never waits for this certificate. */
export function listenerVolume({ kind, name }: ExternalListener): Volume {
  const secretName = objectNames.externalTls(name);
  return { name: NAMES[kind], secret: { secretName, defaultMode: SECRET_MODE, optional: true } };
}
