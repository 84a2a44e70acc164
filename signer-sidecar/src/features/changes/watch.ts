/** Records the configuration that this gateway loads, proposes it to the administrator quorum, and reports what waits. */
import { isDeepStrictEqual } from 'node:util';
import type { QuorumObservation } from '@quorum-operator/common/contracts/changes.ts';
import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import { Repeater } from '../../base/repeater.ts';
import { scrapedGauge } from '../../base/scraped-gauge.ts';
import { isSame, type Report, withReport, withRotatedKeys } from '../configuration/configuration.ts';
import { putDeclared, readDeclared } from '../configuration/rows.ts';
import { readProposerStates } from '../payees/rows.ts';
import { pinHoldersText } from '../users/people.ts';
import { isFor, openChange, withdrawWhere } from './changes.ts';
import { declaredDecision, readVersions } from './decisions.ts';
import type { Enforcement } from './enforcement.ts';
import { readAllUsers, readMembers } from './member-rows.ts';
import { withdrawOutdatedProposals } from './payee-proposals.ts';
import { announceConfiguration } from './records.ts';
import { advanceRecoveryTimers, type Change, waitingChanges } from './rows.ts';
import {
  type ChangeContext,
  gatewayOrigin,
  inQuorumTransaction,
  type QuorumState,
  type QuorumTransaction,
  recordedAdministrators,
  storeQuorum,
} from './state.ts';

const POLL_MS = 1_000;
/** Reports that are kept during a database outage. Policies can take a megabyte each. */
const MAX_UNRECORDED = 20;

export class ChangeWatch {
  readonly #context: ChangeContext;
  readonly #enforcement: Enforcement;
  readonly #log: Logger;
  readonly #repeater = new Repeater();
  readonly #loaded = new Map<Report['part'], Report>();
  readonly #unrecorded = new Set<Report>();
  /** The database's state after the last recording and the last reconciliation. Neither is repeated while it stays the same. */
  #recorded: unknown;
  #reconciled: { readonly rules: unknown; readonly waiting: readonly string[] } | undefined;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #latest: QuorumObservation | undefined;
  #lastError: string | undefined;

  constructor(context: ChangeContext, enforcement: Enforcement, log: Logger) {
    this.#context = context;
    this.#enforcement = enforcement;
    this.#log = log;
  }

  /** @param poll returns a part that has no file watcher */
  start(poll: () => Report | undefined): void {
    this.#repeater.start(() => {
      const report = poll();
      if (report) this.report(report);
      return this.refresh();
    }, POLL_MS);
  }

  async stop(): Promise<void> {
    await Promise.all([this.#repeater.stop(), this.#running]);
  }

  latest(): QuorumObservation | undefined {
    return this.#context.store.ready() ? this.#latest : undefined;
  }

  report(report: Report): void {
    if (isSame(report.value, this.#loaded.get(report.part)?.value)) return;
    this.#loaded.set(report.part, report);
    if (this.#unrecorded.size < MAX_UNRECORDED) this.#unrecorded.add(report);
    this.#recorded = undefined;
    void this.refresh();
  }

  /** Resolves after a pass that began after the call. Never rejects. */
  refresh(): Promise<void> {
    this.#next ??= this.#running.then(async () => {
      this.#next = undefined;
      if (!this.#context.store.ready() || this.#repeater.stopped) return;
      await this.#pass().catch((err: Error) => {
        if (err.message !== this.#lastError) this.#log.warn({ err }, 'failed to record the configuration; retrying');
        this.#lastError = err.message;
      });
    });
    this.#running = this.#next;
    return this.#next;
  }

  async #pass(): Promise<void> {
    const { store } = this.#context;
    let state = await this.#enforcement.read(store);
    if (this.#unrecorded.size > 0 || !isSame(this.#recorded, [state.database, state.declaredVersion])) {
      this.#recorded = [state.database, state.declaredVersion];
      // The current parts are offered again, because the database may be another one, or may have lost a commit.
      for (const report of this.#loaded.values()) this.#unrecorded.add(report);
      for (const report of this.#unrecorded) {
        await this.#inTransaction((transaction) => recordReport(transaction, report));
        this.#unrecorded.delete(report);
      }
      this.#reconciled = undefined;
      state = await this.#enforcement.read(store);
    }
    const { kind, record } = state.status;
    const reconciled = kind !== 'off' || state.hasProposals ? await this.#reconcile(state) : [];
    const waiting = kind === 'off' ? [] : reconciled;
    this.#latest = {
      required: record.required,
      accepted: kind !== 'unaccepted',
      record: kind === 'unaccepted' ? undefined : state.stored?.record,
      knownPin: kind !== 'off' && state.pinKnownBy ? pinHoldersText(state.pinKnownBy) : undefined,
      waiting: waiting.map(({ id, kind, dueAt }) => ({ id, kind, dueAt: dueAt?.toISOString() })),
    };
    this.#lastError = undefined;
  }

  async #reconcile(state: QuorumState): Promise<Change[]> {
    const { store, organization } = this.#context;
    const waiting = await waitingChanges(store, organization);
    if (waiting.some(({ kind }) => kind === 'recovery')) await advanceRecoveryTimers(store, organization);
    const members = await readMembers(store, organization, 'administrator');
    const proposers = waiting.filter(({ kind }) => kind === 'payees').map(({ requester }) => requester);
    const users =
      state.status.kind === 'unaccepted'
        ? await readAllUsers(store, organization)
        : await readProposerStates(store, organization, proposers);
    const inputs = { rules: [state, members, users], waiting: waiting.map(({ id }) => id) };
    const hasSameRules = isDeepStrictEqual(inputs.rules, this.#reconciled?.rules);
    if (hasSameRules && isDeepStrictEqual(inputs.waiting, this.#reconciled?.waiting)) return waiting;
    await this.#inTransaction((transaction) => reconcile(transaction, hasSameRules));
    this.#reconciled = inputs;
    return waitingChanges(store, organization);
  }

  async #inTransaction(work: (transaction: QuorumTransaction) => Promise<void>): Promise<void> {
    // On a server that lacks a veto, the same change would be opened again.
    await this.#context.awaitRestored();
    return inQuorumTransaction(this.#context, gatewayOrigin(this.#context), work);
  }
}

async function recordReport(transaction: QuorumTransaction, report: Report): Promise<void> {
  const before = await readDeclared(transaction.queries, transaction);
  const after = withReport(before, report);
  if (isSame(before, after)) return;
  await putDeclared(transaction.queries, transaction, after);
  // The first report of a part is no change.
  if (transaction.status.kind === 'off' && report.part in before.times)
    await announceConfiguration(transaction, before.configuration, after.configuration);
}

/**
 * Keeps the quorum's record current, and exactly one change open for what the resources propose.
 * @param hasSameRules whether only the list of waiting changes differs from the last time. A proposal is checked when it is opened.
 */
async function reconcile(transaction: QuorumTransaction, hasSameRules: boolean): Promise<void> {
  const { status } = transaction;
  if (status.kind === 'on') {
    const { confirmed, declared } = await readVersions(transaction);
    const rotated = withRotatedKeys(confirmed, declared);
    if (!isSame([confirmed, status.record.administrators], [rotated, recordedAdministrators(transaction.voters)]))
      await storeQuorum(transaction, rotated);
    await announceConfiguration(transaction, confirmed, rotated);
  }
  if (!hasSameRules) await withdrawOutdatedProposals(transaction);
  const decision = await declaredDecision(transaction);
  const kind = status.kind === 'on' ? 'configuration' : 'database';
  await withdrawWhere(
    transaction,
    (change) => change.kind === kind && change.signer === transaction.signer && !isFor(change, decision),
    kind === 'configuration'
      ? 'The resources were edited again, or a payee that conflicts with them has changed.'
      : undefined,
  );
  if (decision !== undefined) await openChange(transaction, decision);
}

export function registerQuorumMetrics(registry: Registry, latest: () => QuorumObservation | undefined): void {
  const gauge = (name: string, help: string, read: (observation: QuorumObservation) => number): void =>
    scrapedGauge(registry, name, help, () => {
      const observation = latest();
      return observation && read(observation);
    });
  gauge(
    'quorum_signer_administrator_quorum',
    'Administrators who must confirm a change, or 0.',
    ({ required }) => required,
  );
  gauge(
    'quorum_signer_changes_waiting',
    'Changes that wait for the administrator quorum.',
    ({ waiting }) => waiting.filter(({ dueAt }) => !dueAt).length,
  );
  gauge(
    'quorum_signer_recoveries_waiting',
    'Recoveries that no administrator has vetoed.',
    ({ waiting }) => waiting.filter(({ dueAt }) => dueAt).length,
  );
  gauge(
    'quorum_signer_database_accepted',
    '0 until the administrator quorum accepts another database.',
    ({ accepted }) => Number(accepted),
  );
}
