import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { isRestartRequested } from '@quorum-operator/common/api/restart-request.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { NODES, PODDISRUPTIONBUDGETS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
import { declaredIdMismatch } from '../../../domain/consensus/network-id.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { isBeingRemoved } from '../../../domain/node-drain.ts';
import { terminatingClaims } from '../../../domain/retention/risks.ts';
import { ConsortiumLock, type LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { applyBudget, isBudgetOpen } from '../../../domain/rollout/disruption-budget.ts';
import { declaresOneNode, gethRuns, onlyGatewayCrashes } from '../../../domain/rollout/other-nodes.ts';
import { PairedStops } from '../../../domain/rollout/paired-stops.ts';
import {
  ALLOW_HALT_ANNOTATION,
  type Rollout,
  type RolloutInput,
  rollout,
  type SealsObservation,
  tesseraRestartingMessage,
} from '../../../domain/rollout/rules.ts';
import { readSupersession } from '../../../domain/rollout/superseded.ts';
import { podIsReady, podName, podRevision } from '../../../domain/workload/pod-status/pod.ts';
import { disruptionBudget } from '../build/disruption-budget.ts';
import { freshness } from '../health.ts';
import { type NodeObservation, waitsForTurn } from '../observation.ts';
import { parentOf } from '../plan.ts';
import { readLiveClaims, risksOf } from '../retention.ts';
import { haltState } from './halt-state.ts';
import { holderState } from './holder-state.ts';
import { isReverting, replaceableHolder } from './lock-takeover.ts';
import { readProposers } from './proposers.ts';
import { evaluateReplacement, missingPodFailure } from './replacement.ts';
import { imagesOf, isRolledBack } from './roll-back.ts';
import { Templates } from './templates.ts';

/** Time that a disruption budget stays open for an eviction, and stays closed if no eviction came. */
const OPEN_MS = 20_000;
const CLOSED_MS = 180_000;
/**
 * Shorter pause for a Kubernetes node that is being removed. Karpenter taints it some time before the first eviction,
 * and then enforces a deadline.
 */
const CLOSED_BEFORE_REMOVAL_MS = 15_000;

/** Time in which the lock alone allows stopping a node for a copy. Later, the other validators are checked again. */
const COPY_MS = 15_000;

/** Time allowed for the cache to show that a pod was stopped. */
const CACHE_LAG_MS = 20_000;

const ANOTHER_RESTARTS = { kind: 'wait', message: 'another node is being restarted.' } as const;
const TURN_OVER = { kind: 'wait', message: 'its turn to restart expired before the pod could be stopped.' } as const;

/** Restarts and evicts nodes, one at a time per consortium. */
export class Rollouts {
  readonly templates: Templates;
  readonly #deps: ControllerDeps;
  readonly #lock: ConsortiumLock;
  readonly #paired: PairedStops;
  /** Pods whose disruption budget is open, by node. */
  readonly #open = new Map<string, { readonly pod: string; readonly since: number }>();
  /** Time at which an unused budget was closed, by node. */
  readonly #closed = new Map<string, number>();
  /** Latest progress per node. Kept in memory, so that one failed query of its gateway does not fail a long start. */
  readonly #advancedAt = new Map<string, number>();
  /** Time at which each lock holder last had a replacement pod, or finished a copy. */
  readonly #awaitedSince = new Map<string, number>();
  /** Time at which each node's pod was first found to be outdated. */
  readonly #outdatedSince = new Map<string, number>();

  constructor(
    deps: ControllerDeps,
    lock = new ConsortiumLock(deps.client, deps.config.namespace, deps.now),
    paired = new PairedStops(deps),
  ) {
    this.templates = new Templates(deps);
    this.#deps = deps;
    this.#lock = lock;
    this.#paired = paired;
  }

  /** Whether the pod may be evicted now. */
  isOpen(id: string, pod: Pod | undefined): boolean {
    return pod !== undefined && !pod.metadata.deletionTimestamp && this.#open.get(id)?.pod === pod.metadata.uid;
  }

  /** Drops the state of a deleted node. The next node that needs its lock takes it over. */
  forget(id: string): void {
    this.#open.delete(id);
    this.#closed.delete(id);
    this.#advancedAt.delete(id);
    this.#awaitedSince.delete(id);
    this.#outdatedSince.delete(id);
    this.templates.forget(id);
  }

  /**
   * Releases the lock of a deleted node that is not maintained, once its pod is back or its time is up, because no
   * rollout step follows its restart any longer. An open disruption budget is closed first.
   */
  async releaseForDeletion(node: QuorumNode): Promise<void> {
    const { informers, now } = this.#deps;
    const consortium = node.spec.consortiumRef.name;
    const holder = await this.#lock.holder(consortium);
    const pod = informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
    if (holder?.node !== keyString(keyOf(node)) || pod?.metadata.deletionTimestamp) return;
    const ready = pod !== undefined && podIsReady(pod);
    const isBack = ready && pod.metadata.uid !== holder.pod;
    const timeoutMs = ready ? CACHE_LAG_MS : node.spec.rollout.progressDeadlineSeconds * 1000;
    if (!isBack && now().getTime() - holder.since.getTime() < timeoutMs) return;
    await this.cancelDrain(node);
    await this.#lock.release(consortium, holder.node);
  }

  /** Closes the budget that a drain opened, for a node whose children are no longer applied. */
  async cancelDrain(node: QuorumNode): Promise<void> {
    const { informers, client, config } = this.#deps;
    const key = keyOf(node);
    this.#open.delete(keyString(key));
    if (!isBudgetOpen(informers.of(PODDISRUPTIONBUDGETS).get(key))) return;
    const holder = await this.#lock.holder(node.spec.consortiumRef.name);
    if (holder?.node !== keyString(key) || holder.purpose !== 'Drain') return;
    const spec = { maxUnavailable: config.omitZeroBudgets ? null : 0, unhealthyPodEvictionPolicy: null };
    await client.patch(PODDISRUPTIONBUDGETS, key, { spec });
  }

  /** Whether the node holds the lock for a copy of its chain data, and must have no pod until the copy is done. */
  async stoppedForCopy(observation: NodeObservation): Promise<boolean> {
    const { node, pod, copyFor, statefulSet } = observation;
    if (copyFor === undefined) return false;
    const holder = await this.#lock.holder(node.spec.consortiumRef.name);
    if (holder?.node !== keyString(keyOf(node)) || holder.purpose !== 'Copy') return false;
    if (pod === undefined) return true;
    // A pod started after an earlier copy must first show that it serves.
    if (pod.metadata.uid !== holder.pod) return false;
    const stops = pod.metadata.deletionTimestamp !== undefined || statefulSet?.spec?.replicas === 0;
    if (stops) return true;
    const isPermitted = this.#deps.now().getTime() - holder.since.getTime() < COPY_MS;
    if (!isPermitted || pausedBy(observation) || terminatingClaims(await readLiveClaims(this.#deps, pod))) return false;
    await this.#requireUnchanged(observation);
    return true;
  }

  /** @param blocked whether a new pod could not start, in which case nothing is stopped */
  async step(observation: NodeObservation, blocked: boolean): Promise<Rollout> {
    const { node } = observation;
    const id = keyString(keyOf(node));
    const consortium = node.spec.consortiumRef.name;
    let holder = await this.#lock.holder(consortium);
    if (holder?.node === id) {
      const progress = await this.#follow(id, observation, holder);
      if (progress === 'done') {
        await this.#lock.release(consortium, id);
        holder = undefined;
      } else if (progress) return this.templates.markRollback(id, observation, progress);
    }
    const decision = rollout(await this.#input(observation, holder));
    const stops = decision.kind === 'restart' || decision.kind === 'drain';
    if (!stops || blocked) {
      // Close the budget before another node gets the lock or the turn.
      const drains = this.#open.has(id) || (holder?.node === id && holder.purpose === 'Drain');
      if (drains && (await this.#closeBudget(id, observation)) === 'evicted') return { kind: 'underway' };
      if (holder?.node === id && decision.kind !== 'underway') await this.#lock.release(consortium, id);
      if (stops) return { kind: 'none' };
      if (decision.kind !== 'none') return this.templates.markRollback(id, observation, decision);
      return this.templates.keepsTemplate(observation) ? this.templates.rollbackFailure(id, observation) : decision;
    }
    return decision.kind === 'drain'
      ? this.#drain(id, observation, decision, holder)
      : this.#restart(id, observation, decision, holder);
  }

  async #restart(
    id: string,
    observation: NodeObservation,
    decision: Extract<Rollout, { kind: 'restart' }>,
    holder: LockHolder | undefined,
  ): Promise<Rollout> {
    const { node, pod } = observation;
    // Do not take over the lock unnecessarily: its holder needs it to be tracked and rolled back.
    const spared = isReverting(observation) && !gethRuns(pod!);
    const taken = await this.#lock.take(
      node.spec.consortiumRef.name,
      { node: id, pod: decision.uid, purpose: decision.copy ? 'Copy' : 'Restart' },
      spared ? undefined : replaceableHolder(this.#deps, holder, observation),
    );
    if (taken || !gethRuns(pod!)) await this.#requireUnchanged(observation);
    if (isTurnOver(decision, this.#deps.now())) {
      return decision.copy ? { ...TURN_OVER, drain: true } : TURN_OVER;
    }
    if (waitsForTurn(observation)) return taken ? this.templates.applyImages(id, observation) : ANOTHER_RESTARTS;
    // With the lock held, the next reconcile scales the StatefulSet to zero, which stops geth normally.
    if (decision.copy) return taken ? decision : { ...ANOTHER_RESTARTS, drain: true };
    // A pod whose geth is not running is replaced even without the lock, since the network loses nothing.
    if (!taken && gethRuns(pod!)) return ANOTHER_RESTARTS;
    const tessera = gethRuns(pod!) ? this.#paired.restartingTessera(node) : undefined;
    if (tessera) return { kind: 'wait', message: tesseraRestartingMessage(tessera) };
    this.#paired.recordStop(keyOf(node), [pod!]);
    const { name, namespace } = pod!.metadata;
    await this.#deps.client.delete(PODS, { name, namespace }, { uid: decision.uid });
    return decision;
  }

  #requireUnchanged({ node, consortium, statefulSet, pod, validatorPods = [] }: NodeObservation): Promise<void> {
    return this.#deps.preconditions.requireUnchanged(node, consortium, statefulSet, pod, ...validatorPods);
  }

  /** Opens the disruption budget briefly. A drain retries its eviction every few seconds. */
  async #drain(
    id: string,
    observation: NodeObservation,
    decision: Extract<Rollout, { kind: 'drain' }>,
    holder: LockHolder | undefined,
  ): Promise<Rollout> {
    const now = this.#deps.now().getTime();
    const consortium = observation.node.spec.consortiumRef.name;
    const open = this.#open.get(id);
    if (open && now - open.since >= OPEN_MS) this.#closed.set(id, now);
    const kubeNode = this.#deps.informers.of(NODES).get({ name: decision.kubeNode });
    const pause = isBeingRemoved(kubeNode) ? CLOSED_BEFORE_REMOVAL_MS : CLOSED_MS;
    if (now < (this.#closed.get(id) ?? Number.NEGATIVE_INFINITY) + pause) {
      if (!open && holder?.node !== id) return { kind: 'none' };
      if ((await this.#closeBudget(id, observation)) === 'evicted') return { kind: 'underway' };
      await this.#lock.release(consortium, id);
      return { kind: 'none' };
    }
    const request = { node: id, pod: decision.uid, purpose: 'Drain' } as const;
    if (!(await this.#lock.take(consortium, request, replaceableHolder(this.#deps, holder, observation)))) {
      return { ...ANOTHER_RESTARTS, drain: true };
    }
    if (!open) await this.#requireUnchanged(observation);
    if (isTurnOver(decision, this.#deps.now())) return { ...TURN_OVER, drain: true };
    if (!open) {
      const tessera = this.#paired.restartingTessera(observation.node);
      if (tessera) return { kind: 'wait', message: tesseraRestartingMessage(tessera), drain: true };
      this.#paired.recordStop(keyOf(observation.node), [observation.pod!]);
      this.#open.set(id, { pod: decision.uid, since: now });
    }
    await applyBudget(this.#deps, disruptionBudget(parentOf(observation), true));
    return decision;
  }

  /**
   * Closes the budget, and asks the API server whether it was used. A last-moment eviction is not in the cache yet, and
   * releasing the lock would let a second validator stop.
   */
  async #closeBudget(id: string, observation: NodeObservation): Promise<'evicted' | 'unused'> {
    this.#open.delete(id);
    const { metadata, status } = await applyBudget(this.#deps, disruptionBudget(parentOf(observation)));
    const name = podName(metadata.name);
    // An eviction is recorded in the budget before the pod is deleted.
    if (status?.disruptedPods?.[name]) return 'evicted';
    const query = { namespace: metadata.namespace, fieldSelector: `metadata.name=${name}` };
    const [pod] = (await this.#deps.client.list(PODS, query)).items;
    return pod?.metadata.uid === observation.pod?.metadata.uid && !pod?.metadata.deletionTimestamp
      ? 'unused'
      : 'evicted';
  }

  /**
   * Tracks the replacement of the pod that the lock holder stopped. Returns undefined if the pod has not been stopped
   * yet or must be stopped again.
   */
  async #follow(id: string, observation: NodeObservation, holder: LockHolder): Promise<Rollout | 'done' | undefined> {
    const { node, pod, statefulSet } = observation;
    if (observation.stopped) {
      this.#awaitedSince.delete(id);
      const message = `The node is stopped while backup ${observation.copyFor} copies its chain data.`;
      return { kind: 'underway', message };
    }
    if (pod?.metadata.uid === holder.pod && !pod.metadata.deletionTimestamp) return undefined;
    this.#open.delete(id);
    if (!pod || !statefulSet || pod.metadata.deletionTimestamp) return this.#awaitPod(id, observation, holder);
    this.#awaitedSince.set(id, this.#deps.now().getTime());
    if (podRevision(statefulSet, pod) !== 'current' || isRestartRequested(node, pod)) return undefined;
    // An evicted pod can land on a faulty Kubernetes node. Waiting for it to start there would block that node's drain.
    if (holder.purpose === 'Drain' && observation.cordoned !== undefined && !podIsReady(pod)) return undefined;
    const idleSeconds = observation.gateway?.status?.secondsSinceProgress;
    if (idleSeconds !== undefined) this.#advancedAt.set(id, this.#deps.now().getTime() - idleSeconds * 1000);
    const result = await evaluateReplacement(
      this.#deps,
      this.#lock,
      observation,
      pod,
      holder,
      this.#advancedAt.get(id),
    );
    if (result.kind !== 'failed') return result.kind === 'done' ? 'done' : result;
    return this.#fail(id, observation, holder, result);
  }

  /** Waits until the deadline for a pod that a quota, a policy or a lost Kubernetes node may keep from appearing. */
  async #awaitPod(id: string, observation: NodeObservation, holder: LockHolder): Promise<Rollout | 'done'> {
    const now = this.#deps.now().getTime();
    if (holder.purpose === 'Copy' && !this.#awaitedSince.has(id)) this.#awaitedSince.set(id, now);
    const failure = missingPodFailure(
      observation,
      Math.max(holder.since.getTime(), this.#awaitedSince.get(id) ?? 0),
      now,
    );
    if (!failure) return { kind: 'underway' };
    // A pod that appears later gets the full time to start.
    this.#advancedAt.set(id, now);
    // Nothing is left to try. Other validators still wait while this one is unavailable.
    return isRolledBack(observation) ? 'done' : this.#fail(id, observation, holder, failure);
  }

  async #fail(
    id: string,
    observation: NodeObservation,
    holder: LockHolder,
    result: Extract<Rollout, { kind: 'failed' }>,
  ): Promise<Rollout> {
    // A copy does not change the template, so there is nothing to roll back.
    if (holder.purpose === 'Copy') return result;
    if (observation.node.spec.rollout.onFailure !== 'RollBack') return result;
    // The status must record a rollback before it can report that the previous template fails too.
    if (this.templates.keepsTemplate(observation)) return { ...result, rolledBack: !isRolledBack(observation) };
    return { ...result, rolledBack: await this.templates.rollBack(id, observation, result.message) };
  }

  /** A revision is unknown while a template is being written, which does not restart the count. */
  #outdatedSeconds(id: string, revision: string | undefined): number | undefined {
    if (revision !== 'outdated' && revision !== 'unknown') this.#outdatedSince.delete(id);
    if (revision !== 'outdated') return undefined;
    const now = this.#deps.now().getTime();
    if (!this.#outdatedSince.has(id)) this.#outdatedSince.set(id, now);
    return (now - this.#outdatedSince.get(id)!) / 1000;
  }

  async #input(observation: NodeObservation, holder: LockHolder | undefined): Promise<RolloutInput> {
    const { node, pod, statefulSet, gateway, others, cordoned, consortium, kept } = observation;
    const id = keyString(keyOf(node));
    const waits = waitsForTurn(observation);
    const observed = pod && statefulSet ? podRevision(statefulSet, pod) : undefined;
    const revision = this.templates.hasPendingImages(id)
      ? 'unknown'
      : (waits || isRestartRequested(node, pod)) && observed === 'current'
        ? 'outdated'
        : observed;
    const copyFor = this.templates.keepsTemplate(observation) ? undefined : observation.copyFor;
    const stopRequested = cordoned !== undefined || copyFor !== undefined;
    const stops = revision === 'outdated' || (revision === 'current' && stopRequested);
    const blocking =
      holder && holder.node !== id && !replaceableHolder(this.#deps, holder, observation) ? holder.node : undefined;
    const seals = stops ? await readProposers(this.#deps, observation) : undefined;
    return {
      role: node.spec.role,
      pod: pod &&
        revision && {
          uid: pod.metadata.uid!,
          revision,
          ready: podIsReady(pod),
          terminating: pod.metadata.deletionTimestamp !== undefined,
          // A pod that is restarting on its previous template must still wait for its turn.
          running: waits || gethRuns(pod),
        },
      outdatedSeconds: this.#outdatedSeconds(id, revision),
      cordoned,
      copyFor,
      terminatingClaim: risksOf(observation).VolumeTerminating,
      wrongNetworkId: consortium && declaredIdMismatch(consortium),
      paused: pausedBy(observation),
      inValidatorSet: gateway?.status?.isValidator ?? lastKnownInSet(node, seals),
      fresh: freshness(observation),
      ...(stops ? haltState(observation, seals?.validators, this.#deps.now()) : {}),
      seals,
      others,
      onlyGatewayCrashes: onlyGatewayCrashes(pod),
      unreadable: gateway?.unreadable,
      isOnlyNode: others.length === 0 && consortium !== undefined && declaresOneNode(consortium),
      images: kept || this.templates.keepsTemplate(observation) ? undefined : imagesOf(observation),
      keptFor: kept?.failed,
      lockedBy: blocking,
      holderState:
        holder && blocking && holderState(holder, this.#deps.informers.of(QUORUMNODES).get(parseKey(blocking))),
      restartingTessera: stops ? this.#paired.restartingTessera(node) : undefined,
      isSuperseded: revision === 'outdated' && readSupersession(this.#deps, pod) !== undefined,
      allowHalt: node.metadata.annotations?.[ALLOW_HALT_ANNOTATION] === 'true',
    };
  }
}

/** Whether a node whose gateway does not respond is in the validator set. It may still be sealing, whatever its role. */
function lastKnownInSet({ status }: QuorumNode, seals: SealsObservation | undefined): boolean | undefined {
  return seals?.validators.includes(status?.address?.toLowerCase() ?? '') || status?.validator;
}

function isTurnOver({ until }: { readonly until?: Date | undefined }, now: Date): boolean {
  return until !== undefined && now > until;
}

export function pausedBy({ node, consortium }: Pick<NodeObservation, 'node' | 'consortium'>): string | undefined {
  if (node.spec.rollout.paused) return 'spec.rollout.paused of this QuorumNode';
  return consortium?.spec.rollout?.paused ? `spec.rollout.paused of Consortium ${consortium.metadata.name}` : undefined;
}
