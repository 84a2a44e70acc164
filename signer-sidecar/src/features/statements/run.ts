/** The background work of statements and events. All of it is safe to run twice, and the observer's lease avoids that. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { Registry } from 'prom-client';
import type { Store } from '../../adapters/store/store.ts';
import { cached } from '../../base/cached.ts';
import { Repeater } from '../../base/repeater.ts';
import { erasePrivateTerms } from '../approvals/rows.ts';
import { checkApprovals, checkFiles, checkPayments, readDueWork } from '../events/checks.ts';
import { pruneEvents, publishEvents } from '../events/rows.ts';
import type { OutcomeContext } from '../payments/context.ts';
import { pruneSpending } from '../policies/spending-rows.ts';
import { combineOldPostings } from './entry-rows.ts';
import { followHoldings, type StatementContext } from './holdings.ts';
import { exportHealth } from './metrics.ts';
import type { Scan } from './scan.ts';
import { Scanner } from './scanner.ts';

/** Statements and events each get this share of the ledger's size limit in addition. */
const LEDGER_SHARE = 0.25;
const MIN_BYTES = 64 * 2 ** 20;
/** The limit where the ledger has none. */
const DEFAULT_BYTES = 16 * 2 ** 30;
/** Time for history between two reads of new blocks. */
const BACKFILL_MS = 700;
/** Time for a review, or for new blocks, before the other gets its turn. */
const TURN_MS = 10_000;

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
  const maxBytes = Number.isFinite(ledgerBytes) ? Math.max(ledgerBytes * LEDGER_SHARE, MIN_BYTES) : DEFAULT_BYTES;
  const scanner = new Scanner(context, maxBytes);
  const repeaters: Repeater[] = [];
  const failures = new Map<string, string>();

  /** Each step is repeated while it returns true, for at most its time in `ms`. A failure is logged once. */
  function every(
    pauseMs: number,
    mayRun: () => boolean,
    steps: Record<string, () => Promise<unknown>>,
    ms: readonly number[] = [],
  ): void {
    const repeater = new Repeater();
    const isOn = (): boolean => !repeater.stopped && store.ready() && mayRun();
    repeaters.push(repeater);
    repeater.start(async () => {
      for (const [at, [name, step]] of Object.entries(steps).entries()) {
        try {
          const deadline = performance.now() + (ms[at] ?? Infinity);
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

  every(6_000, () => true, { 'starting statements': () => followHoldings(context) });
  // Needs no lease, so that it also runs while no node responds.
  every(5_000, () => true, { 'erasing private terms': () => erasePrivateTerms(store) });
  let complete: Scan[] | undefined;
  const scanning = {
    'reading allowances': async () => {
      complete = undefined;
      complete = await scanner.completeScans();
      return !complete && scanner.review();
    },
    'reading statements': async () => {
      const more = await scanner.forwards(complete);
      if (more) complete = undefined;
      return more;
    },
    'reading old statements': async () => !complete && scanner.backwards(),
  };
  every(2_000, isLeader, scanning, [TURN_MS, TURN_MS, BACKFILL_MS]);
  const due = cached(() => readDueWork(store), 250);
  every(1_000, isLeader, {
    "checking payments' outcomes": async () => (await due()).payment && checkPayments(context),
  });
  every(1_000, isLeader, {
    'checking approvals': async () => (await due()).approval && checkApprovals(store),
    'publishing events': async () => Object.values(await due()).includes(true) && publishEvents(store),
  });
  every(1_000, isLeader, { 'checking approved files': async () => (await due()).file && checkFiles(context) });
  every(60_000, isLeader, {
    'deleting old events': () => pruneEvents(store, maxBytes),
    'deleting old daily totals': () => pruneSpending(store),
    'combining entries': () => combineOldPostings(store),
    vacuuming: () => vacuum(store),
  });
  repeaters.push(exportHealth(context, maxBytes, registry));
  // A node that hangs must not delay the exit. An interrupted step stores nothing.
  return { stop: () => waitAtMost(Promise.all(repeaters.map((repeater) => repeater.stop())), 1_000) };
}

/** Removes the dead rows that reads would pass over, because the embedded database has no autovacuum. */
export async function vacuum(store: Store): Promise<void> {
  if (store.kind === 'embedded')
    await store.query(
      'VACUUM event_outbox, event_checks, events, statement_scans, statement_entries, debit_authorizations, approval_requests',
    );
}
