import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import { freshBlockLimit } from '../../../domain/consensus/block-age.ts';
import { requiredHeight } from '../../../domain/consensus/highest-block.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { allNodes, MEMBERS_KEY, type MemberDirectory, parseDirectory } from '../../../domain/directory/directory.ts';
import { haltReasons, PROGRESS_CONDITION } from '../../../domain/reasons/consortium.ts';
import { terminatingClaims } from '../../../domain/retention/risks.ts';
import { ConsortiumLock, type LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { restartNeedsBlocks } from '../../../domain/rollout/contract-changes.ts';
import { gethStartedAt, nodesOf } from '../../../domain/rollout/other-nodes.ts';
import { spansClusters } from '../../../domain/rollout/stop-turns.ts';
import { RECOVERY_STATUS } from '../../../domain/status-writer.ts';
import { gatewayTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { podName, podRevision } from '../../../domain/workload/pod-status/pod.ts';
import { getCondition, setCondition } from '../../../runtime/conditions.ts';
import { Controller, type Outcome } from '../../../runtime/controller.ts';
import { rejectionOf } from '../../../runtime/rejection.ts';
import { readLiveClaims, reportsTerminatingClaim } from '../retention.ts';
import { type Diagnosis, diagnose, RESTARTS_OF_ALL, type WatchedValidator } from './decide.ts';
import { type HaltCondition, haltCondition } from './messages.ts';

const REQUEUE_SECONDS = 5;

interface Halt {
  reason?: string;
  /** Current diagnosis and when it was first made. */
  found?: { readonly reason: string; readonly since: number };
  quorumSince?: Date;
  /** Time of the last restart, in epoch milliseconds. The caches show a restart only later. */
  restartedAt: number;
  /** `namespace/name` of the nodes in the last restart. */
  restarted: readonly string[];
  restartsOfAll: number;
  /** Node and pod for which recovery last took the rollout lock. */
  locked?: Pick<LockHolder, 'node' | 'pod'>;
  blockedReason?: string;
}

/** A node and its pod as they were when the gateways were queried. */
interface Observed {
  readonly node: QuorumNode;
  readonly pod: Pod | undefined;
}

interface Candidate {
  /** `namespace/name` of its QuorumNode. */
  readonly node: string;
  readonly key: Key;
  readonly uid: string;
}

/** Time that a halt must last before it is reported. */
const REPORT_DELAY_SECONDS = 15;

/** Time allowed for the caches to show a restart. */
const CACHE_LAG_SECONDS = 15;
/** Maximum wait for a restarted validator before restarting the next. It may never return if its host is lost. */
const RESTART_TIMEOUT_SECONDS = 120;

/** Diagnoses and reports a halted chain, and restarts validators if that can end the halt. */
export function recoveryController(
  deps: ControllerDeps,
  lock = new ConsortiumLock(deps.client, deps.config.namespace, deps.now),
): Controller {
  const consortiums = deps.informers.of(CONSORTIUMS);
  const recovery = new Recovery(deps, lock);
  return new Controller({
    name: 'recovery',
    primary: consortiums,
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    watches: [{ informer: deps.informers.of(QUORUMNODES), keys: consortiumKey }],
    reconcile: async (key, { log }) => {
      const consortium = consortiums.get(key);
      if (!consortium) return recovery.forget(key.name);
      // Of the lock's users, only this controller also sees a Consortium without nodes.
      await lock
        .bindTo(consortium)
        .catch((err: unknown) => log.warn({ err }, 'Failed to set the owner of the rollout Lease'));
      return recovery.reconcile(consortium, log);
    },
  });
}

function consortiumKey({ spec }: QuorumNode): Key[] {
  return spec?.consortiumRef?.name ? [{ name: spec.consortiumRef.name }] : [];
}

export class Recovery {
  readonly #deps: ControllerDeps;
  readonly #lock: ConsortiumLock;
  readonly #halts = new Map<string, Halt>();

  constructor(deps: ControllerDeps, lock = new ConsortiumLock(deps.client, deps.config.namespace, deps.now)) {
    this.#deps = deps;
    this.#lock = lock;
  }

  forget(consortium: string): Outcome {
    this.#halts.delete(consortium);
    return { kind: 'done' };
  }

  async reconcile(consortium: Consortium, log: Logger): Promise<Outcome> {
    const { name } = consortium.metadata;
    if (consortium.metadata.deletionTimestamp || consortium.spec.suspend || isHibernating(consortium))
      return this.forget(name);
    // Without the timing of an imported genesis, an idle chain cannot be distinguished from a halted one.
    if (consortium.spec.genesis.import && !consortium.status?.genesis?.consensus) return this.forget(name);
    // Behind a bridge node, a halt cannot be distinguished from a lost connection. The nodes report BlocksStale.
    if (!declaresValidators(consortium.spec)) return this.forget(name);
    const nodes = nodesOf(this.#deps.informers, name);
    const stale = nodes.some(({ status }) => {
      const sealing = getCondition(status?.conditions, 'Sealing');
      return sealing?.status === 'False' || (sealing?.status === 'Unknown' && this.#halts.has(name));
    });
    // Query no gateway while every node has recent blocks.
    if (!stale && !this.#halts.has(name) && !isReportedHalted(consortium)) return { kind: 'done' };
    const watched = await this.#queryNodes(consortium);
    const halt = this.#halts.get(name) ?? {
      restartedAt: 0,
      restarted: [],
      restartsOfAll: isExhausted(consortium) ? RESTARTS_OF_ALL : 0,
    };
    this.#halts.set(name, halt);
    const consensus = timingInForce(consortium, watched.head);
    const diagnosis = diagnose({
      ...watched,
      now: this.#deps.now(),
      freshSeconds: freshBlockLimit(consortium, watched.head),
      quorumSince: halt.quorumSince,
      restartsOfAll: halt.restartsOfAll,
      lacksBlocks: (watched.head ?? 0) < requiredHeight(consortium),
      blockPeriodSeconds: consensus.emptyBlockPeriodSeconds ?? consensus.blockPeriodSeconds,
      requestTimeoutSeconds: consensus.requestTimeoutSeconds,
      maxRequestTimeoutSeconds: consensus.maxRequestTimeoutSeconds,
      takesTurns: spansClusters(consortium, watched.validators, new Set(watched.watched.map(({ address }) => address))),
    });
    if (diagnosis.kind === 'no-agreement') halt.quorumSince ??= this.#deps.now();
    else delete halt.quorumSince;
    await this.#report(consortium, halt, diagnosis, watched.names);
    if (diagnosis.kind === 'alive') {
      this.#halts.delete(name);
      return { kind: 'done' };
    }
    const awaitsRestarted = watched.watched.some(({ name: node, up }) => !up && halt.restarted.includes(node));
    await this.#act(consortium, halt, diagnosis, { ...watched, awaitsRestarted }, log).catch((error: unknown) => {
      const rejection = rejectionOf(error);
      if (!rejection) throw error;
      this.#reportBlocked(consortium, halt, `the recovery restart was rejected. ${rejection.message}`);
    });
    return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS };
  }

  /** Queries every hosted node, and returns their states and the validator set that most of them report. */
  async #queryNodes(consortium: Consortium): Promise<{
    watched: WatchedValidator[];
    validators: string[];
    /** Highest block reported. */
    head: number | undefined;
    /** Median of the nodes' and the operator's clocks. */
    clock: Date;
    names: ReadonlyMap<string, string>;
    /** By `namespace/name`. */
    observed: ReadonlyMap<string, Observed>;
  }> {
    const { informers, gateways } = this.#deps;
    const nodes = nodesOf(informers, consortium.metadata.name);
    const directory = this.#directory(consortium.metadata.name, nodes);
    const known = directory ? allNodes(directory) : [];
    const addresses = new Map(known.map(({ publicKey, address }) => [publicKey, address.toLowerCase()]));
    const sets = new Map<string, { set: string[]; count: number }>();
    const heads: number[] = [];
    const observed = new Map<string, Observed>();
    const clocks = [this.#deps.now().getTime()];
    const watched = await Promise.all(
      nodes.map(async (node): Promise<WatchedValidator> => {
        const target = gatewayTarget(informers, node);
        const pod = informers.of(PODS).get({ ...keyOf(node), name: podName(node.metadata.name) });
        const statefulSet = informers.of(STATEFULSETS).get(keyOf(node));
        observed.set(keyString(keyOf(node)), { node, pod });
        const status = target && (await gateways.status(target).catch(() => undefined));
        const up = status?.reachable === true;
        if (status?.blockNumber !== undefined) heads.push(status.blockNumber);
        if (status) clocks.push(Date.parse(status.time));
        if (up && status.validators) {
          const set = status.validators.map((one) => one.toLowerCase()).sort();
          sets.set(set.join(), { set, count: (sets.get(set.join())?.count ?? 0) + 1 });
        }
        const head = status?.isValidator ? status.blockNumber : undefined;
        const needsBlocks =
          target && head ? await restartNeedsBlocks(gateways, target, consortium, { head, halted: true }) : undefined;
        return {
          name: keyString(keyOf(node)),
          address: (node.status?.address ?? '').toLowerCase(),
          up,
          startedAt: gethStartedAt(pod),
          // A chain without a first block has not started, so it is not halted.
          lastBlock: status?.blockTime && status.blockNumber ? new Date(status.blockTime * 1000) : undefined,
          peers: (status?.peerIds ?? []).flatMap((id) => addresses.get(id) ?? []),
          heldBack: heldBack(consortium, node) ?? changesWithRestart(statefulSet, pod) ?? needsBlocks,
        };
      }),
    );
    const agreed = [...sets.values()].sort((a, b) => b.count - a.count)[0]?.set ?? [];
    const names = new Map(
      known.map(({ address, name, organization }) => [address.toLowerCase(), `${name} of ${organization}`]),
    );
    const clock = new Date(clocks.sort((a, b) => a - b)[Math.floor((clocks.length - 1) / 2)]!);
    const head = heads.length > 0 ? Math.max(...heads) : undefined;
    return { watched, validators: agreed, head, clock, names, observed };
  }

  /** All prepared namespaces have the same directory, and unprepared ones have none. */
  #directory(consortium: string, nodes: readonly QuorumNode[]): MemberDirectory | undefined {
    const configMaps = this.#deps.informers.of(CONFIGMAPS);
    const name = objectNames.members(consortium);
    const text = nodes
      .map(({ metadata }) => configMaps.get({ namespace: metadata.namespace, name })?.data?.[MEMBERS_KEY])
      .find((one) => typeof one === 'string');
    return text === undefined ? undefined : parseDirectory(text);
  }

  /** @param awaitsRestarted whether a validator from the last restart is still down */
  async #act(
    consortium: Consortium,
    halt: Halt,
    diagnosis: Diagnosis,
    { observed, awaitsRestarted }: { observed: ReadonlyMap<string, Observed>; awaitsRestarted: boolean },
    log: Logger,
  ): Promise<void> {
    if (diagnosis.kind === 'disconnected') return this.#connect(consortium.metadata.name, log);
    if (diagnosis.kind !== 'no-agreement') return;
    const { step } = diagnosis;
    if (step.kind === 'held') {
      const nodes = step.nodes.map(({ name, why }) => `${name} (${why})`).join(', ');
      this.#reportBlocked(consortium, halt, `the validators that need a restart cannot be restarted: ${nodes}.`);
    }
    const now = this.#deps.now().getTime();
    const pauseSeconds = awaitsRestarted ? RESTART_TIMEOUT_SECONDS : CACHE_LAG_SECONDS;
    if (step.kind !== 'restart' || now - halt.restartedAt < pauseSeconds * 1000) return;
    const chosen = step.nodes.map((node) => observed.get(node)!);
    const pods = (await Promise.all(chosen.map((one) => this.#candidate(one)))).flat();
    if (pods.length === 0) return;
    if (!(await this.#takeLock(consortium, halt, pods[0]!))) {
      return log.info({ nodes: step.nodes }, 'The recovery restart is waiting for the rollout lock');
    }
    await this.#deps.preconditions.requireUnchanged(consortium, ...chosen.flatMap(({ node, pod }) => [node, pod]));
    // The turn may have expired during the API requests.
    if (step.until !== undefined && this.#deps.now() > step.until) return;
    halt.restartedAt = now;
    if (step.all) halt.restartsOfAll += 1;
    const nodes = pods.map(({ node }) => node);
    halt.restarted = nodes;
    const message = step.all
      ? `Restarting validators ${nodes.join(', ')} together, because restarting them one at a time produced no block.`
      : `Restarting validator ${nodes.join(', ')} to reset it from a late consensus round to the first round.`;
    this.#deps.events.event(consortium, {
      type: 'Warning',
      reason: haltReasons.RecoveryRestart,
      message,
      action: 'Recover',
    });
    log.warn({ nodes, all: step.all }, 'Restarting validators to recover the halted chain');
    await Promise.all(pods.map(({ key, uid }) => this.#deps.client.delete(PODS, key, { uid })));
  }

  #reportBlocked(consortium: Consortium, halt: Halt, why: string): void {
    if (halt.blockedReason === why) return;
    halt.blockedReason = why;
    const message = `The chain has halted although a quorum is running, and ${why}`;
    this.#deps.events.event(consortium, { type: 'Warning', reason: haltReasons.ChainHalted, message });
  }

  /** Reads the StatefulSet and the claims from the API server, because the cache may lag behind a rollout. */
  async #candidate({ node, pod }: Observed): Promise<Candidate | []> {
    const { namespace, name } = node.metadata;
    const fieldSelector = `metadata.name=${name}`;
    const { items } = await this.#deps.client.list(STATEFULSETS, { namespace, fieldSelector });
    if (!pod || changesWithRestart(items[0], pod) || terminatingClaims(await readLiveClaims(this.#deps, pod)))
      return [];
    return { node: keyString(keyOf(node)), key: { namespace, name: podName(name) }, uid: pod.metadata.uid! };
  }

  /**
   * Takes the rollout lock for the first pod to restart, whose QuorumNode controller later releases it. Waits for
   * another holder, unless that node is gone, suspended or failed.
   * @returns whether the restart may proceed
   */
  async #takeLock({ metadata }: Consortium, halt: Halt, { node, uid }: Candidate): Promise<boolean> {
    const holder = await this.#lock.holder(metadata.name);
    const isHeldByRecovery = holder?.node === halt.locked?.node && holder?.pod === halt.locked?.pod;
    if (holder && !isHeldByRecovery) return this.#needsUserAction(holder);
    const taken = await this.#lock.take(metadata.name, { node, pod: uid, purpose: 'Restart' }, holder);
    if (taken) halt.locked = { node, pod: uid };
    return taken;
  }

  #needsUserAction({ node }: LockHolder): boolean {
    const found = this.#deps.informers.of(QUORUMNODES).get(parseKey(node));
    return !found || found.spec.suspend === true || found.status?.rollout?.phase === 'Failed';
  }

  /** Adds every member as a peer on every node. geth then dials immediately instead of twice a minute. */
  async #connect(consortium: string, log: Logger): Promise<void> {
    const { informers, gateways } = this.#deps;
    const nodes = nodesOf(informers, consortium);
    const directory = this.#directory(consortium, nodes);
    const peers = directory ? allNodes(directory) : [];
    const calls = nodes.flatMap((node) => {
      const target = gatewayTarget(informers, node);
      const others = peers.filter(({ address }) => address.toLowerCase() !== node.status?.address?.toLowerCase());
      return target ? others.map(({ enode }) => gateways.consensus(target, 'admin_addPeer', [enode])) : [];
    });
    const results = await Promise.allSettled(calls);
    log.debug({ asked: results.length }, 'Asked the nodes to connect to each other');
  }

  async #report(
    consortium: Consortium,
    halt: Halt,
    diagnosis: Diagnosis,
    names: ReadonlyMap<string, string>,
  ): Promise<void> {
    const found = haltCondition(diagnosis, names);
    if (!found) return;
    const conditions = consortium.status?.conditions;
    const before = getCondition(conditions, PROGRESS_CONDITION);
    if (found.status === 'True' && before?.status !== 'False') return;
    const now = this.#deps.now().getTime();
    if (halt.found?.reason !== found.reason) halt.found = { reason: found.reason, since: now };
    // Ignore brief halts, such as those while pods start.
    if (found.status === 'False' && now - halt.found.since < REPORT_DELAY_SECONDS * 1000) return;
    if (halt.reason !== found.reason && before?.reason !== found.reason) {
      const type = found.status === 'True' ? 'Normal' : 'Warning';
      this.#deps.events.event(consortium, { type, reason: found.reason, message: found.message, action: 'Observe' });
    }
    halt.reason = found.reason;
    await this.#write(consortium, found);
  }

  async #write(consortium: Consortium, { status, reason, message }: HaltCondition): Promise<void> {
    const condition = {
      type: PROGRESS_CONDITION,
      status,
      reason,
      message,
      observedGeneration: consortium.metadata.generation ?? 0,
    };
    const conditions = setCondition(consortium.status?.conditions, condition, this.#deps.now());
    await this.#deps.status.write(CONSORTIUMS, consortium, { conditions }, RECOVERY_STATUS);
  }
}

function isReportedHalted({ status }: Consortium): boolean {
  return getCondition(status?.conditions, PROGRESS_CONDITION)?.status === 'False';
}

/** Whether restarts of all validators have failed. Read from the condition, so that it survives an operator restart. */
function isExhausted({ status }: Consortium): boolean {
  const condition = getCondition(status?.conditions, PROGRESS_CONDITION);
  return condition?.reason === haltReasons.HaltPersists;
}

function heldBack(consortium: Consortium, node: QuorumNode): string | undefined {
  if (consortium.spec.rollout?.paused === true) return 'spec.rollout.paused is true';
  if (reportsTerminatingClaim(node)) return 'the node reports VolumeTerminating';
  if (node.spec.suspend === true) return "the node's spec.suspend is true";
  return node.spec.rollout.paused === true ? "the node's spec.rollout.paused is true" : undefined;
}

/** Refuses a restart that would apply a newer template, on which another node may have failed. */
function changesWithRestart(statefulSet: StatefulSet | undefined, pod: Pod | undefined): string | undefined {
  const same = statefulSet !== undefined && pod !== undefined && podRevision(statefulSet, pod) === 'current';
  return same ? undefined : 'a restart would apply a change that has not been rolled out to it yet';
}
