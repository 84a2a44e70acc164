/** Label values come from closed lists, so that clients cannot create series. */
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { methodLabel } from './methods.ts';
import { isProbeAddress } from './probe-addresses.ts';
import { scrapedGauge } from './scraped-gauge.ts';

const latency = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

export type CallResult = 'ok' | 'error' | 'denied' | 'limited' | 'unavailable';

export class Metrics {
  readonly registry = new Registry();
  readonly #requests = new Counter({
    name: 'quorum_door_requests_total',
    help: 'JSON-RPC calls received by the gateway, by method and result.',
    labelNames: ['method', 'result'],
    registers: [this.registry],
  });
  readonly #seconds = new Histogram({
    name: 'quorum_door_request_seconds',
    help: 'Time from reading a JSON-RPC call to responding, in seconds.',
    labelNames: ['kind'],
    buckets: latency,
    registers: [this.registry],
  });
  readonly #refusedConnections = new Counter({
    name: 'quorum_door_unauthenticated_total',
    help: 'Requests rejected before a JSON-RPC call was read, by reason.',
    labelNames: ['reason'],
    registers: [this.registry],
  });
  readonly #signatures = new Counter({
    name: 'quorum_signer_signatures_total',
    help: 'Signatures requested from the HSM, by purpose and result.',
    labelNames: ['purpose', 'result'],
    registers: [this.registry],
  });
  readonly #signatureSeconds = new Histogram({
    name: 'quorum_signer_signature_seconds',
    help: 'Duration of one signature, including the wait for a PKCS#11 session, in seconds.',
    buckets: [0.0005, ...latency],
    registers: [this.registry],
  });
  readonly #nonceGap = this.#perAccount(
    'quorum_signer_nonce_gap',
    'Nonces assigned to transactions that are not mined yet.',
  );
  readonly #open = this.#perAccount('quorum_signer_open_transactions', 'Stored transactions not known to be mined.');
  readonly #oldest = this.#perAccount(
    'quorum_signer_oldest_open_seconds',
    'Age of the oldest unmined transaction, in seconds.',
  );
  readonly #pendingNonce = this.#perAccount(
    'quorum_signer_pending_nonce',
    'Lowest nonce of an unmined transaction, or -1.',
  );
  readonly #stranded = this.#perAccount(
    'quorum_signer_stranded',
    "1 while the node has the account's next transaction, and validators seal blocks with room without it.",
  );
  readonly #resent = new Counter({
    name: 'quorum_signer_resent_total',
    help: 'Transactions that the repair loop sent to a node that lacked them.',
    labelNames: ['account'],
    registers: [this.registry],
  });
  readonly #dropped = new Counter({
    name: 'quorum_signer_dropped_total',
    help: 'Transactions that a node accepted and then silently dropped from its pool. They were resubmitted.',
    labelNames: ['account'],
    registers: [this.registry],
  });
  readonly #foreign = new Counter({
    name: 'quorum_signer_foreign_nonces_total',
    help: 'Used nonces of the account that the records do not explain. Another program has the key, or the database has lost transactions.',
    labelNames: ['account'],
    registers: [this.registry],
  });
  readonly #filled = new Counter({
    name: 'quorum_signer_gaps_filled_total',
    help: 'Nonce gaps filled with a no-op transaction.',
    labelNames: ['account'],
    registers: [this.registry],
  });

  readonly #auditEntries = new Counter({
    name: 'quorum_signer_audit_entries_total',
    help: 'Audit entries written, by the kind of data signed.',
    labelNames: ['kind'],
    registers: [this.registry],
  });
  readonly #auditCheckpoint = new Gauge({
    name: 'quorum_signer_audit_last_checkpoint_timestamp_seconds',
    help: 'Unix time in seconds of the latest audit log checkpoint written by any gateway, or 0 if there is none.',
    registers: [this.registry],
  });
  readonly #auditFailures = new Counter({
    name: 'quorum_signer_audit_failures_total',
    help: 'Failed writes of audit entry batches and checkpoints. Nothing is signed without an audit entry.',
    labelNames: ['what'],
    registers: [this.registry],
  });

  readonly #policyRefusals = new Counter({
    name: 'quorum_signer_policy_refusals_total',
    help: 'Requests denied by a policy, by the first rule that denied them.',
    labelNames: ['rule'],
    registers: [this.registry],
  });

  #perAccount(name: string, help: string): Gauge {
    return new Gauge({ name, help, labelNames: ['account'], registers: [this.registry] });
  }

  gauge(name: string, help: string, read: () => number): void {
    scrapedGauge(this.registry, name, help, read);
  }

  /** @param from the client's address. Like `request` and `refused`, this does not count the checklist's probes. */
  call(from: string | undefined, method: string, result: CallResult): void {
    if (!isProbeAddress(from)) this.#requests.inc({ method: methodLabel(method), result });
  }

  request(from: string | undefined, kind: 'http' | 'rest' | 'websocket', seconds: number): void {
    if (!isProbeAddress(from)) this.#seconds.observe({ kind }, seconds);
  }

  refused(from: string | undefined, reason: string): void {
    if (!isProbeAddress(from)) this.#refusedConnections.inc({ reason });
  }

  signature(purpose: string, seconds: number, ok: boolean): void {
    this.#signatures.inc({ purpose, result: ok ? 'ok' : 'error' });
    this.#signatureSeconds.observe(seconds);
  }

  auditEntries(kinds: string[]): void {
    for (const kind of kinds) this.#auditEntries.inc({ kind });
  }

  auditCheckpoint(seconds: number): void {
    this.#auditCheckpoint.set(seconds);
  }

  policyRefusal(rule: string): void {
    this.#policyRefusals.inc({ rule });
  }

  policies(status: () => { count: number; error?: string }, failures: () => number): void {
    this.gauge('quorum_signer_policies', 'Number of active policies.', () => status().count);
    this.gauge(
      'quorum_signer_policies_stale',
      '1 if the policy file cannot be loaded, so that the gateway signs nothing.',
      () => (status().error === undefined ? 0 : 1),
    );
    const counter: Counter = new Counter({
      name: 'quorum_signer_policy_load_failures_total',
      help: 'Failed attempts to load the policy file.',
      registers: [this.registry],
      collect: () => {
        counter.reset();
        counter.inc(failures());
      },
    });
  }

  auditFailure(kind: 'entry' | 'checkpoint'): void {
    this.#auditFailures.inc({ what: kind });
  }

  foreign(account: string, count: number): void {
    this.#foreign.inc({ account }, count);
  }

  report(
    account: string,
    observed: {
      nonceGap: number;
      open: number;
      oldestSeconds: number;
      pendingNonce?: number | undefined;
      isStranded?: boolean;
      resent: number;
      dropped: number;
      filled: number;
    },
  ): void {
    this.#nonceGap.set({ account }, observed.nonceGap);
    this.#open.set({ account }, observed.open);
    this.#oldest.set({ account }, observed.oldestSeconds);
    this.#pendingNonce.set({ account }, observed.pendingNonce ?? -1);
    this.#stranded.set({ account }, Number(observed.isStranded === true));
    this.#resent.inc({ account }, observed.resent);
    this.#dropped.inc({ account }, observed.dropped);
    this.#filled.inc({ account }, observed.filled);
    this.foreign(account, 0);
  }
}
