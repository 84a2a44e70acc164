import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../../base/timestamp.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { reasons } from '../../../domain/reasons/quorum-node.ts';
import { geth, nodesOf } from '../../../domain/rollout/other-nodes.ts';
import { BlockNotFoundError, block } from '../../../domain/rollout/seals.ts';
import { gatewayTarget } from '../../../domain/workload/pod-status/gateway-target.ts';
import { podIsReady, podName, type Terminated } from '../../../domain/workload/pod-status/pod.ts';
import type { EventNote } from '../../../runtime/events.ts';
import type { LastStop, NodeObservation } from '../observation.ts';
import { withoutLostBlocks } from '../sealing-hold.ts';

type Stop = Pick<LastStop, 'time' | 'exitCode' | 'graceful' | 'message'>;
type StopObservation = Pick<NodeObservation, 'node' | 'consortium' | 'pod' | 'gateway'>;

const TESSERA_LOST = 112;
const KILLED = 137;

export function startedAt(pod: Pod): string | undefined {
  return geth(pod)?.state?.running?.startedAt;
}

export function stopOf(pod: Pod): Stop | undefined {
  const { state, lastState } = geth(pod) ?? {};
  const ended = state?.terminated ?? lastState?.terminated;
  if (!ended?.finishedAt) return undefined;
  const requested = pod.metadata.deletionTimestamp !== undefined;
  const { exitCode } = ended;
  return { time: ended.finishedAt, exitCode, graceful: exitCode === 0, message: exitMessage(ended, requested) };
}

export function stopOfDeletedPod(pod: Pod, now: Date): Stop | undefined {
  const observed = stopOf(pod);
  if (!geth(pod)?.state?.running) return observed;
  const message =
    "The pod disappeared before geth's exit was observed. It was force-deleted, or its Kubernetes node was lost.";
  return { time: timestamp(now), graceful: false, message };
}

/** Detects a missed exit: geth's start time differs from the status, and no exit was recorded since. */
function unobservedStop({ status }: QuorumNode, pod: Pod, observed: Stop | undefined): Stop | undefined {
  const [before, now] = [status?.startedAt, startedAt(pod)];
  if (before === undefined || now === undefined || before === now) return undefined;
  const known = [observed, status?.lastStop].some((stop) => stop && Date.parse(stop.time) >= Date.parse(before));
  return known
    ? undefined
    : { time: now, message: 'geth restarted while the operator was not running, so its exit was not observed.' };
}

function exitMessage({ exitCode, reason }: Terminated, requested: boolean): string {
  switch (exitCode) {
    case 0:
      return requested
        ? 'geth shut down within the grace period and saved its state.'
        : 'geth shut down without being asked to and saved its state. Its disk is nearly full, or it was unresponsive.';
    case TESSERA_LOST:
      return 'geth exited with code 112: Tessera was unavailable while a private transaction was being processed.';
    case KILLED:
      return reason === 'OOMKilled'
        ? 'geth was killed because it exceeded the memory limit in spec.resources.'
        : 'geth was killed before it saved its state (exit code 137).';
    case 2:
      return 'geth crashed (exit code 2). See its log.';
    default:
      return `geth exited with code ${exitCode}${reason ? ` (${reason})` : ''}. See its log.`;
  }
}

/** Returns the later stop, or the first if they tie. */
function later(one: LastStop | undefined, other: LastStop | undefined): LastStop | undefined {
  return one && other && Date.parse(one.time) >= Date.parse(other.time) ? one : (other ?? one);
}

/** Tracks geth's exits. After an unclean or unobserved exit, or one that lowered the head, verifies that the node still has its blocks. */
export class Stops {
  readonly #deps: ReadDeps<'gateways' | 'log' | 'now'>;
  /** Observed exits that are not in the status yet, by node. */
  readonly #observed = new Map<string, Stop>();
  /** Latest result per node. Kept in memory because a reconcile can end without writing its status. */
  readonly #latest = new Map<string, LastStop>();
  /** Highest block reported by each node. */
  readonly #blocks = new Map<string, number>();
  readonly #headLostReported = new Set<string>();

  constructor(deps: ReadDeps<'gateways' | 'log' | 'now'>) {
    this.#deps = deps;
    deps.informers.of(PODS).onChange(({ type, object }) => {
      const { labels: podLabels = {}, namespace } = object.metadata;
      if (podLabels[labels.component] !== 'node') return;
      const stop = type === 'deleted' ? stopOfDeletedPod(object, deps.now()) : stopOf(object);
      if (stop) this.#record(`${namespace}/${podLabels[labels.instance]}`, stop);
    });
  }

  forget(id: string): void {
    this.#observed.delete(id);
    this.#latest.delete(id);
    this.#blocks.delete(id);
    this.#headLostReported.delete(id);
  }

  /** @param warnings collects the events that the caller must report */
  async observe(observation: StopObservation, warnings: EventNote[]): Promise<LastStop | undefined> {
    const { node, gateway, pod } = observation;
    const id = keyString(keyOf(node));
    if (pod) {
      const stop = stopOf(pod);
      if (stop) this.#record(id, stop);
      const unobserved = unobservedStop(node, pod, this.#observed.get(id));
      if (unobserved) this.#record(id, unobserved);
    }
    const last = withoutLostBlocks(this.#last(id, node, warnings), observation.consortium);
    if (last) this.#latest.set(id, last);
    const reported = gateway?.status?.reachable ? gateway.status : undefined;
    const head = reported?.blockNumber;
    if (!reported || head === undefined) return last;
    // Even after a clean shutdown, the node can return with an empty or older volume.
    if (last && (last.headVerified === false || head < (last.block ?? 0))) {
      // A status from before the exit describes the process that exited.
      if (!(Date.parse(reported.time) > Date.parse(last.time))) return last;
      return this.#verify(
        id,
        observation,
        { ...last, headVerified: false },
        { head, hasState: reported.headState !== false },
        warnings,
      );
    }
    this.#blocks.set(id, Math.max(head, this.#blocks.get(id) ?? 0));
    return last;
  }

  #record(id: string, stop: Stop): void {
    const known = this.#observed.get(id);
    if (!known || Date.parse(stop.time) >= Date.parse(known.time)) this.#observed.set(id, stop);
  }

  #last(id: string, node: QuorumNode, warnings: EventNote[]): LastStop | undefined {
    const known = later(node.status?.lastStop, this.#latest.get(id));
    const observed = this.#observed.get(id);
    if (!observed || (known && Date.parse(known.time) >= Date.parse(observed.time))) return known;
    const blocks = Math.max(known?.block ?? 0, this.#blocks.get(id) ?? 0, node.status?.lastBlock?.number ?? 0);
    const stop = { ...observed, ...(blocks > 0 ? { block: blocks } : {}) };
    // A clean shutdown does not clear an unverified head.
    if (observed.graceful) return known?.headVerified === false ? { ...stop, headVerified: false } : stop;
    if (observed.graceful === false) {
      const isLost = observed.exitCode === TESSERA_LOST;
      const reason = isLost ? reasons.TransactionManagerLost : reasons.UngracefulStop;
      warnings.push({ type: 'Warning', reason, message: observed.message, action: 'Stop' });
    }
    return { ...stop, headVerified: blocks === 0 };
  }

  /** Checks that the node has regained its height, can read its head's state, and has the same head as other nodes. */
  async #verify(
    id: string,
    { node }: StopObservation,
    last: LastStop,
    { head, hasState }: { head: number; hasState: boolean },
    warnings: EventNote[],
  ): Promise<LastStop> {
    const number = last.block ?? 0;
    if (head < number || !hasState) {
      if (!this.#headLostReported.has(id)) {
        this.#headLostReported.add(id);
        const message = hasState
          ? `After a restart, the node's head is block ${head} instead of ${number}. It syncs the lost blocks if a peer has them.`
          : `After a restart, geth cannot read the state of its head block, ${head}.`;
        warnings.push({ type: 'Warning', reason: reasons.HeadLost, message, action: 'Verify' });
      }
      return last;
    }
    const hashes = await this.#hashes(node, head);
    if (!hashes.own || (hashes.others.length === 0 && hashes.awaited)) return last;
    const same = hashes.others.filter((hash) => hash === hashes.own).length;
    if (2 * same < hashes.others.length) {
      const message = `Block ${head} has hash ${hashes.own} on this node, but a different hash on ${hashes.others.length - same} of ${hashes.others.length} other nodes.`;
      warnings.push({ type: 'Warning', reason: reasons.HeadDiffers, message, action: 'Verify' });
      return last;
    }
    this.#headLostReported.delete(id);
    this.#blocks.set(id, head);
    return { ...last, headVerified: true };
  }

  /** `awaited` means that another node is ready, so the node's own hash is not enough. */
  async #hashes(
    node: QuorumNode,
    number: number,
  ): Promise<{ own: string | undefined; others: string[]; awaited: boolean }> {
    const { informers } = this.#deps;
    const all = nodesOf(informers, node.spec.consortiumRef.name);
    const hashOf = (one: QuorumNode) => this.#hash(gatewayTarget(informers, one), number);
    const others = all.filter(({ metadata }) => metadata.uid !== node.metadata.uid);
    const [own, ...otherHashes] = await Promise.all([hashOf(node), ...others.map(hashOf)]);
    const awaited = others.some(({ metadata: { name, namespace } }) => {
      const pod = informers.of(PODS).get({ namespace, name: podName(name) });
      return pod !== undefined && podIsReady(pod);
    });
    return { own, others: otherHashes.filter((hash): hash is string => hash !== undefined), awaited };
  }

  async #hash(target: GatewayTarget | undefined, number: number): Promise<string | undefined> {
    if (!target) return undefined;
    try {
      return (await block(this.#deps.gateways, target, hex(number))).hash;
    } catch (error) {
      if (!(error instanceof BlockNotFoundError))
        this.#deps.log.debug({ err: error }, 'Failed to read a block from a node');
      return undefined;
    }
  }
}
