import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { Pod, PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';
import { NODES, PODDISRUPTIONBUDGETS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { DoorTarget } from '../../../domain/gateway-client/client.ts';
import { isBeingRemoved } from '../../../domain/node-drain.ts';
import { ConsortiumLock, type Holder } from '../../../domain/rollout/consortium-lock.ts';
import { gethRuns, gethStartedAt, nodesOf } from '../../../domain/rollout/others.ts';
import { blocksTell, turnSeconds } from '../../../domain/rollout/pace.ts';
import { lacksManager, PairedStops } from '../../../domain/rollout/paired-stops.ts';
import {
  ALLOW_HALT_ANNOTATION,
  failedBefore,
  managerRestarts,
  type Rollout,
  type RolloutInput,
  rollout,
  type SealsSeen,
  type SuccessorInput,
  successor,
  type Turn,
} from '../../../domain/rollout/rules.ts';
import {
  proposalsIn,
  readSeals,
  type Seals,
  sealWindow,
  silenceCounts,
  silentValidators,
} from '../../../domain/rollout/seals.ts';
import { turnOf } from '../../../domain/rollout/stop-turns.ts';
import { managerOf } from '../../../domain/tessera/node-link.ts';
import { podsOf } from '../../../domain/tessera/pod-state.ts';
import { doorTarget } from '../../../domain/workload/door-target.ts';
import { podIsReady, podName, podRevision, podTrouble, readySince } from '../../../domain/workload/pod.ts';
import { disruptionBudget } from '../build/disruption-budget.ts';
import { applyWorkload } from '../children.ts';
import { isFresh } from '../health.ts';
import { type KeptTemplate, type NodeObservation, waitsForTurn } from '../observation.ts';
import { frameOf } from '../plan.ts';
import { imagesGiven, imagesIn, imagesOf, isRolledBack, rollBack, templateKey, templateOf } from './roll-back.ts';
import { standing } from './standing.ts';

/** Time that a disruption budget stays open for an eviction, and stays closed if no eviction came. */
const OPEN_MS = 20_000;
const CLOSED_MS = 180_000;
/**
 * Shorter pause for a Kubernetes node that is being removed. Karpenter taints it some time before the first eviction,
 * and then enforces a deadline.
 */
const CLOSED_BEFORE_REMOVAL_MS = 15_000;

/**
 * Time in which the lock alone allows stopping a node for a copy. After that, the other validators are checked again.
 */
const COPY_MS = 15_000;

/** Time allowed for the cache to show that a pod was stopped. */
const STOP_SHOWN_MS = 20_000;

/** Block counts of a replacement pod that has no blocks yet. */
const NOTHING_SINCE = { followed: 0, proposed: 0, silenceCounts: true };

const ANOTHER_RESTARTS = { kind: 'wait', message: 'another node is being restarted.' } as const;
const TURN_OVER = { kind: 'wait', message: 'its turn to restart expired before the pod could be stopped.' } as const;

/** Pod errors that only a template change can fix. */
const LASTING = /BackOff|InvalidImageName|ErrImageNeverPull|ConfigError/;

/** Restarts and evicts nodes, one at a time per consortium. */
export class Rollouts {
  readonly #deps: ControllerDeps;
  readonly #lock: ConsortiumLock;
  readonly #paired: PairedStops;
  /** Pods whose disruption budget is open, by node. */
  readonly #open = new Map<string, { readonly pod: string; readonly since: number }>();
  /** Time at which an unused budget was closed, by node. */
  readonly #closed = new Map<string, number>();

  /** Failed template of each rolled-back node. Kept in memory because the cached status lags. */
  readonly #rolledBack = new Map<string, { readonly template: string; readonly message: string }>();
  /** Template with which each node last served, loaded on demand. */
  readonly #good = new Map<string, { readonly revision: string; readonly template: PodTemplateSpec }>();
  /** Images just written to each node's StatefulSet. Kept until the cache shows them. */
  readonly #given = new Map<string, string>();

  constructor(
    deps: ControllerDeps,
    lock = new ConsortiumLock(deps.client, deps.config.namespace, deps.now),
    paired = new PairedStops(deps),
  ) {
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
    this.#rolledBack.delete(id);
    this.#good.delete(id);
    this.#given.delete(id);
  }

  /**
   * Releases the lock of a node that is being deleted, once its pod is back or its time is up, because no rollout step
   * follows its restart any longer. An open disruption budget is closed first.
   */
  async leave(node: QuorumNode): Promise<void> {
    const { informers, client, now } = this.#deps;
    const consortium = node.spec.consortiumRef.name;
    const holder = await this.#lock.holder(consortium);
    const pod = informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
    if (holder?.node !== keyString(keyOf(node)) || pod?.metadata.deletionTimestamp) return;
    const ready = pod !== undefined && podIsReady(pod);
    const isBack = ready && pod.metadata.uid !== holder.pod;
    const patience = ready ? STOP_SHOWN_MS : node.spec.rollout.progressDeadlineSeconds * 1000;
    if (!isBack && now().getTime() - holder.since.getTime() < patience) return;
    if (holder.purpose === 'Drain' && informers.of(PODDISRUPTIONBUDGETS).get(keyOf(node)))
      await client.patch(PODDISRUPTIONBUDGETS, keyOf(node), { spec: { maxUnavailable: 0 } });
    await this.#lock.release(consortium, holder.node);
  }

  /** Whether the node was rolled back and keeps that template although its spec requests another. */
  keepsTemplate(observation: Pick<NodeObservation, 'node' | 'operator'>): boolean {
    const known = this.#rolledBack.get(keyString(keyOf(observation.node)));
    return isRolledBack(observation) || known?.template === templateKey(observation);
  }

  /**
   * Returns the template with which the node last served, to keep until its turn for new images and while another node
   * fails with them. Otherwise any loss of the pod, such as a failed host, would start it on those images and could
   * cost the chain another validator.
   */
  async templateOfBefore(observation: NodeObservation): Promise<KeptTemplate | undefined> {
    const { node, pod, statefulSet, others } = observation;
    const id = keyString(keyOf(node));
    const images = imagesOf(observation);
    const given = imagesGiven(statefulSet);
    if (given === images || this.#given.get(id) !== images) this.#given.delete(id);
    const failed = failedBefore({ others, images });
    const revision = node.status?.rollout?.goodRevision;
    if (!statefulSet || !revision || this.keepsTemplate(observation)) return undefined;
    const hadTurn = given === images || this.#given.has(id);
    // A node that already fails gets the new images immediately, since they may fix it.
    if (failed === undefined && (hadTurn || (pod && this.#trouble(observation)))) return undefined;
    // The node already serves with the new images.
    if (pod && podIsReady(pod) && isFresh(observation) && imagesIn(pod.spec) === images) return undefined;
    const known = this.#good.get(id);
    const template =
      known?.revision === revision ? known.template : await templateOf(this.#deps.client, node, revision);
    if (!template) return undefined;
    this.#good.set(id, { revision, template });
    const served = imagesIn(template.spec);
    if (served === images) return undefined;
    if (failed !== undefined) {
      this.#given.delete(id);
      return { template, images: served, failed };
    }
    // If the node never served with its current images, it gets the new ones immediately.
    return served === imagesIn(statefulSet.spec?.template?.spec) ? { template, images: given } : undefined;
  }

  /**
   * Whether the node holds the lock for a requested copy of its chain data, and must have no pod until the copy is
   * done.
   */
  async stoppedForCopy({ node, pod, copyFor, statefulSet }: NodeObservation): Promise<boolean> {
    if (copyFor === undefined) return false;
    const holder = await this.#lock.holder(node.spec.consortiumRef.name);
    if (holder?.node !== keyString(keyOf(node)) || holder.purpose !== 'Copy') return false;
    if (pod === undefined) return true;
    // A pod started after an earlier copy must first show that it serves.
    if (pod.metadata.uid !== holder.pod) return false;
    const stops = pod.metadata.deletionTimestamp !== undefined || statefulSet?.spec?.replicas === 0;
    return stops || this.#deps.now().getTime() - holder.since.getTime() < COPY_MS;
  }

  /**
   * Decides the next rollout step for the node's pod, and stops the pod when it is its turn.
   * @param blocked whether a new pod could not start, in which case nothing is stopped
   */
  async step(observation: NodeObservation, blocked: boolean): Promise<Rollout> {
    const { node } = observation;
    const id = keyString(keyOf(node));
    const consortium = node.spec.consortiumRef.name;
    let holder = await this.#lock.holder(consortium);
    if (holder?.node === id) {
      const way = await this.#follow(id, observation, holder);
      if (way === 'done') {
        await this.#lock.release(consortium, id);
        holder = undefined;
      } else if (way) return this.#marked(id, observation, way);
    }
    const decision = rollout(await this.#input(observation, holder));
    const stops = decision.kind === 'restart' || decision.kind === 'drain';
    if (!stops || blocked) {
      // Close the budget before another node gets the lock or the turn.
      if (this.#open.delete(id)) await this.#applyBudget(observation, false);
      if (holder?.node === id && decision.kind !== 'underway') await this.#lock.release(consortium, id);
      if (stops) return { kind: 'none' };
      if (decision.kind !== 'none') return this.#marked(id, observation, decision);
      return this.keepsTemplate(observation) ? rolledBackStill(node, this.#returnedFrom(id, observation)) : decision;
    }
    return decision.kind === 'drain'
      ? this.#drain(id, observation, decision, holder)
      : this.#restart(id, observation, decision, holder);
  }

  /** Marks a decision as part of a rollback, which the cached status may not show yet. */
  #marked(id: string, observation: NodeObservation, decision: Rollout): Rollout {
    const returnedFrom = this.#returnedFrom(id, observation);
    return decision.kind === 'underway' && returnedFrom !== undefined ? { ...decision, returnedFrom } : decision;
  }

  #returnedFrom(id: string, observation: NodeObservation): string | undefined {
    const known = this.#rolledBack.get(id);
    return known?.template === templateKey(observation) ? known.message : undefined;
  }

  async #restart(
    id: string,
    observation: NodeObservation,
    decision: Extract<Rollout, { kind: 'restart' }>,
    holder: Holder | undefined,
  ): Promise<Rollout> {
    const { node, pod } = observation;
    // Do not take over the lock unnecessarily: its holder needs it to be tracked and rolled back.
    const spared = goesBack(observation) && !gethRuns(pod!);
    const taken = await this.#lock.take(
      node.spec.consortiumRef.name,
      { node: id, pod: decision.uid, purpose: decision.copy ? 'Copy' : 'Restart' },
      spared ? undefined : this.#replaceable(holder, observation),
    );
    if (isOver(decision, this.#deps.now())) {
      return decision.copy ? { ...TURN_OVER, drain: true } : TURN_OVER;
    }
    if (waitsForTurn(observation)) return taken ? this.#giveImages(id, observation) : ANOTHER_RESTARTS;
    // With the lock held, the next reconcile scales the StatefulSet to zero, which stops geth normally.
    if (decision.copy) return taken ? decision : { ...ANOTHER_RESTARTS, drain: true };
    // A pod whose geth is not running is replaced even without the lock, since the network loses nothing.
    if (!taken && gethRuns(pod!)) return ANOTHER_RESTARTS;
    const manager = gethRuns(pod!) ? this.#paired.managerAway(node) : undefined;
    if (manager) return { kind: 'wait', message: managerRestarts(manager) };
    this.#paired.note(keyOf(node), [pod!]);
    const { name, namespace } = pod!.metadata;
    await this.#deps.client.delete(PODS, { name, namespace: namespace! }, { uid: decision.uid });
    return decision;
  }

  /**
   * Writes the new images to the StatefulSet. A later step stops the pod, once the StatefulSet controller has observed
   * the template and if that is still safe.
   */
  async #giveImages(id: string, observation: NodeObservation): Promise<Rollout> {
    await applyWorkload(this.#deps, { ...observation, kept: undefined });
    this.#given.set(id, imagesOf(observation));
    return { kind: 'underway', message: 'The node is next in the rollout.' };
  }

  /** Opens the disruption budget briefly. A drain retries its eviction every few seconds. */
  async #drain(
    id: string,
    observation: NodeObservation,
    decision: Extract<Rollout, { kind: 'drain' }>,
    holder: Holder | undefined,
  ): Promise<Rollout> {
    const now = this.#deps.now().getTime();
    const consortium = observation.node.spec.consortiumRef.name;
    const open = this.#open.get(id);
    if (open && now - open.since >= OPEN_MS) {
      this.#closed.set(id, now);
      this.#open.delete(id);
      await this.#applyBudget(observation, false);
      await this.#lock.release(consortium, id);
      return { kind: 'none' };
    }
    const machine = this.#deps.informers.of(NODES).get({ name: decision.machine });
    const pause = isBeingRemoved(machine) ? CLOSED_BEFORE_REMOVAL_MS : CLOSED_MS;
    if (now < (this.#closed.get(id) ?? Number.NEGATIVE_INFINITY) + pause) {
      if (holder?.node === id) await this.#lock.release(consortium, id);
      return { kind: 'none' };
    }
    const request = { node: id, pod: decision.uid, purpose: 'Drain' } as const;
    if (!(await this.#lock.take(consortium, request, this.#replaceable(holder, observation)))) {
      return { ...ANOTHER_RESTARTS, drain: true };
    }
    if (isOver(decision, this.#deps.now())) return { ...TURN_OVER, drain: true };
    if (!open) {
      const manager = this.#paired.managerAway(observation.node);
      if (manager) return { kind: 'wait', message: managerRestarts(manager), drain: true };
      this.#paired.note(keyOf(observation.node), [observation.pod!]);
      this.#open.set(id, { pod: decision.uid, since: now });
    }
    await this.#applyBudget(observation, true);
    return decision;
  }

  async #applyBudget(observation: NodeObservation, open: boolean): Promise<void> {
    const budget = disruptionBudget(frameOf(observation), open);
    const live = this.#deps.informers.of(PODDISRUPTIONBUDGETS).get(keyOf(budget));
    await this.#deps.applier.apply(PODDISRUPTIONBUDGETS, budget, live ?? null);
  }

  /**
   * Tracks the replacement of the pod that the lock holder stopped. Returns undefined if the pod has not been stopped
   * yet or must be stopped again.
   */
  async #follow(id: string, observation: NodeObservation, holder: Holder): Promise<Rollout | 'done' | undefined> {
    const { node, pod, statefulSet } = observation;
    if (observation.stopped) {
      const message = `The node is stopped while backup ${observation.copyFor} copies its chain data.`;
      return { kind: 'underway', message };
    }
    if (pod?.metadata.uid === holder.pod && !pod.metadata.deletionTimestamp) return undefined;
    this.#open.delete(id);
    if (!pod || !statefulSet) return { kind: 'underway' };
    if (pod.metadata.deletionTimestamp) return { kind: 'underway' };
    if (podRevision(statefulSet, pod) !== 'current') return undefined;
    const lacked = this.#lacksManager(observation);
    // If geth exited because Tessera was down, the deadline counts from its next start.
    const again = lacked ? gethStartedAt(pod)?.getTime() : undefined;
    // A copy has no deadline, so the deadline counts from the creation of the next pod.
    const stopped = holder.purpose === 'Copy' ? Date.parse(pod.metadata.creationTimestamp!) : holder.since.getTime();
    const since = again ?? stopped;
    const secondsSince = (time: number) => (this.#deps.now().getTime() - time) / 1000;
    const status = observation.door?.status;
    const seated = status?.isValidator ?? node.spec.role === 'Validator';
    const ready = podIsReady(pod);
    const fresh = isFresh(observation);
    const result = successor({
      ready,
      fresh,
      seated,
      seconds: secondsSince(since),
      readySeconds: secondsSince(readySince(pod)?.getTime() ?? since),
      trouble: this.#trouble(observation),
      lacksManager: lacked && again === undefined,
      networkSeals: observation.others.some(({ serving }) => serving),
      headVerified: (observation.lastStop ?? node.status?.lastStop)?.headVerified !== false,
      ...(ready && fresh ? await this.#since(observation, holder) : NOTHING_SINCE),
      deadlineSeconds: deadlineOf(observation, holder),
    });
    if (result.kind !== 'failed') return result.kind === 'done' ? 'done' : result;
    // A copy does not change the template, so there is nothing to roll back.
    if (holder.purpose === 'Copy') return result;
    if (node.spec.rollout.onFailure !== 'RollBack' || this.keepsTemplate(observation)) return result;
    const rolledBack = await rollBack(this.#deps, observation);
    if (rolledBack) this.#rolledBack.set(id, { template: templateKey(observation), message: result.message });
    return { ...result, rolledBack };
  }

  /** Returns a pod error that will not resolve by itself. */
  #trouble(observation: NodeObservation): string | undefined {
    const trouble = podTrouble(observation.pod!);
    if (trouble?.kind !== 'failing' || !LASTING.test(trouble.message)) return undefined;
    return trouble.container === 'geth' && this.#lacksManager(observation) ? undefined : trouble.message;
  }

  #lacksManager({ node, pod, heldFor }: NodeObservation): boolean {
    if (heldFor) return true;
    const manager = managerOf(node);
    return manager !== undefined && lacksManager(pod!, podsOf(this.#deps, manager));
  }

  /** Counts the blocks that the node has received and proposed since it came back. Earlier proposals do not count. */
  async #since(
    { node, door }: NodeObservation,
    holder: Holder,
  ): Promise<Pick<SuccessorInput, 'followed' | 'proposed' | 'silenceCounts'>> {
    const head = door?.status?.blockNumber;
    const target = doorTarget(this.#deps.informers, node);
    if (head === undefined || !target || !node.status?.address) return NOTHING_SINCE;
    const { fromBlock } = holder;
    if (fromBlock === undefined) {
      await this.#lock.countFrom(node.spec.consortiumRef.name, holder.node, head);
      return NOTHING_SINCE;
    }
    const proposals = await proposalsIn(this.#deps.doors, target, fromBlock + 1, head).catch(() => undefined);
    const proposed = proposals?.[node.status.address.toLowerCase()] ?? 0;
    const counts = proposed > 0 || (await silenceCounts(this.#deps.doors, target).catch(() => true));
    return { followed: head - fromBlock, proposed, silenceCounts: counts };
  }

  async #input(observation: NodeObservation, holder: Holder | undefined): Promise<RolloutInput> {
    const { node, pod, statefulSet, door, others, cordoned, consortium, kept } = observation;
    const id = keyString(keyOf(node));
    const waits = waitsForTurn(observation);
    const seen = pod && statefulSet ? podRevision(statefulSet, pod) : undefined;
    const revision = this.#given.has(id) ? 'unknown' : waits && seen === 'current' ? 'outdated' : seen;
    const copyFor = this.keepsTemplate(observation) ? undefined : observation.copyFor;
    const wanted = cordoned !== undefined || copyFor !== undefined;
    const stops = revision === 'outdated' || (revision === 'current' && wanted);
    const blocking = holder && holder.node !== id && !this.#replaceable(holder, observation) ? holder.node : undefined;
    const seals = stops ? await this.#seals(observation) : undefined;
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
      cordoned,
      copyFor,
      paused: pausedBy(node, consortium?.spec.rollout?.paused === true ? consortium.metadata.name : undefined),
      inValidatorSet: door?.status?.isValidator,
      fresh: door?.status?.reachable ? isFresh(observation) : undefined,
      ...(stops ? standing(observation, seals?.validators, this.#deps.now()) : {}),
      seals,
      others,
      images: kept || this.keepsTemplate(observation) ? undefined : imagesOf(observation),
      keptFor: kept?.failed,
      lockedBy: blocking,
      managerAway: stops ? this.#paired.managerAway(node) : undefined,
      allowHalt: node.metadata.annotations?.[ALLOW_HALT_ANNOTATION] === 'true',
    };
  }

  /** Reads the recent proposers from the node's own gateway, or else from any other hosted node. */
  async #seals(observation: NodeObservation): Promise<SealsSeen | undefined> {
    const { node, others, consortium, door } = observation;
    const { informers, doors } = this.#deps;
    const halted = door?.status?.reachable === true && !isFresh(observation);
    const all = nodesOf(informers.of(QUORUMNODES), node.spec.consortiumRef.name);
    const own = all.filter(({ metadata }) => metadata.uid === node.metadata.uid);
    const targets = [...own, ...all.filter((other) => !own.includes(other))].flatMap(
      (other): DoorTarget | never[] => doorTarget(informers, other) ?? [],
    );
    for (const target of targets) {
      const seals = await readSeals(doors, target).catch(() => undefined);
      if (!seals) continue;
      const window = seals.head - seals.from + 1;
      const silent = silentValidators(seals);
      const address = node.status?.address?.toLowerCase() ?? '';
      return {
        validators: seals.validators,
        silent,
        silenceCounts: silent.length === 0 || (await silenceCounts(doors, target, seals).catch(() => true)),
        window,
        ownSilent: window >= sealWindow(seals.validators.length) && silent.includes(address),
        startedLately: others.find(
          ({ role, startedAt }) => role === 'Validator' && startedAt !== undefined && !blocksTell(seals, startedAt),
        )?.name,
        turn: consortium && (await this.#turn(consortium, all, target, { own: address, seals, halted })),
      };
    }
    return undefined;
  }

  async #turn(
    consortium: Consortium,
    all: readonly QuorumNode[],
    target: DoorTarget,
    seen: { readonly own: string; readonly seals: Seals; readonly halted: boolean },
  ): Promise<Turn | undefined> {
    const here = new Set(all.flatMap(({ status }) => status?.address?.toLowerCase() ?? []));
    try {
      return await turnOf(this.#deps.doors, target, { ...seen, consortium, here, now: this.#deps.now() });
    } catch (error) {
      this.#deps.log.debug({ err: error }, 'Failed to read an earlier validator set from a node');
      return {
        kind: 'later',
        why: 'its turn to restart cannot be computed, because no gateway of this consortium reports the validator set.',
      };
    }
  }

  /**
   * Returns the holder if its lock may be taken over: it is deleted, suspended with a ready pod, or failed and not in
   * the validator set. A node that reverts to its previous template may also take over from a failed validator.
   */
  #replaceable(holder: Holder | undefined, observation: NodeObservation): Holder | undefined {
    if (!holder || holder.node === keyString(keyOf(observation.node))) return undefined;
    const node = this.#deps.informers.of(QUORUMNODES).get(parseKey(holder.node));
    const failed = node?.status?.rollout?.failed !== undefined;
    const address = node?.status?.address?.toLowerCase() ?? '';
    const isNew = observation.door?.status?.validators?.includes(address) === false && !node?.status?.validator;
    const passes = failed && (node?.spec.role === 'Member' || isNew || goesBack(observation));
    const pod = node && this.#deps.informers.of(PODS).get({ ...keyOf(node), name: `${node.metadata.name}-0` });
    const untouched = node?.spec.suspend === true && pod !== undefined && podIsReady(pod);
    return !node || passes || untouched ? holder : undefined;
  }
}

/**
 * Returns the replacement pod's deadline in seconds. With slow blocks or many validators, a synced node may wait longer
 * than the deadline for its turn to propose. It gets two turns, because a healthy node can miss one.
 */
function deadlineOf({ node, consortium }: NodeObservation, { fromBlock }: Holder): number {
  const { progressDeadlineSeconds } = node.spec.rollout;
  if (!consortium || fromBlock === undefined) return progressDeadlineSeconds;
  return Math.max(
    progressDeadlineSeconds,
    2 * turnSeconds(consortium.spec.validators.length, timingInForce(consortium)),
  );
}

/** Whether the node's turn expired while the lock was being acquired. */
function isOver({ until }: { readonly until?: Date | undefined }, now: Date): boolean {
  return until !== undefined && now > until;
}

/** Whether the pod has images that failed on another node, while its StatefulSet has already reverted. */
function goesBack({ kept, pod, statefulSet }: NodeObservation): boolean {
  const failed = kept?.failed !== undefined;
  return failed && pod !== undefined && statefulSet !== undefined && podRevision(statefulSet, pod) === 'outdated';
}

export function pausedBy(node: QuorumNode, consortium: string | undefined): string | undefined {
  if (node.spec.rollout.paused) return 'spec.rollout.paused of this QuorumNode';
  return consortium === undefined ? undefined : `spec.rollout.paused of Consortium ${consortium}`;
}

function rolledBackStill(node: QuorumNode, message = node.status?.rollout?.message ?? ''): Rollout {
  return { kind: 'failed', rolledBack: true, message };
}
