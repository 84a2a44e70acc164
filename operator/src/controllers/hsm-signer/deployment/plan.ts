import { externalListeners } from '../../../domain/gateway/external-listener.ts';
import { gatewaySigner, signerVolumesFor } from '../../../domain/gateway/signer.ts';
import { regionsOf } from '../../../domain/workload/pod-template/affinity.ts';
import type { SignerObservation } from '../observation.ts';
import type { DeploymentPlan } from './build.ts';

/** The observation must have no finding that blocks the pods. */
export function deploymentPlanOf({ signer, consortium, operator, pods }: SignerObservation): DeploymentPlan {
  if (!pods?.genesis) throw new Error(`the genesis for HsmSigner ${signer.metadata.name} is unknown`);
  const { genesis } = pods;
  const { cors, limits } = signer.spec.rpc;
  const external = externalListeners(signer);
  return {
    replicas: signer.spec.replicas,
    external,
    sidecarImage: operator.sidecarImage,
    gateway: {
      chain: { chainId: genesis.chainId, genesisSha256: genesis.sha256, configHash: genesis.configHash },
      cors,
      limits,
      external,
      signer: gatewaySigner(signer),
    },
    resources: signer.spec.gateway?.resources,
    // The replicas share a database, so there is no PVC for an embedded one.
    volumes: signerVolumesFor(signer, operator.defaultSofthsmImage, ''),
    regions: regionsOf(consortium, signer.spec.organization),
  };
}
