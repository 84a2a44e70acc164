import { createHash } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { vaultPlace } from '@quorum-operator/common/api/tessera-vault.ts';
import { GROUP, labels, ports } from '@quorum-operator/common/base/names.ts';
import type { OutsiderFindings } from '@quorum-operator/common/contracts/evidence.ts';
import { JOBS, NETWORKPOLICIES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { withPodSettings } from '../../../domain/workload/pod-settings.ts';
import type { NodeSeen, OutsiderSeen, Reach, ReachSeen, Seen, TesseraSeen } from '../observations.ts';
import { OUTSIDER, OUTSIDER_OF, outsiderJob } from './outsider-job.ts';
import { type Target, withPods } from './reaches.ts';

/** Connections that one Job tries. */
const MOST_TARGETS = 400;
/** Addresses of one name that are tried. */
const MOST_ADDRESSES = 2;
/** Seconds after which it is tried again although nothing changed. */
const EVERY_SECONDS = 600;
/** Seconds between two Jobs, however often policies change. */
const REST_SECONDS = 20;
/** On a Consortium: any new value has connections tried at once, after a change that the operator cannot see. */
export const TRY_ANNOTATION = `${GROUP}/try-connections`;
/** Milliseconds that a turn waits for the Job that it has begun, so that a changed policy has its verdict within a minute. Longer, and what was seen before would get old. */
const WAIT_MS = 15_000;
/** Seconds after which a Job that said nothing has failed. */
const PATIENCE_SECONDS = 270;

type Deps = Pick<ControllerDeps, 'client' | 'config' | 'now'>;

type PodTarget = Target & { readonly pod: string };

interface Try {
  readonly job: string;
  readonly at: number;
  readonly targets: readonly (Target & { readonly pod?: string })[];
}

/** When a pod was tried last, and what its network looked like. */
interface Tried {
  readonly at: number;
  readonly network: string;
}

interface State {
  running?: Try | undefined;
  /** When the last Job began. */
  began?: number | undefined;
  /** By uid. */
  tried: ReadonlyMap<string, Tried>;
}

/**
 * Keeps trying connections from a pod that nobody listed: one Job at a time for each consortium. Where there are more pods than one Job can
 * try, those go first that were tried the longest ago.
 */
export class Outsider {
  readonly #deps: Deps;
  readonly #states = new Map<string, State>();
  readonly #waitMs: number;

  constructor(deps: Deps, waitMs = WAIT_MS) {
    this.#deps = deps;
    this.#waitMs = waitMs;
  }

  /**
   * Collects the result of the last Job and starts the next if one is due.
   * @param changedAt when the enforcement of policies last changed, in milliseconds since 1970; pods probed before then are due
   * @returns findings by pod UID, dated when their Job began
   */
  async turn(
    seen: Seen,
    namespaces: readonly string[],
    changedAt = 0,
  ): Promise<ReadonlyMap<string, Reading<OutsiderSeen>>> {
    const consortium = seen.consortium.name;
    const state: State = this.#states.get(consortium) ?? { tried: new Map() };
    this.#states.set(consortium, state);
    const found = state.running && (await this.#collect(consortium, state.running));
    if (state.running !== undefined && found === undefined) return new Map();
    state.running = undefined;
    try {
      await this.#start(seen, namespaces, state, changedAt);
    } catch (error) {
      if (found === undefined) throw error;
      // What was found is told all the same; the next turn starts again, and says what is wrong.
    }
    return new Map([...(found ?? []), ...(await this.#soon(consortium, state))]);
  }

  /** What the Job finds that has just begun, if it is as quick as most are. */
  async #soon(consortium: string, state: State): Promise<ReadonlyMap<string, Reading<OutsiderSeen>>> {
    const until = performance.now() + this.#waitMs;
    while (state.running !== undefined && performance.now() < until) {
      await sleep(Math.min(1_000, this.#waitMs));
      // the next turn says what is wrong
      const found = await this.#collect(consortium, state.running).catch(() => undefined);
      if (found === undefined) continue;
      state.running = undefined;
      return found;
    }
    return new Map();
  }

  /** A Job is under way, whose findings the next turn takes. */
  isTrying(consortium: string): boolean {
    return this.#states.get(consortium)?.running !== undefined;
  }

  forget(consortium: string): void {
    this.#states.delete(consortium);
  }

  async #start(seen: Seen, namespaces: readonly string[], state: State, changedAt: number): Promise<void> {
    const now = this.#deps.now().getTime();
    if (state.began !== undefined && state.began >= changedAt && now - state.began < REST_SECONDS * 1000) return;
    const asked = seen.consortium.declared.metadata.annotations?.[TRY_ANNOTATION] ?? '';
    const policies = await this.#policies([...new Set([...namespaces, ...vaultNamespaces(seen)])]);
    const pods = Map.groupBy([...targetsOf(seen), ...(await vaultsOf(seen))], ({ pod }) => pod);
    const networks = new Map([...pods].map(([uid, own]) => [uid, networkOf(asked, policies, own)]));
    // A pod that is gone is tried no more.
    state.tried = new Map([...state.tried].filter(([uid]) => pods.has(uid)));
    const next = dueFirst(networks, state.tried, now, changedAt);
    if (next === undefined) return;
    const targets = upTo(
      MOST_TARGETS,
      next.map((uid) => pods.get(uid)!),
    );
    const { client, config } = this.#deps;
    const all = [controlTarget(), ...targets];
    const job = `${OUTSIDER}-${seen.consortium.name}-${now.toString(36)}`;
    const plan = {
      name: job,
      namespace: config.namespace,
      image: config.sidecarImage,
      consortium: seen.consortium.name,
    };
    const outsider = withPodSettings(outsiderJob({ ...plan, targets: all }), config.podDefaults);
    await client.create(JOBS, outsider, { fieldManager: 'quorum-operator' });
    state.running = { job, at: now, targets: all };
    state.began = now;
    const trying = new Set(targets.map(({ pod }) => pod));
    state.tried = new Map([
      ...state.tried,
      ...[...trying].map((uid) => [uid, { at: now, network: networks.get(uid)! }] as const),
    ]);
  }

  /** Names and versions of everything that says who may connect to whom. */
  async #policies(namespaces: readonly string[]): Promise<string> {
    const { client } = this.#deps;
    const lists = await Promise.all(namespaces.map((namespace) => client.list(NETWORKPOLICIES, { namespace })));
    const policies = lists.flatMap(({ items }) =>
      items.map(({ metadata }) => `${metadata.namespace}/${metadata.name} ${metadata.uid} ${metadata.generation}`),
    );
    return policies.sort().join('\n');
  }

  async #collect(
    consortium: string,
    { job, at, targets }: Try,
  ): Promise<ReadonlyMap<string, Reading<OutsiderSeen>> | undefined> {
    const { client, config, now } = this.#deps;
    const labelSelector = `${labels.name}=${OUTSIDER},${OUTSIDER_OF}=${consortium},job-name=${job}`;
    const { items } = await client.list(PODS, { namespace: config.namespace, labelSelector });
    const [pod] = items;
    const message = terminationMessage(pod);
    const late = now().getTime() - at > PATIENCE_SECONDS * 1000;
    if (message === undefined && !late) return undefined;
    await client.delete(JOBS, { namespace: config.namespace, name: job }, { propagationPolicy: 'Background' });
    const findings = message === undefined ? undefined : parseFindings(message);
    if (findings === undefined) {
      const why = `probe Job ${job} in namespace ${config.namespace} reported no result: ${podState(pod)}`;
      return new Map(targets.flatMap(({ pod: uid }) => (uid ? [[uid, { at: now(), error: why }] as const] : [])));
    }
    return told(targets, findings, `${pod?.metadata.name ?? job} in ${config.namespace}`, new Date(at));
  }
}

/** By what a pod has to be tried anew: somebody asked, a policy changed, or it has other addresses. */
function networkOf(asked: string, policies: string, targets: readonly Target[]): string {
  // A name that stands for many addresses gives others each time.
  const tried = new Set(targets.map(({ name, address, port }) => `${name ?? address} ${port}`));
  return createHash('sha256')
    .update([asked, policies, ...tried].join('\n'))
    .digest('hex');
}

/**
 * Pods in the order in which they are to be tried, by uid: those that are due, and of all the one that was tried the longest ago. One that is
 * not due fills a Job up, so that a small network has one Job every ten minutes.
 * @returns undefined while none is due
 */
function dueFirst(
  networks: ReadonlyMap<string, string>,
  tried: ReadonlyMap<string, Tried>,
  now: number,
  changedAt: number,
): string[] | undefined {
  const pods = [...networks].map(([uid, network]) => {
    const last = tried.get(uid);
    const at = last?.at ?? 0;
    return { uid, at, due: last?.network !== network || at < changedAt || now - at >= EVERY_SECONDS * 1000 };
  });
  if (!pods.some(({ due }) => due)) return undefined;
  return pods.sort((a, b) => Number(b.due) - Number(a.due) || a.at - b.at).map(({ uid }) => uid);
}

/** As many whole groups as there is room for, the first one always: of a pod everything is tried, or nothing. */
function upTo<T>(most: number, groups: readonly (readonly T[])[]): T[] {
  const taken: T[] = [];
  for (const group of groups) {
    if (taken.length > 0 && taken.length + group.length > most) break;
    taken.push(...group);
  }
  return taken;
}

/** What the findings say of each pod. */
export function told(
  targets: readonly (Target & { readonly pod?: string })[],
  { open, closed }: OutsiderFindings,
  from: string,
  at: Date,
): ReadonlyMap<string, Reading<OutsiderSeen>> {
  const seen = targets.map(({ what, name, address, port, pod }, index) => {
    const outcome: Reach = open.includes(index) ? 'open' : closed.includes(index) ? 'closed' : 'filtered';
    return { pod, reach: { what, target: name ?? address, port, outcome } satisfies ReachSeen };
  });
  const control = seen[0]!.reach;
  const byPod = Map.groupBy(seen.slice(1), ({ pod }) => pod ?? '');
  return new Map(
    [...byPod].map(([uid, tries]) => [uid, { at, value: { from, control, tries: tries.map(({ reach }) => reach) } }]),
  );
}

/** The API server: every pod reaches it that is not closed in. */
function controlTarget(): Target {
  const address = process.env.KUBERNETES_SERVICE_HOST ?? '10.96.0.1';
  return { what: 'API server', address, port: Number(process.env.KUBERNETES_SERVICE_PORT ?? 443) };
}

/** Where nobody listens yet, a connection is refused whatever the policies say. */
function listeningPods(seen: Pick<Seen, 'nodes' | 'tesseras'>) {
  return withPods(seen).filter(({ transient }) => !transient);
}

/** Ports that are nobody's business outside of what policies list. */
export function targetsOf(seen: Pick<Seen, 'nodes' | 'tesseras'>): PodTarget[] {
  return listeningPods(seen).flatMap(({ subject, pod }) =>
    portsOf(subject).map(({ what, port }) => ({
      what: `${what} of ${subject.name}`,
      address: pod.address!,
      port,
      pod: pod.uid,
    })),
  );
}

/**
 * The vaults of transaction managers, by the addresses that their names have now. One whose name nobody knows is left out.
 * @param resolve gives all addresses of a name
 */
export async function vaultsOf(
  seen: Pick<Seen, 'nodes' | 'tesseras'>,
  resolve: (name: string) => Promise<readonly { readonly address: string }[]> = (name) => lookup(name, { all: true }),
): Promise<PodTarget[]> {
  const vaults = listeningPods(seen).flatMap(({ subject, pod }) =>
    subject.kind === 'QuorumNode'
      ? []
      : subject.declared.spec.keys.flatMap(({ vault }) =>
          vault ? [{ url: new URL(vaultPlace(vault).url), what: `vault of ${subject.name}`, pod: pod.uid }] : [],
        ),
  );
  const found = await Promise.all(
    vaults.map(async ({ url: { hostname, port }, ...vault }) => {
      const host = hostname.replace(/^\[|\]$/g, '');
      const addresses = isIP(host) ? [{ address: host }] : await resolve(host).catch(() => []);
      const one = { ...vault, name: hostname, port: Number(port || 443) };
      return addresses.slice(0, MOST_ADDRESSES).map(({ address }) => ({ ...one, address }));
    }),
  );
  return found.flat();
}

/** Namespaces of vaults in this cluster, by the names of their Services: policies there say who reaches them. */
function vaultNamespaces({ tesseras }: Pick<Seen, 'tesseras'>): string[] {
  return tesseras
    .flatMap(({ declared }) => declared.spec.keys.flatMap(({ vault }) => (vault ? [vaultPlace(vault).url] : [])))
    .flatMap((url) => /\.([^.]+)\.svc(\.|$)/.exec(new URL(url).hostname)?.[1] ?? []);
}

function portsOf(subject: NodeSeen | TesseraSeen): { what: string; port: number }[] {
  if (subject.kind === 'QuorumNode') {
    return [
      { what: 'gateway', port: ports.door },
      { what: 'JSON-RPC', port: ports.gethHttp },
      { what: 'ops', port: ports.ops },
    ];
  }
  return [
    { what: 'P2P', port: ports.tesseraPeer },
    { what: 'Q2T', port: ports.tesseraQ2T },
  ];
}

function terminationMessage(pod: KubeObject | undefined): string | undefined {
  const [status] = (pod?.status?.containerStatuses ?? []) as { state?: { terminated?: { message?: string } } }[];
  const terminated = status?.state?.terminated;
  return terminated === undefined ? undefined : (terminated.message ?? '');
}

function podState(pod: KubeObject | undefined): string {
  if (pod === undefined) return 'it has no pod';
  const [status] = (pod.status?.containerStatuses ?? []) as { state?: { waiting?: { reason?: string } } }[];
  return `${pod.status?.phase ?? 'unknown'} ${status?.state?.waiting?.reason ?? ''}`.trim();
}

function parseFindings(text: string): OutsiderFindings | undefined {
  try {
    const { open, closed } = JSON.parse(text) as OutsiderFindings;
    return Array.isArray(open) && Array.isArray(closed) ? { open, closed } : undefined;
  } catch {
    return undefined;
  }
}
