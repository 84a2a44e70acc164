import { Gauge, type Registry } from 'prom-client';
import type { Queries } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { type ApprovalCounts, countApprovals } from './rows.ts';

const POLL_MS = 10_000;

const GAUGES = [
  { count: 'pending', name: 'quorum_signer_approvals_pending', help: 'Approval requests that are pending.' },
  {
    count: 'expiring',
    name: 'quorum_signer_approvals_expiring',
    help: 'Pending approval requests that have used up half of their lifetime.',
  },
  {
    count: 'expired',
    name: 'quorum_signer_approvals_recently_expired',
    help: 'Approval requests that expired unsigned in the last hour.',
  },
  {
    count: 'oldestPendingSeconds',
    name: 'quorum_signer_oldest_pending_approval_seconds',
    help: 'Age of the oldest pending approval request in seconds, or 0 if there is none.',
  },
  {
    count: 'stoppedFiles',
    name: 'quorum_signer_approved_files_stopped',
    help: 'Approved payment files that are unpaid or partly paid, and that no gateway is paying.',
  },
  { count: 'pendingCalls', name: 'quorum_signer_calls_pending', help: 'Contract calls that wait for approval.' },
] as const;

/**
 * Exports the approval requests in the shared database, so all gateways report the same values. A gateway that cannot
 * read the database reports none, because its old values would keep an alert firing.
 */
export class ApprovalMetrics {
  readonly #queries: Queries;
  readonly #repeater = new Repeater();
  #latest: readonly ApprovalCounts[] | undefined;
  #isReading = false;

  constructor(queries: Queries, accounts: () => readonly { address: string }[], registry: Registry) {
    this.#queries = queries;
    for (const { count, name, help } of GAUGES) {
      const collect = (): void => {
        gauge.reset();
        if (this.#latest === undefined) return;
        for (const { address } of accounts()) {
          gauge.set({ account: address }, this.#latest.find((each) => each.address === address)?.[count] ?? 0);
        }
      };
      const gauge: Gauge = new Gauge({ name, help, labelNames: ['account'], registers: [registry], collect });
    }
    this.#repeater.startInterval(() => this.#read(), POLL_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  async #read(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#latest = await countApprovals(this.#queries).catch(() => undefined);
    this.#isReading = false;
  }
}
