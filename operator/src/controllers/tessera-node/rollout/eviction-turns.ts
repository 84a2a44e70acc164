import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { RolloutLock } from '../../../domain/rollout/tessera-lock.ts';
import { disruptionBudget } from '../build/disruption-budget.ts';
import { surgeSince } from '../build/stateful-set.ts';
import type { TesseraObservation } from '../observation.ts';
import { parentOf } from '../plan.ts';
import { drain } from './drain.ts';

/** Requeue delay for a TesseraNode that has or awaits an eviction turn. */
export const TURN_POLL_SECONDS = 3;
/** Length of a turn while others wait. `kubectl drain` retries every five seconds. */
const OPEN_MS = 20_000;
/** Time for which the lock outlasts the open budget, so that a last-moment eviction reaches the cache first. */
const CLOSING_MS = 2_000;
/** Gap between two turns for a waiting rollout, which retries every ten seconds. */
const PAUSE_MS = 12_000;
/** A TesseraNode that has not requested a turn for this long loses its place in the queue. */
const QUEUED_MS = 15_000;

interface Turn {
  /** UID of the first pod, by which the lock recognizes its replacement. */
  readonly pod: string;
  readonly openedAt: number;
  closedAt?: number;
}

interface Queue {
  /** Time of each TesseraNode's last request, in order of arrival. */
  readonly requestedAt: Map<string, number>;
  pausedUntil: number;
}

/**
 * Opens the disruption budgets of a consortium's single-replica Tesseras one at a time. A cordon does not show whether or when a
 * drain follows, so an unused turn passes to the next in line.
 */
export class EvictionTurns {
  readonly #lock: RolloutLock;
  readonly #turns = new Map<string, Turn>();
  /** Keyed by consortium. */
  readonly #queues = new Map<string, Queue>();

  constructor(lock: RolloutLock) {
    this.#lock = lock;
  }

  /** Advances the TesseraNode's turn, and returns the PodDisruptionBudget to apply. */
  budget(observation: TesseraObservation): PodDisruptionBudget {
    const { tessera, statefulSet } = observation;
    const id = keyString(keyOf(tessera));
    const turn = this.#turns.get(id);
    const open = turn ? this.#continue(id, turn, observation) : this.#begin(id, observation);
    const stranded = surgeSince(statefulSet) ? 1 : 0;
    return disruptionBudget(parentOf(observation), tessera.spec.replicas, open, stranded);
  }

  /** Whether the TesseraNode has or awaits a turn. No watch event marks the start or the end of one. */
  involves(id: string): boolean {
    return this.#turns.has(id) || [...this.#queues.values()].some(({ requestedAt }) => requestedAt.has(id));
  }

  forget(id: string): void {
    this.#turns.delete(id);
    for (const { requestedAt } of this.#queues.values()) requestedAt.delete(id);
  }

  #begin(id: string, observation: TesseraObservation): boolean {
    const { tessera, pods, evictableElsewhere } = observation;
    const now = observation.now.getTime();
    const { requestedAt, pausedUntil } = this.#queue(observation);
    const { kind } = drain(observation);
    if (kind === 'due' || kind === 'waiting') requestedAt.set(id, now);
    else requestedAt.delete(id);
    const [next] = requestedAt.keys();
    // The lock does not survive a restart of the operator, but an open budget does.
    if (kind !== 'due' || next !== id || now < pausedUntil || evictableElsewhere) return false;
    const pod = pods[0]!.metadata.uid!;
    if (!this.#lock.take(tessera.spec.consortiumRef.name, id, pod)) return false;
    requestedAt.delete(id);
    this.#turns.set(id, { pod, openedAt: now });
    return true;
  }

  #continue(id: string, turn: Turn, observation: TesseraObservation): boolean {
    const { tessera, pods, outdatedElsewhere } = observation;
    const now = observation.now.getTime();
    const consortium = tessera.spec.consortiumRef.name;
    const queue = this.#queue(observation);
    const evicted = !pods.some(({ metadata }) => metadata.uid === turn.pod && !metadata.deletionTimestamp);
    if (turn.closedAt === undefined) {
      const yields = now - turn.openedAt >= OPEN_MS && (queue.requestedAt.size > 0 || outdatedElsewhere);
      const due = !evicted && drain(observation).kind === 'due';
      if (due && !yields && this.#lock.take(consortium, id, turn.pod)) return true;
      turn.closedAt = now;
    } else if (now - turn.closedAt >= CLOSING_MS) {
      this.#turns.delete(id);
      // After an eviction the lock is held until the replacement is up, as after any restart.
      if (!evicted) this.#lock.giveUp(consortium, id, turn.pod);
      if (outdatedElsewhere) queue.pausedUntil = now + PAUSE_MS;
      return this.#begin(id, observation);
    }
    return false;
  }

  #queue({ tessera, now }: TesseraObservation): Queue {
    const consortium = tessera.spec.consortiumRef.name;
    const queue = this.#queues.get(consortium) ?? { requestedAt: new Map<string, number>(), pausedUntil: 0 };
    this.#queues.set(consortium, queue);
    for (const [id, at] of queue.requestedAt) if (now.getTime() - at > QUEUED_MS) queue.requestedAt.delete(id);
    return queue;
  }
}
