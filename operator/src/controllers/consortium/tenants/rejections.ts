import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { declaredTenants, tenantNamespaces } from '../../../domain/directory/tenants.ts';
import { type Rejection, rejectionOf, rejectionReasons } from '../../../runtime/rejection.ts';
import { Rejections } from '../../../runtime/rejections.ts';
import { StaleObservationError } from '../../../runtime/stale.ts';

/** How long a reconcile waits for one step in a tenant's namespace. The step then continues by itself. */
const STEP_MS = { healthy: 25_000, withProblem: 2_000 } as const;

/** The rejections of a Consortium's reconcile. Any failure in a tenant's namespace ends only that tenant's steps. */
export class TenantRejections extends Rejections {
  /** The first failure of each tenant, by organization. */
  readonly failures = new Map<string, Rejection>();
  /** Organization by namespace. */
  readonly tenants: ReadonlyMap<string, string>;
  readonly #declared: ReadonlySet<string>;
  readonly #withProblem: ReadonlySet<string>;
  readonly #log: ControllerDeps['log'];
  readonly #failedIn = new Set<string>();

  constructor(deps: ControllerDeps, consortium: Consortium) {
    super(deps, CONSORTIUMS, consortium);
    this.tenants = tenantNamespaces(deps.informers, consortium);
    this.#declared = declaredTenants(consortium);
    this.#withProblem = new Set(
      consortium.status?.organizations?.flatMap(({ name, problem }) => (problem ? name : [])),
    );
    this.#log = deps.log;
  }

  override async attemptIn<T>(namespace: string, step: () => Promise<T>): Promise<T | undefined> {
    if (!this.tenants.has(namespace)) return super.attemptIn(namespace, step);
    return this.interrupted || this.#failedIn.has(namespace) ? undefined : this.readIn(namespace, step);
  }

  hasFailedIn(namespace: string): boolean {
    return this.#failedIn.has(namespace);
  }

  /** Runs a step even after an earlier failure. Returns undefined if it fails in a tenant's namespace. */
  async readIn<T>(namespace: string, step: () => Promise<T>): Promise<T | undefined> {
    const tenant = this.tenants.get(namespace);
    if (tenant === undefined) return step();
    try {
      return await withTimeout(step(), this.#withProblem.has(tenant) ? STEP_MS.withProblem : STEP_MS.healthy);
    } catch (error) {
      if (isTransient(error)) throw error;
      const failure = rejectionOf(error) ?? this.#unexpected(namespace, error);
      this.#failedIn.add(namespace);
      if (!this.failures.has(tenant)) this.failures.set(tenant, failure);
      // An organization that is not declared as a tenant may be about to get nodes, so the Consortium is not Ready.
      if (!this.#declared.has(tenant)) this.add(failure);
      return undefined;
    }
  }

  /** The error is only logged, because it could quote a Secret. */
  #unexpected(namespace: string, error: unknown): Rejection {
    this.#log.warn({ err: error, namespace }, "Failed to reconcile a tenant's namespace");
    const message = `The operator cannot reconcile namespace ${namespace}. See the operator's log.`;
    return { reason: rejectionReasons.ReconcileFailed, message };
  }
}

/** No namespace causes these errors for long, so the whole reconcile is repeated. */
function isTransient(error: unknown): boolean {
  if (error instanceof KubeApiError) return !error.isDenied && (error.isConflict || error.code === 429);
  return error instanceof KubeConnectionError || error instanceof StaleObservationError;
}
