import { LEDGER_RETENTION_DAYS } from '@quorum-operator/common/api/ledger.ts';
import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { Members } from './members.ts';
import type { LedgerMetrics } from './metrics.ts';
import type { PrivateOutcomes } from './private-outcomes.ts';
import type { LedgerStore } from './store.ts';

export interface ObserverOptions {
  batchBlocks: number;
  batchTransactions: number;
  /** Lag, in blocks, beyond which the observer jumps to the head and backfills the gap in parallel. */
  skipBlocks: number;
  leaseSeconds: number;
  /** Polling interval when no new head arrives. */
  pollMs: number;
  retryMs: number;
  /** Interval for reloading rescan requests, storing the member directory and checking the size. */
  refreshMs: number;
  retentionDays: number;
  startBlock: number;
  maxBytes: number;
}

export const defaultObserver: ObserverOptions = {
  batchBlocks: 100,
  batchTransactions: 2_000,
  skipBlocks: 1_000,
  leaseSeconds: 15,
  pollMs: 2_000,
  retryMs: 2_000,
  refreshMs: 5_000,
  retentionDays: LEDGER_RETENTION_DAYS,
  startBlock: 0,
  maxBytes: Number.POSITIVE_INFINITY,
};

export interface ObserverParts {
  chain: ChainClient;
  store: LedgerStore;
  /** If absent, the receipts from `chain` are used unchanged. */
  outcomes?: PrivateOutcomes | undefined;
  output: LineOutput;
  metrics: LedgerMetrics;
  members: Members;
  /** Resolves on a new head or after the timeout. */
  heads: { next(milliseconds: number): Promise<void> };
  consortium: string;
  organization: string;
  node: string;
  /** Lease identity of this process. A restart of the same node gets a new one. */
  holder: string;
  /** Genesis and configuration hashes, which bind the database to its chain. */
  chainKey: string;
  /** This chain's keys from before its transitions. */
  earlierChainKeys?: readonly string[] | undefined;
  log: Logger;
  options?: Partial<ObserverOptions>;
  /** Returns the Unix time in milliseconds. */
  now?: () => number;
}
