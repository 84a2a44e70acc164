import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { NODES, PODDISRUPTIONBUDGETS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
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
import {
  imagesGiven,
  imagesIn,
  imagesOf,
  isRolledBack,
  type PodTemplate,
  rollBack,
  templateKey,
  templateOf,
} from './roll-back.ts';
import { standing } from './standing.ts';

/** How long a budget stays open for an eviction, and how long it stays closed after one that did not come. Milliseconds. */
const OPEN_MS = 20_000;
const CLOSED_MS = 180_000;
/** The pause on a Kubernetes node that is being removed. Karpenter taints it a while before the first eviction, and then has a deadline. */
const CLOSED_BEFORE_REMOVAL_MS = 15_000;

/** How long the lock alone lets a node be stopped for a copy: then somebody looks again whether all others seal. Milliseconds. */
const COPY_MS = 15_000;

/** Until the cache shows that a pod was stopped. Milliseconds. */
const STOP_SHOWN_MS = 20_000;

/** What is known of a successor's blocks before it has any. */
const NOTHING_SINCE = { followed: 0, proposed: 0, silenceCounts: true };

const ANOTHER_RESTARTS = { kind: 'wait', message: 'another node is being restarted.' } as const;
const TURN_OVER = { kind: 'wait', message: 'its turn to restart expired before the pod could be stopped.' } as const;

/** What a pod does not get over without a change of its template. */
const LASTING = /BackOff|InvalidImageName|ErrImageNeverPull|ConfigError/;

/** Restarts and evictions of nodes, one at a time in each consortium. */
export class Rollouts {
  readonly #deps: ControllerDeps;
  readonly #lock: ConsortiumLock;
  readonly #paired: PairedStops;
  /** Pods whose budget is open, by node. */
  readonly #open = new Map<string, { readonly pod: string; readonly since: number }>();
  /** Nodes that nobody evicted while they were open, and when they were closed. */
  readonly #closed = new Map<string, number>();

  /** What nodes were returned from, until their status in the cache says so. */
  readonly #rolledBack = new Map<string, { readonly template: string; readonly message: string }>();
  /** Templates with which nodes served last, read when they were needed. */
  readonly #good = new Map<string, { readonly revision: string; readonly template: PodTemplate }>();
  /** Images that StatefulSets got in their nodes' turn, until the cache shows them. */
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

  /** The pod may be evicted now. */
  isOpen(id: string, pod: KubeObject | undefined): boolean {
    return pod !== undefined && !pod.metadata.deletionTimestamp && this.#open.get(id)?.pod === pod.metadata.uid;
  }

  /** Forgets a node that is gone. Its lock is taken from it by whoever needs it next. */
  forget(id: string): void {
    this.#open.delete(id);
    this.#closed.delete(id);
    this.#rolledBack.delete(id);
    this.#good.delete(id);
    this.#given.delete(id);
  }

  /** A node that is being deleted gives the lock back once it runs, or has had its time: nobody follows its restart any more. What it has open is closed before. */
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

  /** The node keeps the template to which it was returned, though it is asked for another one. */
  keepsTemplate(observation: Pick<NodeObservation, 'node' | 'operator'>): boolean {
    const known = this.#rolledBack.get(keyString(keyOf(observation.node)));
    return isRolledBack(observation) || known?.template === templateKey(observation);
  }

  /**
   * What the node keeps until its turn for new images has come, and while another one does not come up with them: the template with which it served last. Whatever
   * takes its pod away, a lost machine for example, would bring it back with those images otherwise, and the chain might lack one more.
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
    // One that does not come up with what it has gets at once what may help it.
    if (failed === undefined && (hadTurn || (pod && this.#trouble(observation)))) return undefined;
    // It serves with them.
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
    // It never served with the images that it has now: it gets at once what may help it.
    return served === imagesIn(statefulSet.spec?.template?.spec) ? { template, images: given } : undefined;
  }

  /** A copy of its chain data is asked for, and the lock is the node's for it: there is to be no pod until the copy is made. */
  async stoppedForCopy({ node, pod, copyFor, statefulSet }: NodeObservation): Promise<boolean> {
    if (copyFor === undefined) return false;
    const holder = await this.#lock.holder(node.spec.consortiumRef.name);
    if (holder?.node !== keyString(keyOf(node)) || holder.purpose !== 'Copy') return false;
    if (pod === undefined) return true;
    // what came up after another copy has to show first that it serves
    if (pod.metadata.uid !== holder.pod) return false;
    const stops = pod.metadata.deletionTimestamp !== undefined || statefulSet?.spec?.replicas === 0;
    return stops || this.#deps.now().getTime() - holder.since.getTime() < COPY_MS;
  }

  /**
   * Decides about the node's pod, and has it stopped when its turn has come.
   * @param blocked something is missing for a new pod, so nothing is stopped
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
      // Before anybody else gets the lock, or the turn.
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

  /** A pod that comes back after its node was returned to the template of before: the status in the cache may not say so yet. */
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
    // By the lock the holder is followed, and may still be returned to what it ran before; nobody takes it without need.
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
    // With the lock its StatefulSet has no pod at the next look, and it ends as with any other stop.
    if (decision.copy) return taken ? decision : { ...ANOTHER_RESTARTS, drain: true };
    // What does not run is replaced without the lock as well: it takes nothing away from the network.
    if (!taken && gethRuns(pod!)) return ANOTHER_RESTARTS;
    const manager = gethRuns(pod!) ? this.#paired.managerAway(node) : undefined;
    if (manager) return { kind: 'wait', message: managerRestarts(manager) };
    this.#paired.note(keyOf(node), [pod!]);
    const { name, namespace } = pod!.metadata;
    await this.#deps.client.delete(PODS, { name, namespace: namespace! }, { uid: decision.uid });
    return decision;
  }

  /** The node's turn has come. Its pod is stopped once the StatefulSet's controller has seen the template, if that is still right then. */
  async #giveImages(id: string, observation: NodeObservation): Promise<Rollout> {
    await applyWorkload(this.#deps, { ...observation, kept: undefined });
    this.#given.set(id, imagesOf(observation));
    return { kind: 'underway', message: 'The node is next in the rollout.' };
  }

  /** Opens the budget for a while. Whoever drains the machine tries again every few seconds. */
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

  /** What became of the pod that the holder had stopped; undefined while that has not happened, or is to happen again. */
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
    // one that ended for want of its manager has its time from its next start on
    const again = lacked ? gethStartedAt(pod)?.getTime() : undefined;
    // a copy takes as long as it takes; what comes up after it has its time from then on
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
    // after a copy the template is that of before
    if (holder.purpose === 'Copy') return result;
    if (node.spec.rollout.onFailure !== 'RollBack' || this.keepsTemplate(observation)) return result;
    const rolledBack = await rollBack(this.#deps, observation);
    if (rolledBack) this.#rolledBack.set(id, { template: templateKey(observation), message: result.message });
    return { ...result, rolledBack };
  }

  /** Trouble that does not pass by itself. */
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

  /** Blocks that the node got and proposed since it is back. What it proposed before its stop says nothing. */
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
          // One that comes back with what it served with is no better replaced out of turn.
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

  /** Asks the node's own door who proposed the last blocks, else any other of the consortium. */
  async #seals(observation: NodeObservation): Promise<SealsSeen | undefined> {
    const { node, others, consortium, door } = observation;
    const { informers, doors } = this.#deps;
    const halted = door?.status?.reachable === true && !isFresh(observation);
    const all = nodesOf(informers.of<KubeObject>(QUORUMNODES), node.spec.consortiumRef.name);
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
   * The holder, when it needs the lock no more: it is gone, or stopped being looked at, or did not come up and is no validator that the chain counts. One
   * that goes back to what it served with does not wait for a validator that did not come up either.
   */
  #replaceable(holder: Holder | undefined, observation: NodeObservation): Holder | undefined {
    if (!holder || holder.node === keyString(keyOf(observation.node))) return undefined;
    const node = this.#deps.informers.of<KubeObject>(QUORUMNODES).get(parseKey(holder.node)) as QuorumNode | undefined;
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
 * Seconds that the successor has. One that was back with recent blocks may have to wait longer than the deadline for its turn to propose, where blocks are slow or
 * validators many: it has time for two, since one may be missed without a fault.
 */
function deadlineOf({ node, consortium }: NodeObservation, { fromBlock }: Holder): number {
  const { progressDeadlineSeconds } = node.spec.rollout;
  if (!consortium || fromBlock === undefined) return progressDeadlineSeconds;
  return Math.max(
    progressDeadlineSeconds,
    2 * turnSeconds(consortium.spec.validators.length, timingInForce(consortium)),
  );
}

/** The node's turn ended while the lock was taken. */
function isOver({ until }: { readonly until?: Date | undefined }, now: Date): boolean {
  return until !== undefined && now > until;
}

/** The pod was made with images that failed elsewhere, and its StatefulSet has those of before again. */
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
