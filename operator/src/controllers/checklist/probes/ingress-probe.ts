import { createHash } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { GROUP, labels, ports } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { IngressProbeFindings } from '@quorum-operator/common/contracts/evidence.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { NetworkPolicy, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, NETWORKPOLICIES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { allowedConnections } from '../../../domain/network/allowed-connections.ts';
import { withPodSettings } from '../../../domain/workload/pod-template/pod-settings.ts';
import { declaredListeners } from '../controls/gateway-exposure.ts';
import type {
  ConnectionObservation,
  ConnectionOutcome,
  IngressProbeObservation,
  Observations,
} from '../observations.ts';
import { addressedPods, deployedSigners, type Target, withPods } from '../observe/probe-results.ts';
import type { WithPods } from '../transient.ts';
import { INGRESS_PROBE_NAME, ingressProbeJob, ingressProbeName, PROBED_CONSORTIUM_LABEL } from './ingress-probe-job.ts';
import { mayLeave } from './probe-egress.ts';

/** Connections per Job. */
const MAX_TARGETS = 400;
/** Addresses probed per host name. */
const MAX_ADDRESSES = 2;
/** Interval between probes when nothing changes. */
const INTERVAL_SECONDS = 600;
/** Minimum interval between two Jobs, however often policies change. */
const MIN_INTERVAL_SECONDS = 20;
/** Consortium annotation. A new value triggers a probe at once, for changes that the operator cannot see. */
export const PROBE_REQUEST_ANNOTATION = `${GROUP}/try-connections`;
/**
 * Time that a round waits for the Job it started, so that a policy change has its verdict within a minute. A longer
 * wait would let the round's other observations expire.
 */
const WAIT_MS = 15_000;
const TIMEOUT_SECONDS = 270;

type Deps = Pick<ControllerDeps, 'client' | 'config' | 'now'>;

type PodTarget = Target & { readonly pod: string };

interface RunningProbe {
  readonly job: string;
  readonly at: number;
  readonly targets: readonly (Target & { readonly pod?: string })[];
  /** The NetworkPolicies when the Job was created. */
  readonly policies: readonly NetworkPolicy[];
}

/** Time of a pod's last probe, and the hash of its network configuration at that time. */
interface LastProbe {
  readonly at: number;
  readonly network: string;
}

interface State {
  running?: RunningProbe | undefined;
  /** Start time of the last Job. */
  startedAt?: number | undefined;
  /** By pod UID. */
  tried: ReadonlyMap<string, LastProbe>;
}

/**
 * Probes ingress from an unlisted pod, with one Job at a time per consortium. If one Job cannot cover all pods, the
 * least recently probed go first.
 */
export class IngressProbe {
  readonly #deps: Deps;
  readonly #states = new Map<string, State>();
  readonly #waitMs: number;

  constructor(deps: Deps, waitMs = WAIT_MS) {
    this.#deps = deps;
    this.#waitMs = waitMs;
  }

  /**
   * Collects the result of the last Job and starts the next if one is due.
   * @param changedAt last change in policy enforcement, in Unix milliseconds; pods probed earlier are due
   * @returns findings by pod UID, dated when their Job began
   */
  async advance(
    observed: Observations,
    namespaces: readonly string[],
    changedAt = 0,
  ): Promise<ReadonlyMap<string, Reading<IngressProbeObservation>>> {
    const consortium = observed.consortium.name;
    const state: State = this.#states.get(consortium) ?? { tried: new Map() };
    this.#states.set(consortium, state);
    const found = state.running && (await this.#collect(consortium, state.running));
    if (state.running !== undefined && found === undefined) return new Map();
    state.running = undefined;
    try {
      await this.#start(observed, namespaces, state, changedAt);
    } catch (error) {
      if (found === undefined) throw error;
      // Return the collected result anyway. The next round retries and reports the error.
    }
    return new Map([...(found ?? []), ...(await this.#awaitResult(consortium, state))]);
  }

  async #awaitResult(consortium: string, state: State): Promise<ReadonlyMap<string, Reading<IngressProbeObservation>>> {
    const until = performance.now() + this.#waitMs;
    while (state.running !== undefined && performance.now() < until) {
      await sleep(Math.min(1_000, this.#waitMs));
      // The next round reports a persistent error.
      const found = await this.#collect(consortium, state.running).catch(() => undefined);
      if (found === undefined) continue;
      state.running = undefined;
      return found;
    }
    return new Map();
  }

  isRunning(consortium: string): boolean {
    return this.#states.get(consortium)?.running !== undefined;
  }

  forget(consortium: string): void {
    this.#states.delete(consortium);
  }

  async #start(observed: Observations, namespaces: readonly string[], state: State, changedAt: number): Promise<void> {
    const now = this.#deps.now().getTime();
    if (
      state.startedAt !== undefined &&
      state.startedAt >= changedAt &&
      now - state.startedAt < MIN_INTERVAL_SECONDS * 1000
    )
      return;
    const requested = observed.consortium.declared.metadata.annotations?.[PROBE_REQUEST_ANNOTATION] ?? '';
    const { client, config } = this.#deps;
    const policies = await this.#policies([
      ...new Set([...namespaces, ...vaultNamespaces(observed), config.namespace]),
    ]);
    const versions = createHash('sha256').update(versionsOf(policies)).digest('hex');
    const pods = Map.groupBy([...targetsOf(observed), ...(await vaultsOf(observed))], ({ pod }) => pod);
    const networks = new Map([...pods].map(([uid, own]) => [uid, networkHash(requested, versions, own)]));
    state.tried = new Map([...state.tried].filter(([uid]) => pods.has(uid)));
    const next = dueFirst(networks, state.tried, now, changedAt);
    if (next === undefined) return;
    const targets = upTo(
      MAX_TARGETS,
      next.map((uid) => pods.get(uid)!),
    );
    const all = [controlTarget(), ...targets];
    const job = ingressProbeName(observed.consortium.name, now);
    const plan = {
      name: job,
      namespace: config.namespace,
      image: config.sidecarImage,
      consortium: observed.consortium.name,
    };
    const ingressProbe = withPodSettings(ingressProbeJob({ ...plan, targets: all }), config.podDefaults);
    await client.create(JOBS, ingressProbe, { fieldManager: 'quorum-operator' });
    state.running = { job, at: now, targets: all, policies };
    state.startedAt = now;
    const probedPods = new Set(targets.map(({ pod }) => pod));
    state.tried = new Map([
      ...state.tried,
      ...[...probedPods].map((uid) => [uid, { at: now, network: networks.get(uid)! }] as const),
    ]);
  }

  async #policies(namespaces: readonly string[]): Promise<NetworkPolicy[]> {
    const { client, config } = this.#deps;
    // The policies of other namespaces only trigger probes, so a namespace that cannot be read does not stop them.
    const lists = await mapConcurrently(namespaces, (namespace) =>
      client.list(NETWORKPOLICIES, { namespace }).catch((error: unknown) => {
        if (namespace !== config.namespace && error instanceof KubeApiError && error.isForbidden) return { items: [] };
        throw error;
      }),
    );
    return lists.flatMap(({ items }) => items);
  }

  async #collect(
    consortium: string,
    { job, at, targets, policies }: RunningProbe,
  ): Promise<ReadonlyMap<string, Reading<IngressProbeObservation>> | undefined> {
    const { client, config, now } = this.#deps;
    const labelSelector = `${labels.name}=${INGRESS_PROBE_NAME},${PROBED_CONSORTIUM_LABEL}=${consortium},job-name=${job}`;
    const { items } = await client.list(PODS, { namespace: config.namespace, labelSelector });
    const [pod] = items;
    const message = terminationMessage(pod);
    const late = now().getTime() - at > TIMEOUT_SECONDS * 1000;
    if (message === undefined && !late) return undefined;
    const source = { namespace: config.namespace, labels: pod?.metadata.labels ?? {}, ports: [] };
    // The policies may have changed while the Job ran.
    const egress = [policies, await this.#policies([config.namespace])].map((all) => allowedConnections(source, all));
    await client.delete(JOBS, { namespace: config.namespace, name: job }, { propagationPolicy: 'Background' });
    const findings = message === undefined ? undefined : parseFindings(message);
    if (findings === undefined) {
      const errorMessage = `probe Job ${job} in namespace ${config.namespace} reported no result: ${podState(pod)}`;
      return new Map(
        targets.flatMap(({ pod: uid }) => (uid ? [[uid, { at: now(), error: errorMessage }] as const] : [])),
      );
    }
    const checked = targets.map((one) => ({ ...one, egressDenied: !egress.every((all) => mayLeave(all, one)) }));
    return findingsByPod(checked, findings, `${pod?.metadata.name ?? job} in ${config.namespace}`, new Date(at));
  }
}

function versionsOf(policies: readonly NetworkPolicy[]): string {
  return policies
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name} ${metadata.uid} ${metadata.generation}`)
    .sort()
    .join('\n');
}

/** Hashes the triggers for probing a pod again: the request annotation, the policies and the pod's targets. */
function networkHash(requested: string, policies: string, targets: readonly Target[]): string {
  // Use the host name, because a name with many addresses may resolve differently each time.
  const tried = new Set(targets.map(({ name, address, port }) => `${name ?? address} ${port}`));
  return createHash('sha256')
    .update([requested, policies, ...tried].join('\n'))
    .digest('hex');
}

/**
 * Orders pod UIDs for probing: due pods first, then the least recently probed. Pods that are not due fill up the Job,
 * so that a small network needs one Job every ten minutes.
 * @returns undefined if no pod is due
 */
function dueFirst(
  networks: ReadonlyMap<string, string>,
  tried: ReadonlyMap<string, LastProbe>,
  now: number,
  changedAt: number,
): string[] | undefined {
  const pods = [...networks].map(([uid, network]) => {
    const last = tried.get(uid);
    const at = last?.at ?? 0;
    return { uid, at, due: last?.network !== network || at < changedAt || now - at >= INTERVAL_SECONDS * 1000 };
  });
  if (!pods.some(({ due }) => due)) return undefined;
  return pods.sort((a, b) => Number(b.due) - Number(a.due) || a.at - b.at).map(({ uid }) => uid);
}

/** Takes as many whole groups as fit, and always the first. A pod's targets are never split across Jobs. */
function upTo<T>(limit: number, groups: readonly (readonly T[])[]): T[] {
  const taken: T[] = [];
  for (const group of groups) {
    if (taken.length > 0 && taken.length + group.length > limit) break;
    taken.push(...group);
  }
  return taken;
}

/** Groups a Job's findings by pod UID. The first target is the control connection. */
export function findingsByPod(
  targets: readonly (Target & { readonly pod?: string; readonly egressDenied?: boolean })[],
  { open, closed }: IngressProbeFindings,
  from: string,
  at: Date,
): ReadonlyMap<string, Reading<IngressProbeObservation>> {
  const observed = targets.map(({ what, name, address, port, pod, egressDenied }, index) => {
    const outcome: ConnectionOutcome = open.includes(index) ? 'open' : closed.includes(index) ? 'closed' : 'filtered';
    const reach: ConnectionObservation = { what, target: name ?? address, port, outcome };
    return { pod, reach: egressDenied ? { ...reach, egressDenied } : reach };
  });
  const control = observed[0]!.reach;
  const byPod = Map.groupBy(observed.slice(1), ({ pod }) => pod ?? '');
  return new Map(
    [...byPod].map(([uid, tries]) => [uid, { at, value: { from, control, tries: tries.map(({ reach }) => reach) } }]),
  );
}

/** The control connection goes to the API server, which every pod without an egress policy can reach. */
function controlTarget(): Target {
  const address = process.env.KUBERNETES_SERVICE_HOST ?? '10.96.0.1';
  return { what: 'API server', address, port: Number(process.env.KUBERNETES_SERVICE_PORT ?? 443) };
}

/** Skips starting and stopping pods, which refuse connections whatever the policies allow. */
function listeningPods(observed: Pick<Observations, 'nodes' | 'tesseras'>) {
  return withPods(observed).filter(({ transient }) => !transient);
}

export function targetsOf(observed: Pick<Observations, 'nodes' | 'tesseras' | 'signers'>): PodTarget[] {
  const signerPods = addressedPods(deployedSigners(observed)).filter(({ transient }) => !transient);
  return [...listeningPods(observed), ...signerPods].flatMap(({ subject, pod }) =>
    portsOf(subject, observed).map(({ what, port }) => ({
      what: `${what} of ${subject.name}`,
      address: pod.address!,
      port,
      pod: pod.uid,
    })),
  );
}

/** Lists the Tesseras' vaults at their current addresses. Skips a vault whose name does not resolve. */
export async function vaultsOf(
  observed: Pick<Observations, 'nodes' | 'tesseras'>,
  resolve: (name: string) => Promise<readonly { readonly address: string }[]> = (name) => lookup(name, { all: true }),
): Promise<PodTarget[]> {
  const vaults = listeningPods(observed).flatMap(({ subject, pod }) =>
    subject.kind === 'QuorumNode'
      ? []
      : subject.declared.spec.keys.flatMap(({ vault }) =>
          vault ? [{ url: new URL(vaultLocation(vault).url), what: `vault of ${subject.name}`, pod: pod.uid }] : [],
        ),
  );
  const found = await Promise.all(
    vaults.map(async ({ url: { hostname, port }, ...vault }) => {
      const host = hostname.replace(/^\[|\]$/g, '');
      const addresses = isIP(host) ? [{ address: host }] : await resolve(host).catch(() => []);
      const one = { ...vault, name: hostname, port: Number(port || 443) };
      return addresses.slice(0, MAX_ADDRESSES).map(({ address }) => ({ ...one, address }));
    }),
  );
  return found.flat();
}

/** Namespaces of in-cluster vaults, from their Service names. The policies there control access to the vaults. */
function vaultNamespaces({ tesseras }: Pick<Observations, 'tesseras'>): string[] {
  return tesseras
    .flatMap(({ declared }) => declared.spec.keys.flatMap(({ vault }) => (vault ? [vaultLocation(vault).url] : [])))
    .flatMap((url) => /\.([^.]+)\.svc(\.|$)/.exec(new URL(url).hostname)?.[1] ?? []);
}

function portsOf(subject: WithPods, observed: Pick<Observations, 'signers'>): { what: string; port: number }[] {
  if (subject.kind !== 'TesseraNode') {
    return [
      { what: 'gateway', port: ports.gateway },
      ...(subject.kind === 'QuorumNode' ? [{ what: 'JSON-RPC', port: ports.gethHttp }] : []),
      { what: 'ops', port: ports.ops },
      // A port that is open to address ranges is left out, because the ranges may include the probe's pod.
      ...declaredListeners(subject, observed)
        .filter(({ exposure }) => exposure.proxy?.pods)
        .map(({ port }) => ({ what: `proxy port ${port}`, port })),
    ];
  }
  return [
    { what: 'P2P', port: ports.tesseraPeer },
    { what: 'Q2T', port: ports.tesseraQ2T },
  ];
}

function terminationMessage(pod: Pod | undefined): string | undefined {
  const [status] = pod?.status?.containerStatuses ?? [];
  const terminated = status?.state?.terminated;
  return terminated === undefined ? undefined : (terminated.message ?? '');
}

function podState(pod: Pod | undefined): string {
  if (pod === undefined) return 'it has no pod';
  const [status] = pod.status?.containerStatuses ?? [];
  return `${pod.status?.phase ?? 'unknown'} ${status?.state?.waiting?.reason ?? ''}`.trim();
}

function parseFindings(text: string): IngressProbeFindings | undefined {
  const { open, closed } = (parseJson(text) ?? {}) as Partial<IngressProbeFindings>;
  return Array.isArray(open) && Array.isArray(closed) ? { open, closed } : undefined;
}
