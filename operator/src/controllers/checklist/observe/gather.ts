import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import { namespacesOf, organizationNamespace } from '../../../domain/directory/claims.ts';
import { podTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { podName } from '../../../domain/workload/pod-status/pod.ts';
import type {
  GatewayObservation,
  NodeObservation,
  Observations,
  OrganizationObservation,
  PodObservation,
  SignerObservation,
  TesseraObservation,
  TesseraPodObservation,
} from '../observations.ts';
import { observeCluster } from './cluster.ts';
import { observeDatabase } from './database.ts';
import { observeGateway } from './gateway-access.ts';
import { queryTesseraSidecar } from './gateways.ts';
import { observeKeyAccess } from './key-access.ts';
import { observeLeftoverKeys } from './leftover-keys.ts';
import { withNetworkAccess } from './network-access.ts';
import { observeCas } from './organization-cas.ts';
import { hasEnded, podObservation } from './pods.ts';
import type { ProbeResults } from './probe-results.ts';
import type { Readings } from './readings.ts';
import { observeTesseraKeys } from './tessera-keys.ts';
import { observeCredentials } from './vault-credentials.ts';
import { observeVolumes } from './volumes.ts';

export type ObserveDeps = ReadDeps<'config' | 'gateways' | 'now'>;

export async function observe(
  deps: ObserveDeps,
  readings: Readings,
  probeResults: Pick<ProbeResults, 'of'>,
  consortium: Consortium,
): Promise<Observations> {
  const { name } = consortium.metadata;
  const own = <T extends QuorumNode | TesseraNode | HsmSigner>(type: ResourceType<T>): T[] =>
    listAccepted(deps.informers, type).filter(
      ({ spec, metadata }) => spec.consortiumRef.name === name && !metadata.deletionTimestamp,
    );
  const namespaces = namespacesOf(consortium)
    .map(({ namespace }) => namespace)
    .filter((one) => deps.informers.isFollowing(one));
  const declaredNodes = own(QUORUMNODES);
  // List these before querying peers, because a pod that exits meanwhile may still appear as a peer.
  const leaving = leavingPods(deps, name, declaredNodes);
  const [nodes, tesseras, organizations, cluster, keyAccess] = await Promise.all([
    mapConcurrently(declaredNodes, (node) => observeNode(deps, readings, probeResults, node)),
    mapConcurrently(own(TESSERANODES), (tessera) => observeTessera(deps, readings, probeResults, consortium, tessera)),
    consortium.spec.organizations.map((one) => observeOrganization(deps, consortium, one)),
    observeCluster(deps, readings, namespaces),
    observeKeyAccess(deps, readings, consortium),
  ]);
  const signers = await mapConcurrently(own(HSMSIGNERS), (signer) =>
    observeSigner(deps, readings, probeResults, consortium, signer, nodes),
  );
  return withNetworkAccess(deps, readings, {
    now: deps.now(),
    consortium: { kind: 'Consortium', namespace: '', name, declared: consortium },
    organizations: organizations.map((one) => ({ ...one, keyAccess: keyAccess.get(one.name) })),
    nodes,
    leaving,
    tesseras,
    signers,
    cluster,
  });
}

function leavingPods(
  { informers }: Pick<ObserveDeps, 'informers'>,
  consortium: string,
  nodes: readonly QuorumNode[],
): string[] {
  const staying = new Set(nodes.map(({ metadata: { namespace, name } }) => `${namespace}/${podName(name)}`));
  return informers
    .of(PODS)
    .list()
    .filter(
      ({ metadata }) =>
        metadata.labels?.[labels.component] === 'node' &&
        metadata.labels[labels.consortium] === consortium &&
        !staying.has(`${metadata.namespace}/${metadata.name}`),
    )
    .map(({ metadata }) => metadata.name);
}

/** A watch keeps the pod cache current. While a pod is being replaced, its last reading is used. */
function observePod(
  deps: ObserveDeps,
  readings: Readings,
  namespace: string,
  name: string,
): Promise<Reading<PodObservation>> {
  return readings.read(`pod ${namespace}/${name}`, async () => {
    const pod = deps.informers.of(PODS).get({ namespace, name });
    if (pod === undefined) throw new Error(`pod ${name} does not exist`);
    return podObservation(pod);
  });
}

async function observeNode(
  deps: ObserveDeps,
  readings: Readings,
  probeResults: Pick<ProbeResults, 'of'>,
  declared: QuorumNode,
): Promise<NodeObservation> {
  const { name, namespace = '' } = declared.metadata;
  const base = { kind: 'QuorumNode', namespace, name, organization: declared.spec.organization, declared } as const;
  const pod = await observePod(deps, readings, namespace, podName(name));
  if ('error' in pod) return { ...base, pod };
  const target = podTarget(deps.informers, { namespace, name }, pod.value.address);
  const [gateway, volumes] = await Promise.all([
    target === undefined ? { name } : observeGateway(deps, readings, name, { owner: declared, pod: pod.value, target }),
    observeVolumes(deps, readings, namespace, pod.value),
  ]);
  return { ...base, ...gateway, pod, volumes, ...probeResults.of(pod.value.uid) };
}

async function observeTessera(
  deps: ObserveDeps,
  readings: Readings,
  probeResults: Pick<ProbeResults, 'of'>,
  consortium: Consortium,
  declared: TesseraNode,
): Promise<TesseraObservation> {
  const { name, namespace = '' } = declared.metadata;
  const { organization } = declared.spec;
  const keys = await observeTesseraKeys(deps, readings, declared);
  const own = {
    ...(await observeDatabase(deps, readings, consortium, declared)),
    ...(await observeCredentials(deps, readings, declared)),
    keys,
    leftKeys: await observeLeftoverKeys(deps, readings, declared, keys),
  };
  const pods = await mapConcurrently(tesseraPodNames(deps, declared), (pod, index) =>
    observeTesseraPod(deps, readings, probeResults, { namespace, name, pod, queried: index < MAX_PODS }),
  );
  return { kind: 'TesseraNode', namespace, name, organization, declared, pods, ...own };
}

/** Limit of pods queried per Tessera: two replicas and two replacements. Further pods count as not observed. */
const MAX_PODS = 4;

/** Names the pods that a Tessera should have, and any other running ones, such as a surge pod during a restart. */
function tesseraPodNames(
  { informers }: Pick<ObserveDeps, 'informers'>,
  { metadata: { name, namespace }, spec }: TesseraNode,
): string[] {
  const declared = Array.from({ length: spec.replicas }, (_, index) => `${name}-${index}`);
  const running = informers
    .of(PODS)
    .list(namespace)
    .filter(
      (pod) =>
        pod.metadata.labels?.[labels.component] === 'tessera' &&
        pod.metadata.labels[labels.instance] === name &&
        !hasEnded(pod),
    )
    .map((pod) => pod.metadata.name);
  return [...new Set([...declared, ...running.sort()])];
}

async function observeTesseraPod(
  deps: ObserveDeps,
  readings: Readings,
  probeResults: Pick<ProbeResults, 'of'>,
  of: { readonly namespace: string; readonly name: string; readonly pod: string; readonly queried: boolean },
): Promise<TesseraPodObservation> {
  const { namespace, name } = of;
  const pod = await observePod(deps, readings, namespace, of.pod);
  if ('error' in pod || !of.queried) return { name: of.pod, pod };
  const { uid } = pod.value;
  const target = podTarget(deps.informers, { namespace, name }, pod.value.address);
  const [tesseraSidecar, volumes] = await Promise.all([
    target === undefined ? {} : queryTesseraSidecar(deps.gateways, readings, { name, pod: uid, target }),
    observeVolumes(deps, readings, namespace, pod.value),
  ]);
  return { name: of.pod, pod, ...tesseraSidecar, volumes, ...probeResults.of(uid) };
}

async function observeSigner(
  deps: ObserveDeps,
  readings: Readings,
  probeResults: Pick<ProbeResults, 'of'>,
  consortium: Consortium,
  declared: HsmSigner,
  nodes: readonly NodeObservation[],
): Promise<SignerObservation> {
  const { name, namespace = '' } = declared.metadata;
  const nodeGateways = nodes.filter(
    (node) => node.namespace === namespace && node.declared.spec.signerRef?.name === name,
  );
  const pods = deps.informers
    .of(PODS)
    .list(namespace)
    .filter(
      (pod) =>
        pod.metadata.labels?.[labels.signer] === name &&
        pod.metadata.labels[labels.component] === 'signer' &&
        !hasEnded(pod),
    )
    .map(podObservation);
  const ownGateways = await mapConcurrently(pods, async (pod): Promise<GatewayObservation> => {
    const target = podTarget(deps.informers, { namespace, name }, pod.address);
    const observed = { name: pod.name, pod: { at: deps.now(), value: pod }, ...probeResults.of(pod.uid) };
    if (target === undefined) return observed;
    return { ...observed, ...(await observeGateway(deps, readings, pod.name, { owner: declared, pod, target })) };
  });
  const provision = declared.spec.database.provision !== undefined;
  const databasePod = provision
    ? await observePod(deps, readings, namespace, podName(objectNames.postgres(name)))
    : undefined;
  return {
    kind: 'HsmSigner',
    namespace,
    name,
    organization: declared.spec.organization,
    declared,
    gateways: declared.spec.placement === 'Deployment' ? ownGateways : nodeGateways,
    ...(await observeDatabase(deps, readings, consortium, declared)),
    ...(databasePod === undefined ? {} : { databasePod }),
    ...(databasePod !== undefined && 'value' in databasePod
      ? { databaseVolumes: await observeVolumes(deps, readings, namespace, databasePod.value) }
      : {}),
  };
}

function observeOrganization(
  deps: ObserveDeps,
  consortium: Consortium,
  declared: Consortium['spec']['organizations'][number],
): OrganizationObservation {
  const { name } = declared;
  const base = { kind: 'Organization', namespace: '', name, organization: name, declared } as const;
  if (!declared.hosted) return base;
  const namespace = organizationNamespace(consortium, declared);
  return { ...base, namespace, cas: observeCas(deps, namespace) };
}
