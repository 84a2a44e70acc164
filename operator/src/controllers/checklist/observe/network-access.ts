import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { labels, ports } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { NetworkPolicy, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { NAMESPACES, NETWORKPOLICIES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { hostNodes } from '../../../domain/gateway/tenancy.ts';
import { allowedConnections, type SelectablePod } from '../../../domain/network/allowed-connections.ts';
import { beyondSpec } from '../../../domain/network/declared-policies.ts';
import { openToOthers } from '../../../domain/network/open-access.ts';
import { formatSelector, selectorOf } from '../../../domain/network/selector.ts';
import { databasePods } from '../../../domain/workload/networking/database-pods.ts';
import type { Observations, PodAccessObservation, ReplicaObservation } from '../observations.ts';
import { podsOf, type WithPods } from '../transient.ts';
import { currentSpecs } from './current-specs.ts';
import { hasEnded } from './pods.ts';
import type { Readings } from './readings.ts';

type Deps = ReadDeps<'config'>;
type PoliciesIn = (namespace: string) => Promise<readonly NetworkPolicy[]>;

const COMPONENTS = { QuorumNode: 'node', TesseraNode: 'tessera', HsmSigner: 'signer' } as const;

/** Adds what the NetworkPolicies allow. Lists them once per namespace, because only the operator's own are cached. */
export async function withNetworkAccess(deps: Deps, readings: Readings, observed: Observations): Promise<Observations> {
  const lists = new Map<string, ReturnType<PoliciesIn>>();
  const policiesIn: PoliciesIn = (namespace) => {
    const list = lists.get(namespace) ?? deps.client.list(NETWORKPOLICIES, { namespace }).then(({ items }) => items);
    lists.set(namespace, list);
    return list;
  };
  const add = async <T extends WithPods>(subject: T): Promise<T> => ({
    ...subject,
    access: await readings.read(`access ${subject.kind} ${subject.namespace}/${subject.name}`, async () => [
      ...ownPodsAccess(deps, subject, observed.consortium.declared, await policiesIn(subject.namespace)),
      ...(await userDatabaseAccess(deps, subject, policiesIn)),
    ]),
  });
  const [nodes, tesseras, signers] = await Promise.all([
    mapConcurrently(observed.nodes, add),
    mapConcurrently(observed.tesseras, add),
    mapConcurrently(observed.signers, add),
  ]);
  return { ...observed, nodes, tesseras, signers };
}

function ownPodsAccess(
  { informers, config }: Deps,
  subject: WithPods,
  consortium: Consortium,
  policies: readonly NetworkPolicy[],
): PodAccessObservation[] {
  const { kind, namespace } = subject;
  const { resource, signer } = currentSpecs(informers, subject.declared);
  const current = informers.of(CONSORTIUMS).get({ name: consortium.metadata.name }) ?? consortium;
  const declarations = {
    resource,
    signer,
    consortium: current,
    hostNodes: resource.kind === 'HsmSigner' ? hostNodes(informers, resource, current) : undefined,
    operator: config,
  };
  const accessOf = (
    reading: ReplicaObservation['pod'],
    component: PodAccessObservation['component'],
  ): PodAccessObservation[] => {
    const found = reading && 'value' in reading && informers.of(PODS).get({ namespace, name: reading.value.name });
    if (!found) return [];
    const pod = selectable(found);
    const allowed = allowedConnections(pod, policies);
    return [
      { namespace, pod: found.metadata.name, component, allowed, undeclared: beyondSpec(pod, allowed, declarations) },
    ];
  };
  const runsInNodes = kind === 'HsmSigner' && subject.declared.spec.placement !== 'Deployment';
  return [
    ...(runsInNodes ? [] : podsOf(subject)).flatMap(({ pod }) => accessOf(pod, COMPONENTS[kind])),
    ...(kind === 'HsmSigner' ? accessOf(subject.databasePod, 'database') : []),
  ];
}

/** No spec lists the peers of a database that the user runs, so only access for everyone or another organization counts. */
async function userDatabaseAccess(
  { client, informers }: Deps,
  subject: WithPods,
  policiesIn: PoliciesIn,
): Promise<PodAccessObservation[]> {
  if (subject.kind === 'QuorumNode' || subject.database === undefined) return [];
  const { database, consortiumRef, organization } = subject.declared.spec;
  const { namespace = subject.namespace, labels: matchLabels } = databasePods(database)!;
  const { items } = await client.list(PODS, { namespace, labelSelector: formatSelector(selectorOf({ matchLabels })) });
  const policies = await policiesIn(namespace);
  const foreign = informers
    .of(NAMESPACES)
    .list()
    .map(({ metadata }) => metadata.labels ?? {})
    .filter((one) => labels.organization in one)
    .filter((one) => one[labels.organization] !== organization || one[labels.consortium] !== consortiumRef.name);
  return items
    .filter((pod) => !hasEnded(pod))
    .map((pod) => {
      const allowed = allowedConnections(selectable(pod), policies);
      const undeclared = openToOthers(allowed, database.postgres?.port ?? ports.postgres, foreign);
      return { namespace, pod: pod.metadata.name, component: 'database', allowed, undeclared };
    });
}

function selectable({ metadata, spec }: Namespaced<Pod>): SelectablePod {
  return {
    namespace: metadata.namespace,
    labels: metadata.labels ?? {},
    ports: [...spec.containers, ...(spec.initContainers ?? [])].flatMap((container) => container.ports ?? []),
  };
}
