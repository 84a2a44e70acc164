import type {
  ChecklistReport,
  ChecklistReportContent,
  ScopeVerdict,
} from '@quorum-operator/common/api/checklist-report.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels, VERSION } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { NAMESPACES, PODS } from '@quorum-operator/common/kube/resources.ts';
import {
  type Key,
  type KubeObject,
  keyOf,
  type ResourceType,
  type ResourceWithStatus,
} from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { organizationNamespace } from '../../domain/directory/claims.ts';
import { CHECKLIST_STATUS } from '../../domain/status-writer.ts';
import { podTarget } from '../../domain/workload/pod-status/gateway-target.ts';
import { Controller, type Outcome } from '../../runtime/controller.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { clearRejected } from './clear-rejected.ts';
import { MAX_AGE } from './control.ts';
import { evaluate, type Row } from './evaluate.ts';
import { causeEventsOf, eventsOf } from './events.ts';
import { afterWaking, withoutObservations } from './hibernated.ts';
import { checklistMetrics } from './metrics.ts';
import type { Observations, ReplicaObservation } from './observations.ts';
import { observe } from './observe/gather.ts';
import { ProbeResults } from './observe/probe-results.ts';
import { Readings } from './observe/readings.ts';
import { refreshPods } from './observe/refresh-pods.ts';
import { probeBackups } from './probes/backups.ts';
import { Enforcement } from './probes/enforcement.ts';
import { IngressProbe } from './probes/ingress-probe.ts';
import { ChecklistRejections } from './rejections.ts';
import {
  expandMergedRows,
  HEARTBEAT_SECONDS,
  hasSameVerdicts,
  reportOf,
  statusOf,
  storable,
  verdictChanges,
  withPending,
} from './report.ts';
import { describeNetwork } from './report-network/describe.ts';
import { withChecklist } from './status.ts';

const INTERVAL_SECONDS = 20;
/** Requeue delay while an ingress probe is running, so that its result is reported promptly. */
const PROBING_INTERVAL_SECONDS = 5;
/** Minimum time between rounds that are triggered by pod changes. */
const MIN_INTERVAL_MS = 5_000;
/** A round sends about five requests per organization. */
const MIN_INTERVAL_MS_PER_ORGANIZATION = 60;

const TYPES: Readonly<Record<string, ResourceType<ResourceWithStatus>>> = {
  Consortium: CONSORTIUMS,
  QuorumNode: QUORUMNODES,
  TesseraNode: TESSERANODES,
  HsmSigner: HSMSIGNERS,
};

/** Evaluates every consortium periodically, and publishes the results as a report, status, events and metrics. */
export function checklistController(deps: ControllerDeps): Controller {
  const consortiums = deps.informers.of(CONSORTIUMS);
  const checklist = new Checklist(deps, {
    onEnforcementChange: () => {
      for (const consortium of consortiums.list()) controller.enqueue(keyOf(consortium));
    },
  });
  const controller: Controller = new Controller({
    name: 'checklist',
    primary: consortiums,
    watches: [
      { informer: deps.informers.of(PODS), keys: consortiumOfPod },
      // A backup has finished, or a user has requested a check of its destination.
      {
        informer: deps.informers.of(QUORUMBACKUPS),
        keys: ({ spec }) => [{ name: spec.consortiumRef.name }],
      },
    ],
    debounceMs: (key) =>
      Math.max(
        MIN_INTERVAL_MS,
        MIN_INTERVAL_MS_PER_ORGANIZATION * (consortiums.get(key)?.spec.organizations.length ?? 0),
      ),
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    reconcile: async (key) => {
      const consortium = consortiums.get(key);
      return consortium === undefined ? checklist.forget(key.name) : checklist.reconcile(consortium);
    },
  });
  return controller;
}

function consortiumOfPod({ metadata }: Pod): Key[] {
  const name = metadata.labels?.[labels.consortium];
  return name === undefined ? [] : [{ name }];
}

function specVersion({ metadata }: KubeObject): string {
  return `${metadata.uid}/${metadata.generation}`;
}

interface ChecklistOptions {
  /** Called when a forbidden connection opens or closes, which affects every consortium. */
  readonly onEnforcementChange?: () => void;
  readonly observe?: typeof observe;
  readonly ingressProbe?: IngressProbe;
}

export class Checklist {
  readonly #deps: ControllerDeps;
  readonly #readings: Readings;
  readonly #probeResults: ProbeResults;
  readonly #ingressProbe: IngressProbe;
  readonly #enforcement = new Enforcement();
  readonly #options: ChecklistOptions;
  /** Latest report per consortium, with one row per object. The stored report may merge rows. */
  readonly #latest = new Map<string, ChecklistReportContent>();
  /** Time at which this process first reconciled each consortium, in Unix milliseconds. */
  readonly #firstReconciledAt = new Map<string, number>();

  constructor(deps: ControllerDeps, options: ChecklistOptions = {}) {
    this.#options = options;
    this.#deps = deps;
    this.#readings = new Readings(deps.now);
    this.#probeResults = new ProbeResults(this.#readings);
    this.#ingressProbe = options.ingressProbe ?? new IngressProbe(deps);
    checklistMetrics(deps.client.metrics.registry, this.#latest);
  }

  /** Drops in-memory state. The report is garbage-collected with its Consortium. */
  forget(consortium: string): Outcome {
    this.#latest.delete(consortium);
    this.#firstReconciledAt.delete(consortium);
    this.#ingressProbe.forget(consortium);
    return { kind: 'done' };
  }

  async reconcile(consortium: Consortium): Promise<Outcome> {
    const { name, deletionTimestamp } = consortium.metadata;
    // A suspended Consortium is checked too: its pods keep running, and nothing repairs their policies.
    if (deletionTimestamp !== undefined) return this.forget(name);
    // Skip the report until the namespaces exist.
    if ((consortium.status?.observedGeneration ?? -1) < 0) return { kind: 'requeue', afterSeconds: INTERVAL_SECONDS };
    if (!this.#hasCaches(consortium)) return { kind: 'requeue', afterSeconds: 2 };
    const rejections = new ChecklistRejections();
    const specs = this.#specVersions(consortium);
    const read = await (this.#options.observe ?? observe)(this.#deps, this.#readings, this.#probeResults, consortium);
    const hibernates = isHibernating(consortium);
    if (hibernates) this.#ingressProbe.forget(name);
    const observed = hibernates ? read : await this.#probe(read, rejections);
    const live = await this.#deps.client.get(CHECKLISTREPORTS, { name });
    const found = evaluate(observed);
    const before = this.#latest.get(name) ?? (live && expandMergedRows(live, found));
    const known = hibernates ? withoutObservations(found, name) : afterWaking(found, name, before);
    const rows = withPending(known, before, observed.now, observed.policyBreach?.at);
    const clusterId = this.#deps.informers.of(NAMESPACES).get({ name: 'kube-system' })?.metadata.uid;
    const network = describeNetwork(consortium, observed, { operator: this.#deps.config, clusterId });
    await this.#writeReport(consortium, { ...reportOf(rows, observed.now, before), network }, { live, before }).catch(
      rejections.record,
    );
    await this.#writeStatuses(consortium, observed, rows, specs, rejections);
    this.#readings.endRound();
    return {
      kind: 'requeue',
      afterSeconds: this.#ingressProbe.isRunning(name) ? PROBING_INTERVAL_SECONDS : INTERVAL_SECONDS,
    };
  }

  /**
   * Whether the caches of the consortium's namespaces have synced. Until then a new leader keeps the previous report,
   * because objects would appear missing. After a minute it reports anyway.
   */
  #hasCaches(consortium: Consortium): boolean {
    const { informers, now } = this.#deps;
    const { name } = consortium.metadata;
    const startedAt = this.#firstReconciledAt.get(name) ?? now().getTime();
    this.#firstReconciledAt.set(name, startedAt);
    if (now().getTime() - startedAt > MAX_AGE.observation * 1000) return true;
    const degraded = new Set(consortium.status?.organizations?.flatMap((one) => (one.problem ? one.name : [])));
    return consortium.spec.organizations
      .filter((one) => one.hosted && !degraded.has(one.name))
      .every((one) => informers.isFollowing(organizationNamespace(consortium, one)));
  }

  /** Identifies the specs that a round is about to check. */
  #specVersions(consortium: Consortium): ReadonlySet<string> {
    const types: ResourceType[] = [QUORUMNODES, TESSERANODES, HSMSIGNERS];
    return new Set([consortium, ...types.flatMap((type) => this.#deps.informers.of(type).list())].map(specVersion));
  }

  async #probe(read: Observations, rejections: ChecklistRejections): Promise<Observations> {
    const first = await probeBackups(this.#deps, this.#readings, read);
    let egressAt = await this.#probeEgress(first);
    this.#withProbes(first, egressAt);
    await this.#probeIngress(first, rejections);
    let observed = this.#withProbes(first, egressAt);
    if (observed.policyBreach !== undefined && observed.policyBreach.at > egressAt) {
      // The Job has just outdated this round's egress results.
      egressAt = await this.#probeEgress(first);
      observed = this.#withProbes(first, egressAt);
    }
    return refreshPods(this.#deps, observed);
  }

  /** @returns when the probes began */
  async #probeEgress(observed: Observations): Promise<Date> {
    const { gateways, now } = this.#deps;
    const startedAt = now();
    await this.#probeResults.probeEgress(
      observed,
      (target, targets) => gateways.reach(target, targets),
      (subject, pod) => podTarget(this.#deps.informers, subject, pod.address),
    );
    return startedAt;
  }

  /** Also records what the probe results show about the enforcement of NetworkPolicies. */
  #withProbes(first: Observations, egressAt: Date): Observations {
    const probed = <T extends ReplicaObservation>(observed: T): T =>
      observed.pod !== undefined && 'value' in observed.pod
        ? { ...observed, ...this.#probeResults.of(observed.pod.value.uid) }
        : observed;
    const tesseras = first.tesseras.map((tessera) => ({ ...tessera, pods: tessera.pods.map(probed) }));
    const signers = first.signers.map((signer) => ({ ...signer, gateways: signer.gateways.map(probed) }));
    const observed = { ...first, now: this.#deps.now(), nodes: first.nodes.map(probed), tesseras, signers };
    if (this.#enforcement.record(observed, egressAt)) this.#options.onEnforcementChange?.();
    return { ...observed, policyBreach: this.#enforcement.breach };
  }

  /** A failure is retried in the next round and does not block the rest of the checklist. */
  async #probeIngress(observed: Observations, rejections: ChecklistRejections): Promise<void> {
    const of = [...observed.organizations, ...observed.tesseras].map(({ namespace }) => namespace);
    // A namespace that is not prepared has no pods to probe, and reading it would fail the probe for all.
    const namespaces = [...new Set(of)].filter((namespace) => this.#deps.informers.isFollowing(namespace));
    try {
      this.#probeResults.recordIngress(
        await this.#ingressProbe.advance(observed, namespaces, this.#enforcement.changedAt),
      );
    } catch (error) {
      if (rejectionOf(error)) rejections.record(error);
      this.#deps.log.warn({ err: error, consortium: observed.consortium.name }, 'Cannot run the network probe Job');
    }
  }

  async #writeReport(
    consortium: Consortium,
    report: ChecklistReportContent,
    { live, before }: { live: ChecklistReport | undefined; before: ChecklistReportContent | undefined },
  ): Promise<void> {
    const { name, uid } = consortium.metadata;
    const { client, events, now } = this.#deps;
    this.#latest.set(name, report);
    const changes = [...causeEventsOf(before, report), ...eventsOf(verdictChanges(before, report))];
    for (const { scope, note } of isHibernating(consortium) ? [] : changes)
      events.event(scope === undefined ? consortium : this.#objectOf(consortium, scope), note);
    // A report dated in the future by a fast clock must not suspend the heartbeat.
    const age = Math.abs(now().getTime() - Date.parse(live?.generatedAt ?? '')) / 1000;
    const stored = storable(report);
    if (live !== undefined && hasSameVerdicts(live, stored) && age < HEARTBEAT_SECONDS) return;
    const owner = { apiVersion: `${GROUP}/${VERSION}`, kind: 'Consortium', name, uid: uid ?? '' };
    await client.apply(
      CHECKLISTREPORTS,
      {
        apiVersion: `${GROUP}/${VERSION}`,
        kind: CHECKLISTREPORTS.kind,
        metadata: { name, labels: { [labels.managedBy]: 'quorum-operator' }, ownerReferences: [owner] },
        ...stored,
      },
      { fieldManager: 'quorum-operator' },
    );
  }

  /** Falls back to the Consortium for organizations and deleted objects. */
  #objectOf(
    consortium: Consortium,
    { kind, namespace, name }: Pick<ScopeVerdict, 'kind' | 'namespace' | 'name'>,
  ): KubeObject {
    const type = kind === 'Consortium' ? undefined : TYPES[kind];
    return (type && this.#deps.informers.of(type).get({ namespace, name })) ?? consortium;
  }

  async #writeStatuses(
    consortium: Consortium,
    observed: Observations,
    rows: readonly Row[],
    specs: ReadonlySet<string>,
    rejections: ChecklistRejections,
  ): Promise<void> {
    const own = Map.groupBy(rows, ({ kind, namespace, name }) => `${kind}/${namespace}/${name}`);
    await mapConcurrently(
      [...observed.nodes, ...observed.tesseras, ...observed.signers],
      async ({ kind, namespace, name }) => {
        const about = own.get(`${kind}/${namespace}/${name}`) ?? [];
        await this.#writeStatus(TYPES[kind]!, { metadata: { namespace, name } }, about, specs).catch(rejections.record);
      },
    );
    await clearRejected(this.#deps, consortium.metadata.name).catch(rejections.record);
    await this.#writeStatus(CONSORTIUMS, consortium, rows, specs, rejections);
  }

  async #writeStatus(
    type: ResourceType<ResourceWithStatus>,
    of: { metadata: { namespace?: string; name: string } },
    rows: readonly Row[],
    specs: ReadonlySet<string>,
    rejections?: ChecklistRejections,
  ): Promise<void> {
    const { informers, status, events, now } = this.#deps;
    // Read the object again, because its own controller may have written it since the round began.
    const object = informers.of(type).get(keyOf(of));
    const next = object && withChecklist(object, statusOf(rows), now());
    // Condition Secure must not claim a generation that this round did not check.
    if (object === undefined || next === undefined || !specs.has(specVersion(object))) return;
    await status.write(type, object, rejections?.report(object, next, events, now()) ?? next, CHECKLIST_STATUS);
  }
}
