import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { WatchersPlace } from '../../../base/config.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { podIsReady } from '../../../domain/workload/pod.ts';
import type { ClusterSeen, MachineSeen, RefusalSeen, SensorSeen } from '../observations.ts';
import type { Readings } from './readings.ts';

type Deps = Pick<ControllerDeps, 'client' | 'informers' | 'config' | 'now'>;

/**
 * Name of a pod and of a machine that never exist. The operator has the right to exec into them and into nothing else, so that it can
 * ask for what must be refused, and is led nowhere where it is not.
 */
export const NOBODY = 'checklist-probe.quorum-operator.io';

/**
 * Seconds until the same is asked again: in the next round. What must be refused is in the audit log of the cluster, where real attempts must
 * stand out, so that changes of pods between two rounds do not have it asked more often.
 */
const AGAIN_SECONDS = 15;

/** Rules of the Prometheus operator. */
const PROMETHEUSRULES: ResourceType = {
  group: 'monitoring.coreos.com',
  version: 'v1',
  plural: 'prometheusrules',
  kind: 'PrometheusRule',
  namespaced: true,
};
const RULES = 'quorum';

/** What concerns the whole cluster. */
export async function observeCluster(
  deps: Deps,
  readings: Readings,
  namespaces: readonly string[],
): Promise<ClusterSeen> {
  const { sensors, collectors } = deps.config.checklist;
  const [refusals, watching, collecting, alerts] = await Promise.all([
    namespaces.length === 0 ? undefined : refusalsSeen(deps, readings, namespaces),
    watchers(deps, readings, sensors),
    watchers(deps, readings, collectors),
    readings.atMost('alerts', AGAIN_SECONDS, () => alertNames(deps)),
  ]);
  return {
    machines: machinesSeen(deps),
    ...(refusals === undefined ? {} : { remoteManagement: refusals }),
    sensors: watching,
    collectors: collecting,
    alerts,
  };
}

/** The cache of machines follows the API server, so what it holds is seen now. */
function machinesSeen({ informers, now }: Deps): Reading<MachineSeen[]> {
  const value = informers
    .of<KubeObject>(NODES)
    .list()
    .map(({ metadata }) => {
      const region = metadata.labels?.['topology.kubernetes.io/region'];
      const zone = metadata.labels?.['topology.kubernetes.io/zone'];
      return { name: metadata.name, ...(region ? { region } : {}), ...(zone ? { zone } : {}) };
    });
  return { at: now(), value };
}

/** Asks for an exec in each namespace, and for the way around it. What one answers says nothing of another, so each answer is kept for itself. */
async function refusalsSeen(
  deps: Deps,
  readings: Readings,
  namespaces: readonly string[],
): Promise<Reading<RefusalSeen[]>> {
  const ask = (what: string, path: string) =>
    readings.atMost(`refusal of ${what}`, AGAIN_SECONDS, () => askRefusal(deps, what, path));
  return together(
    await Promise.all([
      ...namespaces.map((one) => ask(`exec in ${one}`, `/api/v1/namespaces/${one}/pods/${NOBODY}/exec`)),
      ask('nodes/proxy', `/api/v1/nodes/${NOBODY}/proxy/exec`),
    ]),
  );
}

/** All answers, as old as the oldest. One that is missing hides none that should have been a refusal. */
function together(answers: readonly Reading<RefusalSeen>[]): Reading<RefusalSeen[]> {
  const known = answers.filter((answer) => 'value' in answer);
  const missing = answers.find((answer) => 'error' in answer);
  if (missing !== undefined && known.every(({ value }) => value.refused)) return missing;
  const at = new Date(Math.min(...known.map((answer) => answer.at.getTime())));
  return { at, value: known.map(({ value }) => value) };
}

async function askRefusal({ client }: Deps, what: string, path: string): Promise<RefusalSeen> {
  try {
    // As a WebSocket would: by GET, which writes nothing.
    await client.send({ method: 'GET', path, query: { command: 'true', container: 'none', stdout: true } });
    return { what, refused: false, answer: 'admitted' };
  } catch (error) {
    if (!(error instanceof KubeApiError)) throw error;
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

/** Pods on machines, by the labels that the platform's chart gave them. */
async function watchers(
  { client, now }: Deps,
  readings: Readings,
  place: WatchersPlace | undefined,
): Promise<Reading<SensorSeen[] | undefined>> {
  if (place === undefined) return { at: now(), value: undefined };
  const { namespace, labelSelector } = place;
  return readings.look(`watchers ${namespace}/${labelSelector}`, async () => {
    const { items } = await client.list(PODS, { namespace, labelSelector });
    return items.map((pod) => ({
      name: pod.metadata.name,
      machine: (pod.spec?.nodeName as string | undefined) ?? '',
      ready: podIsReady(pod),
    }));
  });
}

interface Group {
  readonly rules?: readonly { readonly alert?: string }[];
}

async function alertNames({ client, config }: Deps): Promise<string[] | undefined> {
  const rule = await client.get(PROMETHEUSRULES, { namespace: config.namespace, name: RULES });
  if (rule === undefined) return undefined;
  return ((rule.spec?.groups ?? []) as Group[]).flatMap(({ rules = [] }) => rules.flatMap(({ alert }) => alert ?? []));
}
