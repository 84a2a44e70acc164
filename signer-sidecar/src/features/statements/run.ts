/** The background work of statements and events. All of it is safe to run twice, and the observer's lease avoids that. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { Registry } from 'prom-client';
import type { Store } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { checkApprovals, checkFiles, checkPayments } from '../events/checks.ts';
import { pruneEvents, publishEvents } from '../events/rows.ts';
import type { OutcomeContext } from '../payments/context.ts';
import { followHoldings, type StatementContext } from './holdings.ts';
import { exportHealth } from './metrics.ts';
import { Scanner } from './scanner.ts';

/** Statements get a share of the ledger's size limit in addition, so that a flood of transfers cannot fill the volume. */
const LEDGER_SHARE = 0.25;
const MIN_BYTES = 64 * 2 ** 20;
/** Time for history between two reads of new blocks. */
const BACKFILL_MS = 500;

export interface StatementParts {
  readonly context: StatementContext & OutcomeContext;
  readonly isLeader: () => boolean;
  /** The ledger's size limit. */
  readonly ledgerBytes: number;
  readonly registry: Registry;
}

export function startStatements({ context, isLeader, ledgerBytes, registry }: StatementParts): {
  stop(): Promise<unknown>;
} {
  const { store, log } = context;
  const scanner = new Scanner(context, Math.max(ledgerBytes * LEDGER_SHARE, MIN_BYTES));
  const repeaters: Repeater[] = [];
  const failures = new Map<string, string>();

  /** Each step is repeated while it returns true, for at most `ms`. A failure is logged once. */
  function every(
    pauseMs: number,
    mayRun: () => boolean,
    steps: Record<string, () => Promise<unknown>>,
    ms = Infinity,
  ): void {
    const repeater = new Repeater();
    const isOn = (): boolean => !repeater.stopped && store.ready() && mayRun();
    repeaters.push(repeater);
    repeater.start(async () => {
      for (const [name, step] of Object.entries(steps)) {
        try {
          const deadline = performance.now() + ms;
          while (isOn() && performance.now() < deadline && (await step()) === true) await sleep(0);
          failures.delete(name);
        } catch (error) {
          const reason = messageOf(error);
          if (failures.get(name) !== reason) log.warn({ reason }, `${name} failed; retrying`);
          failures.set(name, reason);
        }
      }
    }, pauseMs);
  }

  every(3_000, () => true, { 'starting statements': () => followHoldings(context) });
  const scanning = {
    'reading statements': () => scanner.forwards(),
    'reading old statements': () => scanner.backwards(),
  };
  every(1_000, isLeader, scanning, BACKFILL_MS);
  every(1_000, isLeader, { "checking payments' outcomes": () => checkPayments(context) });
  every(1_000, isLeader, {
    'checking approvals': () => checkApprovals(store),
    'publishing events': () => publishEvents(store),
  });
  every(1_000, isLeader, { 'checking approved files': () => checkFiles(context) });
  every(60_000, isLeader, { 'deleting old events': () => pruneEvents(store), 'vacuuming events': () => vacuum(store) });
  repeaters.push(exportHealth(context, registry));
  // A node that hangs must not delay the exit. An interrupted step stores nothing.
  return { stop: () => waitAtMost(Promise.all(repeaters.map((repeater) => repeater.stop())), 1_000) };
}

/** The embedded database has no autovacuum. */
async function vacuum(store: Store): Promise<void> {
  if (store.kind === 'embedded') await store.query('VACUUM event_outbox, event_checks, events, statement_scans');
}
