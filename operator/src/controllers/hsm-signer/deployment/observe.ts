import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, DEPLOYMENTS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import { gatewaysOf, readDirectory, readGenesis } from '../../../domain/gateway/inputs.ts';
import { readIssuers, signerIssuers } from '../../../domain/gateway/issuers.ts';
import { readTesseraStates } from '../../../domain/tessera/network-states.ts';
import type { DeploymentObservation } from '../observation.ts';

export async function readDeployment(
  deps: ReadDeps,
  signer: HsmSigner,
  prepared: boolean,
): Promise<DeploymentObservation | undefined> {
  if (signer.spec.placement !== 'Deployment' || !prepared) return undefined;
  const { name, namespace } = signer.metadata;
  const { consortiumRef, organization } = signer.spec;
  const cached = <T extends KubeObject>(type: ResourceType<T>, child: string) =>
    deps.informers.of(type).get({ namespace, name: child });
  const nodes = listAccepted(deps.informers, QUORUMNODES, namespace).filter(
    ({ spec }) => spec.consortiumRef.name === consortiumRef.name,
  );
  const directory = readDirectory(cached(CONFIGMAPS, objectNames.members(consortiumRef.name)));
  return {
    genesis: readGenesis(cached(CONFIGMAPS, objectNames.genesis(consortiumRef.name))),
    issuers: await readIssuers(deps, signer, signerIssuers(signer)),
    gateways: gatewaysOf(nodes, organization, namespace),
    directory,
    tesseraStates: readTesseraStates(deps, directory, organization),
    deployment: cached(DEPLOYMENTS, name),
    pods: deps.informers
      .of(PODS)
      .list(namespace)
      .filter(({ metadata }) => metadata.labels?.[labels.signer] === name),
  };
}
