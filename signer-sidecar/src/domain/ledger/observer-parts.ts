/** What the observer is made of, and how it is set. */

import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/upstream.ts';
import type { Members } from './members.ts';
import type { LedgerMetrics } from './metrics.ts';
import type { PrivateOutcomes } from './private-outcomes.ts';
import type { LedgerStore } from './store.ts';

export interface ObserverOptions {
  /** Blocks and transactions of one batch at most. */
  batchBlocks: number;
  batchTransactions: number;
  /** Farther behind the head than this, the head is followed at once, and the rest filled beside it. Blocks. */
  skipBlocks: number;
  leaseSeconds: number;
  /** Between two looks without a new head. */
  lookMs: number;
  /** After something failed. */
  retryMs: number;
  /** How long blocks are kept. */
  retentionDays: number;
}

export const defaultObserver: ObserverOptions = {
  batchBlocks: 100,
  batchTransactions: 2_000,
  skipBlocks: 1_000,
  leaseSeconds: 15,
  lookMs: 2_000,
  retryMs: 2_000,
  retentionDays: 400,
};

export interface ObserverParts {
  chain: ChainClient;
  store: LedgerStore;
  /** Absent: the receipts of `chain` are taken as they are. */
  outcomes?: PrivateOutcomes | undefined;
  output: LineOutput;
  metrics: LedgerMetrics;
  members: Members;
  /** Resolves at a new head or after so many milliseconds. */
  heads: { next(milliseconds: number): Promise<void> };
  consortium: string;
  organization: string;
  node: string;
  /** Of this process; another start of the same node is another holder. */
  holder: string;
  /** What binds the database to its chain: hashes of genesis and configuration. */
  chainKey: string;
  /** The same of this chain before its transitions. */
  earlierChainKeys?: readonly string[] | undefined;
  log: Logger;
  options?: Partial<ObserverOptions>;
  /** Milliseconds since 1970. */
  now?: () => number;
}
