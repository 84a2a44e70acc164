import { isIP } from 'node:net';
import type { GatewayPlan } from '../../domain/gateway/config.ts';
import { externalListeners } from '../../domain/gateway/external-listener.ts';
import { gatewaySigner, inPodSigner, signerVolumesFor } from '../../domain/gateway/signer.ts';
import type { SignerVolumes } from '../../domain/gateway/volumes.ts';
import { type NodeAccess, nodeAccess } from '../../domain/network/node-policy.ts';
import { tesseraOf } from '../../domain/tessera/node-link.ts';
import type { NodeParent } from '../../domain/workload/children/node-parent.ts';
import { regionsOf } from '../../domain/workload/pod-template/affinity.ts';
import type { PodPlan } from './build/stateful-set.ts';
import { externalEndpoint } from './exposure.ts';
import { gethImage, type NodeObservation } from './observation.ts';
import { gatewayPermissioning } from './permissioning.ts';
import { certificateSecretOf, tesseraEndpointOf, tesserasInUse } from './tessera-connection.ts';

export const embeddedDatabaseClaim = (node: string) => `${node}-signer-database`;

export function parentOf(observation: Pick<NodeObservation, 'node' | 'signer'>): NodeParent {
  const { node } = observation;
  return {
    owner: node,
    name: node.metadata.name,
    namespace: node.metadata.namespace,
    consortium: node.spec.consortiumRef.name,
    organization: node.spec.organization,
    environment: node.spec.environment,
    role: node.spec.role,
    signer: inPodSigner(observation),
  };
}

export function accessOf(observation: NodeObservation): NodeAccess {
  return nodeAccess(observation, tesserasInUse(observation));
}

/** Plans `door.json`. Call only when no finding blocks the template. */
export function gatewayPlanOf(observation: NodeObservation): GatewayPlan {
  const { node, genesis, signer, earlierConfigurations: earlier = [] } = observation;
  if (!genesis) throw new Error('the genesis is unknown');
  const signs = signer && inPodSigner(observation) !== undefined;
  const { tracing } = node.spec.rpc;
  return {
    chain: {
      chainId: genesis.chainId,
      genesisSha256: genesis.sha256,
      configHash: genesis.configHash,
      ...(signs && earlier.length > 0 ? { earlier } : {}),
    },
    cors: node.spec.rpc.cors,
    limits: node.spec.rpc.limits,
    external: externalListeners(node, signer),
    tracing: tracing?.enabled
      ? { timeoutSeconds: tracing.timeoutSeconds, concurrency: tracing.concurrency }
      : undefined,
    signer: signs ? gatewaySigner(signer) : undefined,
    transactionManager: tesseraEndpointOf(node),
    permissioning: gatewayPermissioning(observation),
  };
}

/** Call only when no finding blocks the template. */
export function podPlanOf(observation: NodeObservation, gatewayConfigSecret: string): PodPlan {
  const { node, genesis, operator } = observation;
  const image = gethImage(observation);
  if (!genesis || !image) throw new Error('the genesis or the image is unknown');
  const external = externalEndpoint(observation);
  const tessera = tesseraOf(node);
  const tesseraSecret = tessera && certificateSecretOf(tessera, observation);
  return {
    images: { geth: image, sidecar: operator.sidecarImage },
    chainId: genesis.chainId,
    networkId: observation.consortium?.spec.networkId,
    gasLimit: genesis.gasLimit,
    settings: observation.consortium?.spec.geth,
    permissionConfig: observation.consortium?.spec.permissionConfig,
    permissionApi: gatewayPermissioning(observation) !== undefined,
    declaresBans: observation.consortium?.spec.disallowedNodes !== undefined,
    compressedGenesis: genesis.compressed,
    initializesOnce: genesis.effective?.initializesOnce,
    cleanNodeKey: observation.keyNeedsCleaning,
    genesisSha256: genesis.sha256,
    genesisConfigMap: genesis.configMap,
    verbosity: node.spec.logging.verbosity,
    // geth accepts only an IP address here. A host name appears only in the published enode.
    externalAddress: external.kind === 'known' && isIP(external.host) ? external.host : undefined,
    tesseraUrl: tesseraEndpointOf(node)?.url,
    extraArgs: node.spec.extraArgs,
    gcMode: node.spec.gcMode,
    tracing: node.spec.rpc.tracing?.enabled,
    graphql: inPodSigner(observation) !== undefined,
    resources: node.spec.resources as PodPlan['resources'],
    gatewayResources: node.spec.gateway?.resources,
    gatewayConfigSecret,
    external: externalListeners(node, observation.signer),
    tesseraSecret,
    tesseraTls: observation.certificates?.find(({ secretName }) => secretName === tesseraSecret),
    signer: signerVolumesOf(observation),
    storage: { ...node.spec.storage, size: String(node.spec.storage.size) },
    adopt: node.spec.adopt,
    stopped: observation.stopped,
    regions: regionsOf(observation.consortium, node.spec.organization),
  };
}

function signerVolumesOf(observation: NodeObservation): SignerVolumes | undefined {
  const { node, signer, operator } = observation;
  if (!signer || !inPodSigner(observation)) return undefined;
  return signerVolumesFor(signer, operator.defaultSofthsmImage, embeddedDatabaseClaim(node.metadata.name));
}
