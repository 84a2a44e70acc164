import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { FIELD_MANAGER, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type {
  Job,
  KubeNode,
  Namespace,
  PersistentVolumeClaim,
  Pod,
  Secret,
  ServiceAccount,
} from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  DEPLOYMENTS,
  JOBS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  NODES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  PODS,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  ROLES,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, type ResourceType, typeName } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import { keepForeignFields } from '../runtime/additions.ts';
import { Informer, type InformerOptions, type InformerView } from '../runtime/informer.ts';
import { NamespacedView } from '../runtime/namespaced-view.ts';
import type { StoreReader } from '../runtime/store.ts';
import { removalTaints } from './node-drain.ts';

export const CLUSTER_WIDE: readonly ResourceType[] = [
  CONSORTIUMS,
  QUORUMNODES,
  TESSERANODES,
  HSMSIGNERS,
  QUORUMBACKUPS,
  NAMESPACES,
  NODES,
];

/** Watched through each namespace's RoleBinding. Only objects with the operator's managed-by label are cached. */
export const PER_NAMESPACE: readonly ResourceType[] = [
  SECRETS,
  CONFIGMAPS,
  SERVICES,
  STATEFULSETS,
  DEPLOYMENTS,
  PODS,
  JOBS,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  ROLES,
  ROLEBINDINGS,
  SERVICEACCOUNTS,
  RESOURCEQUOTAS,
  LIMITRANGES,
];

/** RBAC takes a moment to apply in a new namespace, so the first retries are quick. */
const NAMESPACE_TIMES = { backoffMs: 200 };

/** Minimum interval between forced retries of a namespace's informers. */
const KICK_MS = 2_000;

/** The part of `Informers` that lookups need. The plugin provides it from manifests. */
export interface Caches {
  of<T extends KubeObject>(type: ResourceType<T>): StoreReader<T>;
}

export interface InformersOptions {
  log?: Logger;
  clusterWide?: readonly ResourceType[];
  perNamespace?: readonly ResourceType[];
  /** Overrides the reflectors' timing in tests. */
  times?: InformerOptions['times'];
}

interface FollowedNamespace {
  informers: Informer[];
  stop: AbortController;
  kickedAt: number;
}

/** The operator's caches, one per type. Each covers the whole cluster or the namespaces of hosted organizations. */
export class Informers {
  readonly #client: KubeClient;
  readonly #options: InformersOptions;
  readonly #clusterWide = new Map<string, Informer>();
  readonly #perNamespace = new Map<string, NamespacedView>();
  readonly #namespaces = new Map<string, FollowedNamespace>();
  #signal: AbortSignal | undefined;

  constructor(client: KubeClient, options: InformersOptions = {}) {
    this.#client = client;
    this.#options = options;
    for (const type of options.clusterWide ?? CLUSTER_WIDE) {
      const transform = type === NODES ? { transform: (node: KubeObject) => slimNode(node as KubeNode) } : {};
      this.#clusterWide.set(typeName(type), new Informer(client, type, this.#informerOptions(transform)));
    }
    for (const type of options.perNamespace ?? PER_NAMESPACE) {
      this.#perNamespace.set(typeName(type), new NamespacedView(type, client.metrics));
    }
  }

  /** @throws Error if the type is not watched */
  of<T extends KubeObject>(type: ResourceType<T>): InformerView<T> {
    const name = typeName(type);
    const view = this.#clusterWide.get(name) ?? this.#perNamespace.get(name);
    if (view === undefined) {
      const known = [...this.#clusterWide.keys(), ...this.#perNamespace.keys()];
      throw new Error(`${name} are not cached. Read them with the client. Cached types: ${known.join(', ')}.`);
    }
    return view as unknown as InformerView<T>;
  }

  /** Updates the cache of a cluster-wide type ahead of its watch. */
  advance(type: ResourceType, object: KubeObject): void {
    this.#clusterWide.get(typeName(type))?.advance(object);
  }

  get consortiums(): InformerView<Consortium> {
    return this.of(CONSORTIUMS);
  }

  get quorumNodes(): InformerView<QuorumNode> {
    return this.of(QUORUMNODES);
  }

  get tesseraNodes(): InformerView<TesseraNode> {
    return this.of(TESSERANODES);
  }

  get hsmSigners(): InformerView<HsmSigner> {
    return this.of(HSMSIGNERS);
  }

  get namespaces(): InformerView<Namespace> {
    return this.of(NAMESPACES);
  }

  get secrets(): InformerView<Secret> {
    return this.of(SECRETS);
  }

  get pods(): InformerView<Pod> {
    return this.of(PODS);
  }

  get jobs(): InformerView<Job> {
    return this.of(JOBS);
  }

  get persistentVolumeClaims(): InformerView<PersistentVolumeClaim> {
    return this.of(PERSISTENTVOLUMECLAIMS);
  }

  get serviceAccounts(): InformerView<ServiceAccount> {
    return this.of(SERVICEACCOUNTS);
  }

  /** Resolves when the cluster-wide caches have synced. */
  get synced(): Promise<void> {
    return Promise.all([...this.#clusterWide.values()].map(({ synced }) => synced)).then(() => undefined);
  }

  get hasSynced(): boolean {
    return [...this.#clusterWide.values()].every(({ hasSynced }) => hasSynced);
  }

  /** Names of the cluster-wide caches that have not synced, for /readyz. */
  get waitingFor(): string[] {
    return [...this.#clusterWide].filter(([, { hasSynced }]) => !hasSynced).map(([name]) => name);
  }

  /** Also starts the caches of namespaces that are added later. All stop when the signal aborts. */
  start(signal: AbortSignal): void {
    this.#signal = signal;
    for (const informer of this.#clusterWide.values()) {
      void informer.start(signal);
    }
    for (const namespace of this.#namespaces.values()) {
      this.#run(namespace, signal);
    }
    // Watches of a deleted namespace would be retried and refused forever, because its RoleBinding is gone.
    const stop = this.#clusterWide.get(typeName(NAMESPACES))?.onChange(({ type, object }) => {
      if (type === 'deleted') this.removeNamespace(object.metadata.name);
    });
    signal.addEventListener('abort', () => stop?.(), { once: true });
  }

  /** Whether the namespace's caches have synced, so that a missing managed object does not exist. */
  isFollowing(namespace: string): boolean {
    return this.#namespaces.get(namespace)?.informers.every(({ hasSynced }) => hasSynced) === true;
  }

  /**
   * Caches a namespace's managed objects, and resolves once synced. Idempotent and cheap enough for every reconcile.
   * @throws Error with the cause after `timeoutMs`; the caches keep retrying, so call it again
   */
  async addNamespace(namespace: string, timeoutMs = 20_000): Promise<void> {
    const followed = this.#namespaces.get(namespace) ?? this.#follow(namespace);
    const waiting = followed.informers.filter(({ hasSynced }) => !hasSynced);
    // Retry synced caches too. They may be failing because the namespace was deleted and recreated.
    if (Date.now() - followed.kickedAt > KICK_MS) {
      followed.kickedAt = Date.now();
      for (const informer of followed.informers) {
        informer.kick();
      }
    }
    if (waiting.length === 0) {
      return;
    }
    followed.stop.signal.throwIfAborted(); // stopped caches never sync
    const removed = new Promise<void>((resolve) => followed.stop.signal.addEventListener('abort', () => resolve()));
    const settled = Promise.race([Promise.all(waiting.map(({ synced }) => synced)), removed]);
    await withTimeout(settled, timeoutMs, () => notFollowed(namespace, waiting, timeoutMs));
  }

  /** Stops following a namespace and drops its objects without emitting delete events. */
  removeNamespace(namespace: string): void {
    const followed = this.#namespaces.get(namespace);
    if (followed === undefined) {
      return;
    }
    this.#namespaces.delete(namespace);
    followed.stop.abort();
    for (const view of this.#perNamespace.values()) {
      view.remove(namespace);
    }
  }

  #follow(namespace: string): FollowedNamespace {
    const informers = [...this.#perNamespace.values()].map((view) => {
      const labelSelector = `${labels.managedBy}=${MANAGED_BY}`;
      const times = { ...NAMESPACE_TIMES, ...this.#options.times };
      const informer = new Informer(
        this.#client,
        view.type,
        this.#informerOptions({ namespace, labelSelector, times, transform: keepForeignFields(FIELD_MANAGER) }),
      );
      view.add(namespace, informer);
      return informer;
    });
    const followed: FollowedNamespace = { informers, stop: new AbortController(), kickedAt: Date.now() };
    this.#namespaces.set(namespace, followed);
    if (this.#signal !== undefined) {
      this.#run(followed, this.#signal);
    }
    return followed;
  }

  #run({ informers, stop }: FollowedNamespace, signal: AbortSignal): void {
    const end = () => stop.abort();
    signal.addEventListener('abort', end, { once: true });
    stop.signal.addEventListener('abort', () => signal.removeEventListener('abort', end), { once: true });
    if (signal.aborted) {
      end();
    }
    for (const informer of informers) {
      void informer.start(stop.signal);
    }
  }

  #informerOptions(options: InformerOptions): InformerOptions {
    const { log, times } = this.#options;
    return { ...(log === undefined ? {} : { log }), ...(times === undefined ? {} : { times }), ...options };
  }
}

const TOPOLOGY_LABELS = new Set(['topology.kubernetes.io/region', 'topology.kubernetes.io/zone']);

/** Reduces a cached Node to its region, its zone and its drain state. */
function slimNode(node: KubeNode): KubeNode {
  const { name, uid, resourceVersion, deletionTimestamp, labels: nodeLabels = {} } = node.metadata;
  const topology = Object.fromEntries(Object.entries(nodeLabels).filter(([label]) => TOPOLOGY_LABELS.has(label)));
  return {
    apiVersion: node.apiVersion,
    kind: node.kind,
    metadata: {
      name,
      labels: topology,
      ...(uid ? { uid } : {}),
      ...(resourceVersion ? { resourceVersion } : {}),
      ...(deletionTimestamp ? { deletionTimestamp } : {}),
    },
    spec: { unschedulable: node.spec?.unschedulable === true, taints: removalTaints(node) },
  };
}

function notFollowed(namespace: string, waiting: readonly Informer[], timeoutMs: number): Error {
  const late = waiting.find(({ hasSynced, lastError }) => !hasSynced && lastError !== undefined);
  const names = waiting.filter(({ hasSynced }) => !hasSynced).map(({ type }) => typeName(type));
  const cause = late?.lastError instanceof Error ? `: ${late.lastError.message}` : '';
  return new Error(
    `The caches of namespace ${namespace} have not synced after ${timeoutMs / 1000} s (${names.join(', ')})${cause}. ` +
      'The operator needs its RoleBinding in that namespace.',
  );
}
