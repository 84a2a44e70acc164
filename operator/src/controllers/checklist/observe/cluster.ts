import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { NAMESPACES, NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { HostAgentSelector } from '../../../base/config.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { declaredEmergency, type Emergency } from '../../../domain/emergency.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import type {
  ClusterObservation,
  HostAgentObservation,
  KubeNodeObservation,
  RefusalObservation,
} from '../observations.ts';
import type { Readings } from './readings.ts';

type Deps = ReadDeps<'config' | 'now'>;

/**
 * Name of a pod and a Kubernetes node that never exist. The operator may exec only into these, so its test requests
 * reach nothing even if they are admitted.
 */
export const PROBE_TARGET_NAME = 'checklist-probe.quorum-operator.io';

/**
 * Minimum interval between identical requests, just under one round. Refused test requests go to the cluster's audit
 * log, where real attempts must stand out, so pod changes must not trigger more of them.
 */
const INTERVAL_SECONDS = 15;

/**
 * The reason given by GKE Autopilot's authorizer, which denies nodes/proxy to all but Google's identities, whatever
 * RBAC grants. Any other denial before admission may apply to the operator alone, and so proves nothing.
 */
const AUTOPILOT_DENIAL =
  /(GKE Warden|GKEAutopilot) authz[^:]*: cluster scoped resource "nodes\/proxy" is managed and access is denied/;

interface PrometheusRule extends KubeObject {
  spec?: { groups?: readonly { rules?: readonly { alert?: string }[] }[] };
}

const PROMETHEUSRULES: ResourceType<PrometheusRule> = {
  group: 'monitoring.coreos.com',
  version: 'v1',
  plural: 'prometheusrules',
  kind: 'PrometheusRule',
  namespaced: true,
};
const RULES = 'quorum';

export async function observeCluster(
  deps: Deps,
  readings: Readings,
  namespaces: readonly string[],
): Promise<ClusterObservation> {
  const { sensors, collectors } = deps.config.checklist;
  const { nodesProxy } = deps.config;
  const [refusals, watching, collecting, alerts] = await Promise.all([
    namespaces.length === 0 ? undefined : observeRefusals(deps, readings, namespaces),
    observeHostAgents(deps, readings, sensors),
    observeHostAgents(deps, readings, collectors),
    readings.readCached('alerts', INTERVAL_SECONDS, () => alertNames(deps)),
  ]);
  return {
    kubeNodes: observeKubeNodes(deps),
    ...(refusals === undefined ? {} : { remoteManagement: refusals }),
    ...(nodesProxy === undefined ? {} : { nodesProxy }),
    emergencies: observeEmergencies(deps, namespaces),
    sensors: watching,
    collectors: collecting,
    alerts,
  };
}

/** The node cache is kept current by a watch, so its content counts as observed now. */
function observeKubeNodes({ informers, now }: Deps): Reading<KubeNodeObservation[]> {
  const value = informers
    .of(NODES)
    .list()
    .map(({ metadata }) => {
      const region = metadata.labels?.['topology.kubernetes.io/region'];
      const zone = metadata.labels?.['topology.kubernetes.io/zone'];
      return { name: metadata.name, ...(region ? { region } : {}), ...(zone ? { zone } : {}) };
    });
  return { at: now(), value };
}

function observeEmergencies({ informers }: Deps, namespaces: readonly string[]): Emergency[] {
  return informers
    .of(NAMESPACES)
    .list()
    .filter(({ metadata }) => namespaces.includes(metadata.name))
    .flatMap((namespace) => declaredEmergency(namespace) ?? [])
    .sort((one, other) => one.namespace.localeCompare(other.namespace));
}

/** Tests exec, and its bypass through nodes/proxy. Namespaces can differ, so each response is cached separately. */
async function observeRefusals(
  deps: Deps,
  readings: Readings,
  namespaces: readonly string[],
): Promise<Reading<RefusalObservation[]>> {
  const probe = (what: string, path: string) =>
    readings.readCached(`refusal of ${what}`, INTERVAL_SECONDS, () => testRefusal(deps, what, path));
  const execs = await mapConcurrently(namespaces, (one) =>
    probe(`exec in ${one}`, `/api/v1/namespaces/${one}/pods/${PROBE_TARGET_NAME}/exec`),
  );
  return combineRefusals([...execs, await probe('nodes/proxy', `/api/v1/nodes/${PROBE_TARGET_NAME}/proxy/exec`)]);
}

/** Combines the responses, with the time of the oldest. A missing response does not hide an admitted request. */
function combineRefusals(responses: readonly Reading<RefusalObservation>[]): Reading<RefusalObservation[]> {
  const known = responses.filter((response) => 'value' in response);
  const missing = responses.find((response) => 'error' in response);
  if (missing !== undefined && known.every(({ value }) => value.refused)) return missing;
  const at = new Date(Math.min(...known.map((response) => response.at.getTime())));
  return { at, value: known.map(({ value }) => value) };
}

async function testRefusal({ client }: Deps, what: string, path: string): Promise<RefusalObservation> {
  try {
    // Uses GET, as a WebSocket client does, so nothing is written.
    await client.send({ method: 'GET', path, query: { command: 'true', container: 'none', stdout: true } });
    return { what, refused: false, answer: 'admitted' };
  } catch (error) {
    if (!(error instanceof KubeApiError)) throw error;
    if (error.isForbidden && AUTOPILOT_DENIAL.test(error.serverMessage))
      return { what, refused: true, answer: 'refused by GKE Autopilot' };
    const byPolicy = error.isForbidden && error.message.includes('ValidatingAdmissionPolicy');
    if (error.isForbidden && !byPolicy)
      throw new Error(`the operator lacks the permission to test ${what}: ${error.message}`);
    return {
      what,
      refused: byPolicy,
      answer: byPolicy ? 'refused by admission' : `admitted (${error.code} ${error.reason})`,
    };
  }
}

async function observeHostAgents(
  { client, now }: Deps,
  readings: Readings,
  selector: HostAgentSelector | undefined,
): Promise<Reading<HostAgentObservation[] | undefined>> {
  if (selector === undefined) return { at: now(), value: undefined };
  const { namespace, labelSelector } = selector;
  return readings.read(`watchers ${namespace}/${labelSelector}`, async () => {
    const { items } = await client.list(PODS, { namespace, labelSelector });
    return items.map((pod) => ({
      name: pod.metadata.name,
      kubeNode: pod.spec.nodeName ?? '',
      ready: podIsReady(pod),
    }));
  });
}

async function alertNames({ client, config }: Deps): Promise<string[] | undefined> {
  const rule = await client.get(PROMETHEUSRULES, { namespace: config.namespace, name: RULES });
  if (rule === undefined) return undefined;
  return (rule.spec?.groups ?? []).flatMap(({ rules = [] }) => rules.flatMap(({ alert }) => alert ?? []));
}
