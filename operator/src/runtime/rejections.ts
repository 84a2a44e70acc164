import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import type { Condition, ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { Applier } from './apply.ts';
import { getCondition, removeCondition, type Verdict } from './conditions.ts';
import type { Outcome } from './controller.ts';
import type { EventRecorder } from './events.ts';
import { checkMissingPod, type WorkloadCaches, workloadsMissingPods } from './rejected-pods.ts';
import { APPLIED, notReady, outranksRejection, withRejection } from './rejected-status.ts';
import { type Rejection, rejectionOf, rejectionReasons } from './rejection.ts';
import type { StatusWriter } from './status.ts';

export interface RejectionDeps {
  readonly client: KubeClient;
  readonly applier?: Pick<Applier, 'conflicts'>;
  readonly informers: WorkloadCaches;
  readonly status: StatusWriter;
  readonly events: EventRecorder;
  readonly log: Logger;
  now(): Date;
}

/** Polling is needed because no watch reports a changed quota or policy. */
const RETRY_SECONDS = 10;

/**
 * Collects the rejected writes of one reconcile. Wrap writes in `attempt`, so that the reconcile continues to observe
 * health, and write the status with `report`. Write nothing after `report`, or Ready would alternate between True and
 * False.
 */
export class Rejections {
  readonly #deps: RejectionDeps;
  readonly #type: ResourceType;
  readonly #object: ResourceWithStatus;
  readonly #found: (Rejection & { readonly leavesReady?: boolean })[] = [];
  readonly #rejectedIn = new Set<string>();
  #fields: object = {};
  #interrupted = false;
  #retrySeconds = Number.POSITIVE_INFINITY;
  #reported = false;

  constructor(deps: RejectionDeps, type: ResourceType, object: ResourceWithStatus) {
    this.#deps = deps;
    this.#type = type;
    this.#object = object;
  }

  /** Whether an attempt was rejected, so that dependent steps must be skipped. */
  get interrupted(): boolean {
    return this.#interrupted;
  }

  /** The rejection that makes the resource not Ready. */
  get first(): Rejection | undefined {
    return this.#found.find(({ leavesReady }) => !leavesReady);
  }

  /** Runs a reconcile. A rejection that no `attempt` caught is added to the stored status. */
  async during(reconcile: () => Promise<Outcome>, fallback?: Verdict): Promise<Outcome> {
    const outcome = await this.attempt(reconcile).catch(async (error: unknown) => {
      await this.#reportFailure(error);
      throw error;
    });
    if (outcome === undefined && !this.#reported) await this.report(this.#object.status ?? {}, fallback);
    if (outcome === undefined) return { kind: 'requeue', afterSeconds: RETRY_SECONDS };
    const planned = outcome.kind === 'requeue' ? outcome.afterSeconds : Number.POSITIVE_INFINITY;
    return this.#retrySeconds < planned ? { kind: 'requeue', afterSeconds: this.#retrySeconds } : outcome;
  }

  /** Runs a step. Returns undefined if the API server rejected one of its requests, and rethrows other errors. */
  async attempt<T>(step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      const rejection = rejectionOf(error);
      if (!rejection) throw error;
      this.#interrupted = true;
      this.add(rejection);
      return undefined;
    }
  }

  /** Like `attempt`, but a rejection skips only the later steps in the same namespace. */
  async attemptIn<T>(namespace: string, step: () => Promise<T>): Promise<T | undefined> {
    if (this.#interrupted || this.#rejectedIn.has(namespace)) return undefined;
    try {
      return await step();
    } catch (error) {
      const rejection = rejectionOf(error);
      if (!rejection) throw error;
      this.#rejectedIn.add(namespace);
      this.add(rejection);
      return undefined;
    }
  }

  /** Records a rejection that no step depends on. With `leavesReady`, it appears only in condition Applied. */
  add(rejection: Rejection, leavesReady = false): void {
    this.#found.push({ ...rejection, leavesReady });
    this.#retryWithin(RETRY_SECONDS);
  }

  /** Adds status fields that are present only while a rejection is. */
  addStatus(fields: object): void {
    this.#fields = { ...this.#fields, ...fields };
  }

  /**
   * Writes the status with all rejections, including rejected pods of the resource's workloads. Records a Warning event
   * when they change.
   * @param health the verdict from which `status` was built
   * @returns false if a rejection replaced the reason of `health` in condition Ready
   */
  async report(status: object, health: Verdict | undefined): Promise<boolean> {
    const object = this.#object;
    const conflict = rejectionOf(this.#deps.applier?.conflicts.firstOf(object));
    if (conflict) {
      this.#found.unshift(conflict);
      this.#retryWithin(RETRY_SECONDS);
    }
    await this.#findRejectedPods();
    const now = this.#deps.now();
    const stored = object.status?.conditions;
    const { first } = this;
    const generation = object.metadata.generation ?? 0;
    const applied = getCondition(withRejection(stored, APPLIED, first ?? this.#found[0], generation, now), APPLIED);
    const observed = removeCondition((status as { conditions?: Condition[] }).conditions, APPLIED);
    const conditions = applied ? [...observed, applied] : observed;
    const readiness = first && applied ? notReady(object, conditions, applied, health, now) : { conditions };
    if (applied && applied !== getCondition(stored, APPLIED)) this.#warn(applied);
    this.#reported = true;
    try {
      await this.#deps.status.write(this.#type, object, { ...status, ...this.#fields, ...readiness });
    } catch (error) {
      const rejection = rejectionOf(error);
      if (rejection) this.#warn(rejection);
      throw error;
    }
    return !first || (health !== undefined && outranksRejection(health, first));
  }

  /** Gives a resource without a status a reason. The error is only logged, because it could quote a Secret. */
  async #reportFailure(error: unknown): Promise<void> {
    if (error instanceof KubeApiError || error instanceof KubeConnectionError) return;
    const { status } = this.#object;
    if (getCondition(status?.conditions, 'Ready')) return;
    this.add({ reason: rejectionReasons.ReconcileFailed, message: "The reconcile failed. See the operator's log." });
    await this.report(status ?? {}, undefined).catch(() => {});
  }

  async #findRejectedPods(): Promise<void> {
    const { client, informers, log, now } = this.#deps;
    for (const workload of workloadsMissingPods(informers, this.#object)) {
      try {
        const { rejection, dueAt } = await checkMissingPod(client, workload, now());
        if (rejection) this.#found.push(rejection);
        this.#retryWithin(Math.max(1, Math.ceil((dueAt - now().getTime()) / 1000)));
      } catch (error) {
        log.warn({ err: error }, 'Failed to read the events of a workload that has no pod');
        this.#retryWithin(RETRY_SECONDS);
      }
    }
  }

  #retryWithin(seconds: number): void {
    this.#retrySeconds = Math.min(this.#retrySeconds, seconds);
  }

  #warn({ reason, message }: Rejection): void {
    const { name, namespace } = this.#object.metadata;
    this.#deps.log.warn({ kind: this.#type.kind, namespace, name, reason }, message);
    this.#deps.events.event(this.#object, { type: 'Warning', reason, message, action: 'Apply' });
  }
}
