import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { KubeClient, RequestOptions } from '@quorum-operator/common/kube/client.ts';
import { sleep } from '@quorum-operator/common/kube/deadline.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Lease } from '@quorum-operator/common/kube/manifests.ts';
import { LEASES } from '@quorum-operator/common/kube/resources.ts';
import type { Logger } from 'pino';
import { microTime } from './micro-time.ts';

export interface LeaseOptions {
  namespace: string;
  name: string;
  /** Unique per process. Defaults to the host name and a random UUID. */
  identity?: string;
  /** Time without an observed renewal after which another process may take the lease. Defaults to 15 s. */
  leaseMs?: number;
  /** The leader stops writing if it cannot renew for this long. Defaults to 10 s. */
  renewDeadlineMs?: number;
  /** Delay between attempts. Defaults to 2 s. */
  retryMs?: number;
  /** Called when the lease is lost, but not after `release`. The process must exit, because its state is outdated. */
  onLost(): void;
  log?: Logger;
  now?: () => Date;
}

/**
 * Time without a renewal after which a paused leader gives up the lease. Failing reconciles back off for up to 1000 s,
 * so after a long outage only a new process retries them promptly.
 */
const GIVE_UP_MS = 60_000;

type LeaseSpec = NonNullable<Lease['spec']>;

/**
 * Leader election with a Lease, as in client-go. A candidate takes the lease after observing no renewal for its whole
 * duration on the local monotonic clock, so host clocks need not agree.
 *
 * A leader that misses the renew deadline pauses its writes, and resumes after the next renewal (docs/adr/0030).
 */
export class LeaderElector {
  readonly identity: string;
  readonly #client: KubeClient;
  readonly #options: Required<Pick<LeaseOptions, 'leaseMs' | 'renewDeadlineMs' | 'retryMs'>> & LeaseOptions;
  /** Last observed state of the lease, and the local time at which that state was first seen. */
  #observed: { state: string; at: number; lease: Lease } | undefined;
  #renewedAt = 0;
  #attemptedAt = 0;
  /** Whether this process was the last known holder. */
  #holding = false;
  #overdue: NodeJS.Timeout | undefined;
  #paused = false;
  readonly #writes = new Set<AbortController>();
  #stopped = new AbortController();
  #renewing: Promise<void> = Promise.resolve();

  constructor(client: KubeClient, options: LeaseOptions) {
    const { leaseMs = 15_000, renewDeadlineMs = 10_000, retryMs = 2_000 } = options;
    if (!(leaseMs > renewDeadlineMs && renewDeadlineMs > retryMs * 1.2)) {
      throw new Error(
        `Leader election needs lease > renew deadline > 1.2 × retry, got ${leaseMs}, ${renewDeadlineMs}, ${retryMs} ms.`,
      );
    }
    this.#client = client;
    this.#options = { ...options, leaseMs, renewDeadlineMs, retryMs };
    this.identity = options.identity ?? `${hostname()}_${randomUUID()}`;
    client.metrics.leader.set({ name: options.name }, 0);
    client.metrics.leaderSlowpath.inc({ name: options.name }, 0);
  }

  /** Whether this process may write. It reads the clock, because timers fire late after a stall. */
  get isLeader(): boolean {
    return this.#holding && performance.now() - this.#renewedAt < this.#options.renewDeadlineMs;
  }

  /** False if the holder has long stopped trying to renew. It is then hung and must be restarted. */
  get isHealthy(): boolean {
    return !this.#holding || performance.now() - this.#attemptedAt < this.#options.leaseMs + 20_000;
  }

  /** The `Fence` of the leader's clients. It aborts a write that is still under way at the renew deadline. */
  async fence<T>(signal: AbortSignal, write: (signal: AbortSignal) => Promise<T>): Promise<T> {
    while (!this.isLeader) {
      if (signal.aborted) throw new Error('not sent, because the leader lease could not be renewed');
      await sleep(100, signal);
    }
    const pause = new AbortController();
    this.#writes.add(pause);
    try {
      return await write(AbortSignal.any([signal, pause.signal]));
    } finally {
      this.#writes.delete(pause);
    }
  }

  /** Resolves to true once this process is the leader, or to false if the signal aborts first. */
  async acquire(signal: AbortSignal): Promise<boolean> {
    this.#stopped = new AbortController();
    while (!signal.aborted) {
      if (await this.#attempt()) {
        this.#lead();
        return true;
      }
      await sleep(this.#jittered(), signal);
    }
    return false;
  }

  /** Stops renewing and frees the lease for the next candidate. Call it after all controllers have stopped. */
  async release(): Promise<void> {
    this.#stopped.abort();
    await this.#renewing;
    const lease = this.#observed?.lease;
    if (!this.#holding || lease === undefined) {
      return;
    }
    this.#follow();
    try {
      await this.#write(lease, {
        ...specOf(lease),
        holderIdentity: '',
        leaseDurationSeconds: 1,
        renewTime: this.#time(),
      });
    } catch (error) {
      this.#options.log?.warn({ err: error }, 'Failed to release the leader lease, leaving it to expire');
    }
  }

  #lead(): void {
    const { name, log } = this.#options;
    this.#holding = true;
    log?.info({ lease: name, identity: this.identity }, 'Acquired the leader lease');
    this.#renewing = this.#renew(this.#stopped.signal);
  }

  #follow(): void {
    this.#holding = false;
    this.#stopWriting();
  }

  #stopWriting(): void {
    clearTimeout(this.#overdue);
    this.#client.metrics.leader.set({ name: this.#options.name }, 0);
    for (const write of this.#writes) write.abort(new Error('aborted, because the leader lease could not be renewed'));
  }

  /** @param at when the renewal was sent, since a candidate may have observed it from then on */
  #renewed(at: number): void {
    const { name, log, renewDeadlineMs } = this.#options;
    this.#renewedAt = at;
    const leftMs = at + renewDeadlineMs - performance.now();
    if (leftMs <= 0) return;
    if (this.#paused) log?.info({ lease: name }, 'Renewed the leader lease, resuming');
    this.#paused = false;
    this.#client.metrics.leader.set({ name }, 1);
    clearTimeout(this.#overdue);
    this.#overdue = setTimeout(() => {
      this.#paused = true;
      log?.warn({ lease: name }, 'Failed to renew the leader lease in time, pausing all writes');
      this.#stopWriting();
    }, leftMs).unref();
  }

  async #renew(stopped: AbortSignal): Promise<void> {
    const { retryMs, log, name } = this.#options;
    while (this.#holding) {
      await sleep(retryMs, stopped);
      if (!stopped.aborted) await this.#attempt();
      if (stopped.aborted) return;
      if (!this.isLeader && performance.now() - this.#renewedAt > GIVE_UP_MS) this.#follow();
    }
    log?.error({ lease: name, identity: this.identity }, 'Lost the leader lease, stopping');
    this.#options.onLost();
  }

  async #attempt(): Promise<boolean> {
    const started = performance.now();
    this.#attemptedAt = started;
    try {
      const won = (this.#holding && (await this.#renewFast(this.#observed!.lease))) || (await this.#takeOrRenew());
      if (won) this.#renewed(started);
      else this.#follow();
      return won;
    } catch (error) {
      const race = error instanceof KubeApiError && (error.isConflict || error.isAlreadyExists);
      this.#options.log?.[race ? 'debug' : 'warn']({ err: error }, 'Failed to acquire or renew the leader lease');
      return false;
    }
  }

  /** Skips the read by using the last observed lease. Returns false if another process changed or deleted it. */
  async #renewFast(lease: Lease): Promise<boolean> {
    try {
      await this.#write(lease, { ...specOf(lease), renewTime: this.#time() });
      return true;
    } catch (error) {
      if (error instanceof KubeApiError && (error.isConflict || error.isNotFound)) {
        this.#client.metrics.leaderSlowpath.inc({ name: this.#options.name });
        return false;
      }
      throw error;
    }
  }

  /** Returns false if another process holds the lease, or may have held it since this process did. */
  async #takeOrRenew(): Promise<boolean> {
    const { namespace, name, leaseMs } = this.#options;
    const lease = await this.#client.get(LEASES, { namespace, name }, this.#limits());
    // Another process may have led and gone, unless the lease was deleted before it could expire.
    if (this.#holding && (lease ? specOf(lease).holderIdentity !== this.identity : !this.isLeader)) return false;
    const now = this.#time();
    const ownSpec = { holderIdentity: this.identity, leaseDurationSeconds: Math.ceil(leaseMs / 1000), renewTime: now };
    if (lease === undefined) {
      const created = await this.#client.create(
        LEASES,
        {
          apiVersion: 'coordination.k8s.io/v1',
          kind: 'Lease',
          metadata: { namespace, name },
          spec: { ...ownSpec, acquireTime: now, leaseTransitions: 0 },
        },
        this.#limits(),
      );
      this.#observe(created);
      return true;
    }
    this.#observe(lease);
    const spec = specOf(lease);
    const holder = spec.holderIdentity ?? '';
    if (holder !== '' && holder !== this.identity && !this.#isExpired(spec)) {
      return false;
    }
    const transition =
      holder === this.identity ? {} : { acquireTime: now, leaseTransitions: (spec.leaseTransitions ?? 0) + 1 };
    await this.#write(lease, { ...spec, ...ownSpec, ...transition });
    return true;
  }

  /** Measured on the local clock, from when the lease's current state was first observed. */
  #isExpired(spec: LeaseSpec): boolean {
    const durationMs = (spec.leaseDurationSeconds ?? this.#options.leaseMs / 1000) * 1000;
    return performance.now() - this.#observed!.at >= durationMs;
  }

  #observe(lease: Lease): void {
    const state = JSON.stringify(lease.spec);
    if (this.#observed?.state === state) {
      this.#observed.lease = lease;
    } else {
      this.#observed = { state, at: performance.now(), lease };
    }
  }

  async #write(lease: Lease, spec: LeaseSpec): Promise<void> {
    const { namespace, name } = this.#options;
    const written = await this.#client.patch(
      LEASES,
      { namespace, name },
      { metadata: { resourceVersion: lease.metadata.resourceVersion }, spec },
      this.#limits(),
    );
    this.#observe(written);
  }

  #limits(): RequestOptions {
    return { timeoutMs: Math.max(1_000, this.#options.renewDeadlineMs / 2) };
  }

  #jittered(): number {
    return this.#options.retryMs * (1 + 0.2 * Math.random());
  }

  #time(): string {
    return microTime((this.#options.now ?? (() => new Date()))());
  }
}

function specOf(lease: Lease): LeaseSpec {
  return lease.spec ?? {};
}
