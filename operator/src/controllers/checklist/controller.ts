import type {
  ChecklistReport,
  ChecklistReportContent,
  ScopeVerdict,
} from '@quorum-operator/common/api/checklist-report.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels, objectNames, VERSION } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import {
  type Key,
  type KubeObject,
  keyOf,
  type ResourceType,
  type ResourceWithStatus,
} from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { organizationNamespace } from '../../domain/directory/claims.ts';
import type { DoorTarget } from '../../domain/gateway-client/client.ts';
import { Controller, type Outcome } from '../../runtime/controller.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { AGE } from './control.ts';
import { evaluate, type Row } from './evaluate.ts';
import { eventsOf } from './events.ts';
import { checklistMetrics } from './metrics.ts';
import type { ManagerPodSeen, NodeSeen, PodSeen, Seen, TesseraSeen } from './observations.ts';
import { Enforcement } from './observe/enforcement.ts';
import { observe } from './observe/gather.ts';
import { Outsider } from './observe/outsider.ts';
import { podsAgain } from './observe/pods-again.ts';
import { Reaches } from './observe/reaches.ts';
import { Readings } from './observe/readings.ts';
import { ChecklistRejections } from './rejections.ts';
import { HEARTBEAT_SECONDS, reportOf, saysTheSame, statusOf, storable, turnsOf, whole, withPending } from './report.ts';
import { withChecklist } from './status.ts';

/** Requeue delay of a consortium. */
const EVERY_SECONDS = 20;
/** Requeue delay while an ingress probe is running, so that its result is reported promptly. */
const SOON_SECONDS = 5;
/** Minimum time between rounds that are triggered by pod changes. */
const REST_MS = 5_000;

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
    restMs: REST_MS,
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    reconcile: async (key) => {
      const consortium = consortiums.get(key);
      return consortium === undefined ? checklist.forget(key.name) : checklist.look(consortium);
    },
  });
  return controller;
}

function consortiumOfPod({ metadata }: Pod): Key[] {
  const name = metadata.labels?.[labels.consortium];
  return name === undefined ? [] : [{ name }];
}

interface ChecklistOptions {
  /** Called when a forbidden connection opens or closes, which affects every consortium. */
  readonly onEnforcementChange?: () => void;
  readonly observe?: typeof observe;
  readonly ingressProbe?: Outsider;
}

/** Runs the checklist for every consortium. */
export class Checklist {
  readonly #deps: ControllerDeps;
  readonly #readings: Readings;
  readonly #reaches: Reaches;
  readonly #outsider: Outsider;
  readonly #enforcement = new Enforcement();
  readonly #options: ChecklistOptions;
  /** Latest report per consortium, with one row per object. The stored report may merge rows. */
  readonly #latest = new Map<string, ChecklistReportContent>();
  /** Time at which this process first reconciled each consortium, in Unix milliseconds. */
  readonly #began = new Map<string, number>();

  constructor(deps: ControllerDeps, options: ChecklistOptions = {}) {
    this.#options = options;
    this.#deps = deps;
    this.#readings = new Readings(deps.now);
    this.#reaches = new Reaches(this.#readings);
    this.#outsider = options.ingressProbe ?? new Outsider(deps);
    checklistMetrics(deps.client.metrics.registry, this.#latest);
  }

  /** Drops in-memory state. The report is garbage-collected with its Consortium. */
  forget(consortium: string): Outcome {
    this.#latest.delete(consortium);
    this.#began.delete(consortium);
    this.#outsider.forget(consortium);
    return { kind: 'done' };
  }

  async look(consortium: Consortium): Promise<Outcome> {
    const { name, deletionTimestamp } = consortium.metadata;
    if (deletionTimestamp !== undefined || consortium.spec.suspend === true) return this.forget(name);
    // Skip the report until the namespaces exist.
    if ((consortium.status?.observedGeneration ?? -1) < 0) return { kind: 'requeue', afterSeconds: EVERY_SECONDS };
    if (!this.#hasCaches(consortium)) return { kind: 'requeue', afterSeconds: 2 };
    const rejections = new ChecklistRejections();
    const seen = await this.#observe(consortium, rejections);
    const live = await this.#deps.client.get(CHECKLISTREPORTS, { name });
    const found = evaluate(seen);
    const before = this.#latest.get(name) ?? (live && whole(live, found));
    const rows = withPending(found, before, seen.now, seen.policyBreach?.at);
    await this.#tell(consortium, reportOf(rows, seen.now, before), { live, before }).catch(rejections.record);
    await this.#tellObjects(consortium, seen, rows, rejections);
    this.#readings.endRound();
    return { kind: 'requeue', afterSeconds: this.#outsider.isTrying(name) ? SOON_SECONDS : EVERY_SECONDS };
  }

  /**
   * Whether the caches of the consortium's namespaces have synced. Until then a new leader keeps the previous report,
   * because objects would appear missing. After a minute it reports anyway.
   */
  #hasCaches(consortium: Consortium): boolean {
    const { informers, now } = this.#deps;
    const { name } = consortium.metadata;
    const began = this.#began.get(name) ?? now().getTime();
    this.#began.set(name, began);
    if (now().getTime() - began > AGE.look * 1000) return true;
    return consortium.spec.organizations
      .filter(({ hosted }) => hosted)
      .every((one) => informers.isFollowing(organizationNamespace(consortium, one)));
  }

  async #observe(consortium: Consortium, rejections: ChecklistRejections): Promise<Seen> {
    const first = await (this.#options.observe ?? observe)(this.#deps, this.#readings, this.#reaches, consortium);
    let egressAt = await this.#probeEgress(first);
    this.#withProbes(first, egressAt);
    await this.#askOutsider(first, rejections);
    let seen = this.#withProbes(first, egressAt);
    if (seen.policyBreach !== undefined && seen.policyBreach.at > egressAt) {
      // The Job has just outdated this round's egress results.
      egressAt = await this.#probeEgress(first);
      seen = this.#withProbes(first, egressAt);
    }
    return podsAgain(this.#deps, seen);
  }

  /** @returns when the probes began */
  async #probeEgress(seen: Seen): Promise<Date> {
    const { doors, now } = this.#deps;
    const began = now();
    await this.#reaches.lookOut(
      seen,
      (target, targets) => doors.reach(target, targets),
      (subject, pod) => this.#target(subject, pod),
    );
    return began;
  }

  /** Adds the latest probe results, and records what they show about the enforcement of NetworkPolicies. */
  #withProbes(first: Seen, egressAt: Date): Seen {
    const probed = <T extends NodeSeen | ManagerPodSeen>(seen: T): T =>
      seen.pod !== undefined && 'value' in seen.pod ? { ...seen, ...this.#reaches.of(seen.pod.value.uid) } : seen;
    const tesseras = first.tesseras.map((tessera) => ({ ...tessera, pods: tessera.pods.map(probed) }));
    const seen = { ...first, now: this.#deps.now(), nodes: first.nodes.map(probed), tesseras };
    if (this.#enforcement.record(seen, egressAt)) this.#options.onEnforcementChange?.();
    return { ...seen, policyBreach: this.#enforcement.breach };
  }

  /**
   * Advances the ingress probe. A failure is retried in the next round and does not block the rest of the checklist.
   */
  async #askOutsider(seen: Seen, rejections: ChecklistRejections): Promise<void> {
    const of = [...seen.organizations, ...seen.tesseras].map(({ namespace }) => namespace);
    const namespaces = [...new Set(of)].filter((namespace) => namespace !== '');
    try {
      this.#reaches.tellOutsider(await this.#outsider.turn(seen, namespaces, this.#enforcement.changedAt));
    } catch (error) {
      if (rejectionOf(error)) rejections.record(error);
      this.#deps.log.warn({ err: error, consortium: seen.consortium.name }, 'Cannot run the network probe Job');
    }
  }

  #target({ namespace, name }: NodeSeen | TesseraSeen, { address }: PodSeen): DoorTarget | undefined {
    const authority = this.#deps.informers.of(CONFIGMAPS).get({ namespace, name: objectNames.organizationCa });
    const caBundle = authority?.data?.['ca.crt'];
    if (caBundle === undefined || address === undefined) return undefined;
    return { address, servername: `${name}.${namespace}.svc`, caBundle };
  }

  /** Records events for changed verdicts, and writes the report if it changed or its heartbeat is due. */
  async #tell(
    consortium: Consortium,
    report: ChecklistReportContent,
    { live, before }: { live: ChecklistReport | undefined; before: ChecklistReportContent | undefined },
  ): Promise<void> {
    const { name, uid } = consortium.metadata;
    const { client, events, now } = this.#deps;
    this.#latest.set(name, report);
    for (const { scope, note } of eventsOf(turnsOf(before, report)))
      events.event(scope === undefined ? consortium : this.#objectOf(consortium, scope), note);
    // A report dated in the future by a fast clock must not suspend the heartbeat.
    const age = Math.abs(now().getTime() - Date.parse(live?.generatedAt ?? '')) / 1000;
    const stored = storable(report);
    if (live !== undefined && saysTheSame(live, stored) && age < HEARTBEAT_SECONDS) return;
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

  /** Returns the object that a row refers to. Falls back to the Consortium for organizations and deleted objects. */
  #objectOf(consortium: Consortium, { kind, namespace, name }: ScopeVerdict): KubeObject {
    const type = kind === 'Consortium' ? undefined : TYPES[kind];
    return (type && this.#deps.informers.of(type).get({ namespace, name })) ?? consortium;
  }

  /** Updates `status.checklist` and condition Secure of each object where they changed. */
  async #tellObjects(
    consortium: Consortium,
    seen: Seen,
    rows: readonly Row[],
    rejections: ChecklistRejections,
  ): Promise<void> {
    const own = Map.groupBy(rows, ({ kind, namespace, name }) => `${kind}/${namespace}/${name}`);
    for (const { kind, namespace, name } of [...seen.nodes, ...seen.tesseras, ...seen.signers]) {
      const about = own.get(`${kind}/${namespace}/${name}`) ?? [];
      await this.#tellObject(TYPES[kind]!, { metadata: { namespace, name } }, about).catch(rejections.record);
    }
    await this.#tellObject(CONSORTIUMS, consortium, rows, rejections);
  }

  async #tellObject(
    type: ResourceType<ResourceWithStatus>,
    of: { metadata: { namespace?: string; name: string } },
    rows: readonly Row[],
    rejections?: ChecklistRejections,
  ): Promise<void> {
    const { informers, status, events, now } = this.#deps;
    // Read the object again, because its own controller may have written it since the round began.
    const object = informers.of(type).get(keyOf(of));
    const next = object && withChecklist(object, statusOf(rows), now());
    if (object === undefined || next === undefined) return;
    await status.write(type, object, rejections?.report(object, next, events, now()) ?? next);
  }
}
