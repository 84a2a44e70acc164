import type { QuorumNode, QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { isRestartRequested } from '@quorum-operator/common/api/restart-request.ts';
import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../domain/deps.ts';
import { type GatewayReading, GatewayWatch, POLL_MS } from '../../domain/gateway-client/gateway-watch.ts';
import { hibernatingConsortium, unlessHibernating } from '../../domain/hibernation/gate.ts';
import { wasScaledDown } from '../../domain/hibernation/workloads.ts';
import { requireRestoredVolumes } from '../../domain/retention/restored-volumes.ts';
import type { ConsortiumLock } from '../../domain/rollout/consortium-lock.ts';
import { PairedStops } from '../../domain/rollout/paired-stops.ts';
import type { Rollout } from '../../domain/rollout/rules.ts';
import type { RemovalLock } from '../../domain/voting/removal-lock.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { otherHolder, requireName } from '../../domain/workload/children/require-name.ts';
import { gatewayTarget } from '../../domain/workload/pod-status/gateway-target.ts';
import { podIsReady, podName, podRevision } from '../../domain/workload/pod-status/pod.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import { isTrue } from '../../runtime/conditions.ts';
import type { Outcome, ReconcileContext } from '../../runtime/controller.ts';
import type { EventNote } from '../../runtime/events.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { applyAdoption, decideAdoption } from './adoption/adoption.ts';
import { type Assessment, applyChildren, applyNodeKey, removeUnused } from './apply.ts';
import { decide } from './decide.ts';
import { Deletion } from './deletion.ts';
import { copyRequest, gather } from './gather.ts';
import { IntegrityWatch } from './health-integrity.ts';
import { type NodeObservation, orphansChildren, waitsForTurn } from './observation.ts';
import { PeerConnector } from './peer-connector.ts';
import { aboveRejections, type Progress, report, reportRemoval } from './report.ts';
import { readLiveClaims, volumesOf } from './retention.ts';
import { Rollouts } from './rollout/rollouts.ts';
import { Stops } from './rollout/stops.ts';
import { TesseraHold } from './rollout/tessera-hold.ts';
import { SUSPENDED, unobservedStatus, VOTE_AFTER_WAKING, verdict } from './status.ts';
import { ValidatorMembership } from './validator-membership.ts';

export class QuorumNodeReconciler {
  readonly #deps: ControllerDeps;
  readonly #gateways: GatewayWatch;
  readonly #rollouts: Rollouts;
  readonly #stops: Stops;
  readonly #integrity: IntegrityWatch;
  readonly #peers: PeerConnector;
  readonly #deletion: Deletion;
  readonly #membership: ValidatorMembership;
  readonly #hold: TesseraHold;
  /** UID of the node that the state in memory describes, by key. */
  readonly #uids = new Map<string, string | undefined>();

  constructor(deps: ControllerDeps, lock?: ConsortiumLock, removals?: RemovalLock, paired = new PairedStops(deps)) {
    this.#deps = deps;
    this.#gateways = new GatewayWatch(deps.gateways, deps.now);
    this.#rollouts = new Rollouts(deps, lock, paired);
    this.#stops = new Stops(deps);
    this.#integrity = new IntegrityWatch(deps);
    this.#peers = new PeerConnector(deps.gateways, deps.now);
    this.#deletion = new Deletion(deps, removals);
    this.#membership = new ValidatorMembership(deps);
    this.#hold = new TesseraHold(deps, paired.outages);
  }

  async reconcile(key: Key, { log }: ReconcileContext): Promise<Outcome> {
    const id = keyString(key);
    const node = this.#deps.informers.of(QUORUMNODES).get(key);
    // A node can be replaced between two reconciles.
    if (!node || (this.#uids.has(id) && this.#uids.get(id) !== node.metadata.uid)) this.#forget(key);
    if (!node) return { kind: 'done' };
    this.#uids.set(id, node.metadata.uid);
    const rejections = new Rejections(this.#deps, QUORUMNODES, node);
    return rejections.during(async () => {
      if (node.metadata.deletionTimestamp) return this.#remove(node, rejections, log);
      await rejections.attempt(() => this.#deletion.followPolicy(node));
      await requireName(this.#deps, node);
      if (!node.spec.suspend) await rejections.attempt(() => this.#deletion.addFinalizer(node));
      return unlessHibernating(
        { ...this.#deps, rejections },
        node,
        () => (node.spec.suspend ? this.#suspend(node, rejections) : this.#reconcile(node, rejections, log)),
        () => this.#observeStop(node),
      );
    });
  }

  /** Records geth's exit during a hibernation, because an operator that restarts later cannot observe it. */
  async #observeStop(node: QuorumNode): Promise<Pick<QuorumNodeStatus, 'lastStop'>> {
    const consortium = hibernatingConsortium(this.#deps, node);
    const warnings: EventNote[] = [];
    const lastStop = await this.#stops.observe({ node, consortium, pod: undefined, gateway: undefined }, warnings);
    for (const warning of warnings) this.#deps.events.event(node, warning);
    return lastStop ? { lastStop } : {};
  }

  /** @param removal what a deleted validator waits for */
  async #reconcile(node: QuorumNode, rejections: Rejections, log: Logger, removal?: Verdict): Promise<Outcome> {
    const deps = { ...this.#deps, rejections, log };
    const warnings: EventNote[] = [];
    try {
      const gathered = await this.#gather(node, warnings);
      await requireRestoredVolumes(deps, node, volumesOf(gathered));

      // 1. The inputs that the operator creates itself: the verdict on adopted data, and the node key.
      const step = decideAdoption(gathered, deps.now());
      const first = assess({ ...gathered, adoption: await rejections.attempt(() => applyAdoption(deps.client, step)) });
      const held = { ...first.observation, heldFor: this.#hold.update(first.observation, first.findings) };
      const identity = await applyNodeKey(deps, first);

      // 2. The children.
      const keyed = identity ? assess({ ...held, identity }) : { ...first, observation: held };
      const applied = await applyChildren(deps, keyed, this.#rollouts.templates.keepsTemplate(held));

      // 3. The pod and its geth.
      return await report(this.#deps, await this.#operate(applied, rejections, log, removal), rejections);
    } finally {
      // An exit is observed only once, so a failed reconcile must report it too.
      for (const warning of warnings) deps.events.event(node, warning);
    }
  }

  async #gather(node: QuorumNode, warnings: EventNote[]): Promise<NodeObservation> {
    const prepared = await followNamespace(this.#deps, node.metadata.namespace);
    const objects = await gather(this.#deps, node, { gateway: await this.#readGateway(node), prepared });
    return {
      ...objects,
      lastStop: await this.#stops.observe(objects, warnings),
      integrity: await this.#integrity.observe(objects),
      evictable: this.#rollouts.isOpen(keyString(keyOf(node)), objects.pod),
      kept: prepared ? await this.#rollouts.templates.previousTemplate(objects) : undefined,
      stopped: await this.#rollouts.stoppedForCopy(objects),
    };
  }

  /** Takes the next step of a rollout and of a vote. Neither can be undone, so each decides on a fresh reading. */
  async #operate(assessment: Assessment, rejections: Rejections, log: Logger, removal?: Verdict): Promise<Progress> {
    const { observation: applied, findings } = assessment;
    if (!applied.stopped) await rejections.attempt(() => this.#scaleUp(applied.statefulSet));
    if (!rejections.interrupted) await rejections.attempt(() => this.#hold.stop(applied));
    const observation = await this.#refreshBeforeRestart(applied);
    const decision = await this.#step(observation, findings.length > 0 || orphansChildren(observation), rejections);
    const serves = verdict(observation, findings, decision);
    if (serves.kind === 'ready' && decision.kind === 'none' && !rejections.interrupted)
      await rejections.attempt(() => removeUnused(this.#deps, observation));

    // The running geth: its peers, and its place in the validator set.
    await this.#updatePeers(observation, log);
    const vote = removal ?? (serves.kind === 'ready' ? await this.#membership.reconcile(observation, log) : undefined);
    return { observation, findings, decision, serves, vote };
  }

  async #suspend(node: QuorumNode, rejections: Rejections): Promise<Outcome> {
    this.#hold.suspend(keyOf(node));
    await this.#rollouts.cancelDrain(node);
    await this.#scaleUp(this.#deps.informers.of(STATEFULSETS).get(keyOf(node)));
    await rejections.report(unobservedStatus(node, SUSPENDED, this.#deps.now()), SUSPENDED);
    return { kind: 'done' };
  }

  async #updatePeers(observation: NodeObservation, log: Logger): Promise<void> {
    const target = gatewayTarget(this.#deps.informers, observation.node);
    if (!target) return;
    await this.#peers.connectMissing(keyString(keyOf(observation.node)), observation, target, log);
    await this.#peers.disconnectBanned(observation, target, log);
  }

  /** No pod is stopped after a rejection, and a node whose restart is rejected releases the consortium's lock. */
  async #step(observation: NodeObservation, blocked: boolean, rejections: Rejections): Promise<Rollout> {
    const step = (isBlocked: boolean) => rejections.attempt(() => this.#rollouts.step(observation, isBlocked));
    const decision = (await step(blocked || rejections.interrupted)) ?? (await step(true));
    return decision ?? { kind: 'wait', message: 'a rollout step was rejected.' };
  }

  /** Runs the removal of a deleted node. The chain needs a validator until it is voted out, so it is maintained until then. */
  async #remove(node: QuorumNode, rejections: Rejections, log: Logger): Promise<Outcome> {
    const removal = await this.#deletion.reconcile(node, log);
    if (!removal) return { kind: 'done' };
    if (hibernatingConsortium(this.#deps, node)) return reportRemoval(this.#deps, node, VOTE_AFTER_WAKING, rejections);
    if (!node.spec.suspend && !this.#deletion.isLosingChildren(node) && !otherHolder(this.#deps, node)) {
      const maintain = () => this.#reconcile(node, rejections, log, removal);
      return rejections.during(
        () => unlessHibernating({ ...this.#deps, rejections }, node, maintain),
        aboveRejections(removal),
      );
    }
    if (node.spec.suspend) this.#hold.suspend(keyOf(node));
    await rejections.attempt(async () => {
      const statefulSet = this.#deps.informers.of(STATEFULSETS).get(keyOf(node));
      if (copyRequest(this.#deps, node) === undefined) await this.#scaleUp(statefulSet);
      await this.#rollouts.releaseForDeletion(node);
    });
    return reportRemoval(this.#deps, node, removal, rejections);
  }

  #forget(key: Key): void {
    const id = keyString(key);
    this.#uids.delete(id);
    for (const part of [this.#gateways, this.#rollouts, this.#stops, this.#integrity, this.#peers, this.#deletion])
      part.forget(id);
    this.#hold.forget(key);
  }

  /** Scales a node that was stopped for a copy back to one pod, even if its template cannot be applied. */
  async #scaleUp(statefulSet: StatefulSet | undefined): Promise<void> {
    if (statefulSet?.spec?.replicas !== 0 || wasScaledDown(statefulSet)) return;
    const { name, namespace } = statefulSet.metadata;
    await this.#deps.client.patch(STATEFULSETS, { name, namespace }, { spec: { replicas: 1 } });
  }

  async #readGateway(node: QuorumNode, maxAgeMs?: number): Promise<GatewayReading | undefined> {
    const { name, namespace } = node.metadata;
    const pod = this.#deps.informers.of(PODS).get({ namespace, name: podName(name) });
    const target = gatewayTarget(this.#deps.informers, node);
    if (!pod || !target || !gatewayRuns(pod)) return undefined;
    const ready = isTrue(node.status?.conditions, 'Ready') && podIsReady(pod);
    const oldest = maxAgeMs ?? (ready ? POLL_MS.ready : POLL_MS.notReady);
    return this.#gateways.read(`${namespace}/${name}`, pod.metadata.uid!, target, oldest);
  }

  /** Refreshes the gateway reading and the claims if a restart is possible, so that the decision does not use a cached state. */
  async #refreshBeforeRestart(observation: NodeObservation): Promise<NodeObservation> {
    const { node, pod, statefulSet, cordoned } = observation;
    if (!pod || !statefulSet) return observation;
    const copied = observation.copyFor !== undefined && !observation.stopped;
    const changes = waitsForTurn(observation) || podRevision(statefulSet, pod) === 'outdated';
    if (!changes && !isRestartRequested(node, pod) && cordoned === undefined && !copied) return observation;
    return { ...observation, gateway: await this.#readGateway(node, 0), claims: await readLiveClaims(this.#deps, pod) };
  }
}

function assess(observation: NodeObservation): Assessment {
  return { observation, findings: decide(observation) };
}

function gatewayRuns(pod: Pod): boolean {
  const statuses = pod.status?.initContainerStatuses ?? [];
  return statuses.some((container) => container.name === GATEWAY && container.state?.running !== undefined);
}
