import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { indexesLedger } from '@quorum-operator/common/api/ledger.ts';
import { hostedNamespaces } from '@quorum-operator/common/api/membership.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, DEPLOYMENTS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import { gatewaysOf, readDirectory, readGenesis } from '../../../domain/gateway/inputs.ts';
import { readIssuers, signerIssuers } from '../../../domain/gateway/issuers.ts';
import { hostNodes, mayHavePrivateState, organizationCa } from '../../../domain/gateway/tenancy.ts';
import { readsTesseraStates, readTesseraStates } from '../../../domain/tessera/network-states.ts';
import { followNamespace } from '../../../domain/workload/children/follow.ts';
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
  const directory = readsTesseraStates(signer.spec)
    ? readDirectory(cached(CONFIGMAPS, objectNames.members(consortiumRef.name)))
    : undefined;
  return {
    genesis: readGenesis(cached(CONFIGMAPS, objectNames.genesis(consortiumRef.name))),
    issuers: await readIssuers(deps, signer, signerIssuers(signer)),
    ...(signer.spec.host ? await readHost(deps, signer) : { gateways: gatewaysOf(nodes, organization, namespace) }),
    directory: indexesLedger(signer.spec) ? directory : undefined,
    tesseraStates: readTesseraStates(deps, directory, organization),
    deployment: cached(DEPLOYMENTS, name),
    pods: deps.informers
      .of(PODS)
      .list(namespace)
      .filter(({ metadata }) => metadata.labels?.[labels.signer] === name),
  };
}

async function readHost(
  deps: ReadDeps,
  signer: HsmSigner,
): Promise<Pick<DeploymentObservation, 'gateways' | 'host' | 'hostNodes'>> {
  const { informers } = deps;
  const { organization } = signer.spec.host!;
  const consortium = informers.of(CONSORTIUMS).get(signer.spec.consortiumRef);
  const namespace = hostedNamespaces(consortium).get(organization);
  const ca = namespace && (await followNamespace(deps, namespace)) && organizationCa(informers, namespace);
  const nodes = hostNodes(informers, signer, consortium);
  if (!ca) return { gateways: [], hostNodes: nodes };
  const serving = nodes.filter((node) => !mayHavePrivateState(informers, node));
  return { gateways: gatewaysOf(serving, organization, namespace), host: { organization, ca }, hostNodes: nodes };
}
