/** Label values are fixed or bounded, so chain activity cannot create unlimited series. */
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { BlockEvents, TransactionKind } from './events.ts';
import type { RemovedBlocks } from './store-types.ts';
import { TopAccounts } from './top-accounts.ts';

const KINDS: TransactionKind[] = ['public', 'private', 'marker'];
/** Maximum number of validators with their own series. More than any consortium has. */
const MAX_VALIDATORS = 100;
/** A validator that has proposed no block in this many turns counts as not sealing. */
const TURNS = 3;

/** Reason that a node's response failed validation. */
export type Refusal = 'hash' | 'seals' | 'extra-data' | 'malformed' | 'unlinked';

export interface DeclaredValidators {
  nameOf(address: string): string | undefined;
  /** Returns lower-case addresses, or undefined if there is no directory. */
  validators(): readonly string[] | undefined;
}

function gauges(registry: Registry) {
  const gauge = (name: string, help: string) => new Gauge({ name, help, registers: [registry] });
  return {
    leader: gauge('quorum_ledger_leader', '1 while this gateway is the ledger observer of its organization.'),
    block: gauge('quorum_ledger_block', 'Number of the last indexed block.'),
    blockTime: gauge('quorum_ledger_block_timestamp_seconds', 'Timestamp of the last indexed block.'),
    lag: gauge('quorum_ledger_lag_blocks', "Blocks between the node's head and the last indexed block."),
    fill: gauge('quorum_ledger_fill_blocks', 'Older blocks that remain to be indexed.'),
    size: gauge('quorum_ledger_size_bytes', "Size of the ledger's tables and indexes."),
    limit: gauge(
      'quorum_ledger_size_limit_bytes',
      'Size at which the ledger stops storing blocks. Absent if there is no limit.',
    ),
    paused: new Gauge({
      name: 'quorum_ledger_paused',
      help: '1 while the size limit keeps new blocks (head) or older blocks (backfill) from being stored.',
      labelNames: ['scan'],
      registers: [registry],
    }),
    unsummarized: gauge('quorum_ledger_unsummarized_hours', 'Hours that reports must read block by block.'),
    skew: gauge(
      'quorum_ledger_block_arrival_seconds',
      "Local arrival time of a new block minus the block's timestamp.",
    ),
    set: gauge('quorum_ledger_validators', 'Size of the validator set at the last block.'),
    sealing: gauge('quorum_ledger_sealing_validators', 'Validators that proposed a block in their last three turns.'),
    quorum: gauge('quorum_ledger_quorum_validators', 'Validators required to produce a block: 2n/3, rounded up.'),
    difference: new Gauge({
      name: 'quorum_ledger_validator_difference',
      help: 'Validators on the chain that the Consortium does not declare (undeclared), and declared validators that are not in the validator set (missing).',
      labelNames: ['validator', 'member', 'difference'],
      registers: [registry],
    }),
  };
}

function counters(registry: Registry) {
  const counter = (name: string, help: string, labelNames: string[] = []) =>
    new Counter({ name, help, labelNames, registers: [registry] });
  const validator = ['validator', 'member'];
  return {
    blocks: counter('quorum_ledger_blocks_total', 'Blocks by proposer.', validator),
    missed: counter(
      'quorum_ledger_missed_turns_total',
      'Turns in which a validator failed to propose a block.',
      validator,
    ),
    commits: counter(
      'quorum_ledger_commits_total',
      'Commit seals in blocks, by validator. A block contains only the first quorum of seals.',
      validator,
    ),
    rounds: counter(
      'quorum_ledger_round_changes_total',
      'Consensus rounds that were abandoned before a block was produced.',
    ),
    transactions: counter('quorum_ledger_transactions_total', 'Transactions by kind.', ['kind']),
    failed: counter('quorum_ledger_failed_transactions_total', 'Transactions with status 0, by kind.', ['kind']),
    contracts: counter('quorum_ledger_contracts_total', 'Contracts created by transactions, by kind.', ['kind']),
    gas: counter('quorum_ledger_gas_total', 'Gas used by blocks.'),
    reorganizations: counter(
      'quorum_ledger_reorganizations_total',
      'Chain reorganizations. None are expected with QBFT or IBFT.',
    ),
    refused: counter('quorum_ledger_refused_total', 'Responses from the node that failed validation, by reason.', [
      'reason',
    ]),
  };
}

export class LedgerMetrics {
  readonly #declared: DeclaredValidators;
  readonly #gauges: ReturnType<typeof gauges>;
  readonly #counters: ReturnType<typeof counters>;
  readonly #seconds: Histogram;
  readonly #accounts = new TopAccounts();
  /** Counts undone by a reorganization. Counters cannot decrease, so these are subtracted from later increments. */
  readonly #owed = new Map<string, number>();
  readonly #validators = new Set<string>();
  #recent: string[] = [];

  constructor(registry: Registry, declared: DeclaredValidators) {
    this.#declared = declared;
    this.#gauges = gauges(registry);
    this.#counters = counters(registry);
    this.#seconds = new Histogram({
      name: 'quorum_ledger_block_seconds',
      help: 'Time between consecutive blocks, from their timestamps.',
      buckets: [1, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 60, 120, 300, 600],
      registers: [registry],
    });
    const accounts: Counter = new Counter({
      name: 'quorum_ledger_account_transactions_total',
      help: 'Transactions by sender. The busiest accounts are listed individually, and the rest as "other".',
      labelNames: ['account', 'kind'],
      registers: [registry],
      collect: () => {
        accounts.reset();
        for (const { account, kind, count } of this.#accounts.series()) accounts.inc({ account, kind }, count);
      },
    });
    for (const kind of KINDS)
      for (const one of [this.#counters.transactions, this.#counters.failed, this.#counters.contracts])
        one.inc({ kind }, 0);
    this.setLeader(false);
  }

  setLeader(leads: boolean): void {
    this.#gauges.leader.set(leads ? 1 : 0);
    if (leads) return;
    // Another gateway is the observer now, so remove the gauges instead of leaving them stale.
    const { leader: _, difference, paused, ...plain } = this.#gauges;
    difference.reset();
    paused.reset();
    for (const gauge of Object.values(plain)) gauge.remove();
    this.#recent = [];
  }

  setLag(lag: number, fill: number): void {
    this.#gauges.lag.set(Math.max(lag, 0));
    this.#gauges.fill.set(fill);
  }

  setUsage(bytes: number, maxBytes: number, unsummarizedHours: number): void {
    this.#gauges.size.set(bytes);
    if (Number.isFinite(maxBytes)) this.#gauges.limit.set(maxBytes);
    this.#gauges.unsummarized.set(unsummarizedHours);
  }

  setPaused(head: boolean, backfill: boolean): void {
    this.#gauges.paused.set({ scan: 'head' }, Number(head));
    this.#gauges.paused.set({ scan: 'backfill' }, Number(backfill));
  }

  refused(reason: Refusal): void {
    this.#counters.refused.inc({ reason });
  }

  /**
   * @param isHead whether the block belongs to the head scan
   * @param now Unix time in seconds; absent while catching up
   */
  block(block: BlockEvents, isHead: boolean, now?: number): void {
    const { sealing, missed, seconds } = block;
    // The genesis block has no proposer, and its timestamp is arbitrary.
    if (block.number > 0) this.#add(this.#counters.blocks, this.#label(sealing.proposer), 1);
    for (const one of missed) this.#add(this.#counters.missed, this.#label(one), 1);
    for (const one of sealing.committers) this.#add(this.#counters.commits, this.#label(one), 1);
    this.#add(this.#counters.rounds, {}, sealing.round ?? 0);
    this.#add(this.#counters.gas, {}, block.gasUsed);
    if (seconds !== undefined && block.number > 1) this.#seconds.observe(seconds);
    // Sum first: incrementing a labelled counter costs as much as decoding a transaction.
    const sums = { public: [0, 0, 0], private: [0, 0, 0], marker: [0, 0, 0] };
    for (const { from, kind, contract, failed } of block.transactions) {
      const sum = sums[kind];
      sum[0]! += 1;
      if (failed) sum[1]! += 1;
      if (contract) sum[2]! += 1;
      this.#accounts.add(from, kind);
    }
    for (const kind of KINDS) {
      const [all, failed, contracts] = sums[kind] as [number, number, number];
      if (all === 0) continue;
      this.#add(this.#counters.transactions, { kind }, all);
      this.#add(this.#counters.failed, { kind }, failed);
      this.#add(this.#counters.contracts, { kind }, contracts);
    }
    if (isHead) this.#head(block, now);
  }

  /** Records what a reorganization removed, so that it is not counted twice when it reappears. */
  reorganized({ blocks, transactions }: RemovedBlocks): void {
    this.#counters.reorganizations.inc();
    for (const { proposer, round, committers, missed, gas } of blocks) {
      this.#owe(this.#counters.blocks, this.#label(proposer), 1);
      for (const one of missed) this.#owe(this.#counters.missed, this.#label(one), 1);
      for (const one of committers) this.#owe(this.#counters.commits, this.#label(one), 1);
      this.#owe(this.#counters.rounds, {}, round);
      this.#owe(this.#counters.gas, {}, Number(gas));
    }
    for (const { from, kind, contract, failed } of transactions) {
      this.#owe(this.#counters.transactions, { kind }, 1);
      if (failed) this.#owe(this.#counters.failed, { kind }, 1);
      if (contract) this.#owe(this.#counters.contracts, { kind }, 1);
      this.#accounts.takeBack(from, kind as TransactionKind);
    }
  }

  #head({ number, timestamp, sealing: { validators, proposer } }: BlockEvents, now: number | undefined): void {
    this.#gauges.block.set(number);
    this.#gauges.blockTime.set(timestamp);
    if (now !== undefined) this.#gauges.skew.set(now - timestamp);
    if (validators.length === 0) return;
    this.#recent.push(proposer);
    this.#recent = this.#recent.slice(-TURNS * validators.length);
    this.#gauges.set.set(validators.length);
    this.#gauges.quorum.set(quorumSize(validators.length));
    const proposers = new Set(this.#recent);
    // Until the window is full, count every validator as sealing.
    const known = this.#recent.length >= TURNS * validators.length;
    this.#gauges.sealing.set(known ? validators.filter((one) => proposers.has(one)).length : validators.length);
    this.#differences(validators);
  }

  #differences(validators: readonly string[]): void {
    const { difference } = this.#gauges;
    difference.reset();
    const declared = this.#declared.validators();
    if (declared === undefined) return;
    const setDifference = (address: string, which: 'undeclared' | 'missing') =>
      difference.set({ ...this.#label(address), difference: which }, 1);
    for (const one of validators) if (!declared.includes(one)) setDifference(one, 'undeclared');
    for (const one of declared) if (!validators.includes(one)) setDifference(one, 'missing');
  }

  #label(address: string): { validator: string; member: string } {
    if (!this.#validators.has(address) && this.#validators.size >= MAX_VALIDATORS)
      return { validator: 'other', member: '' };
    this.#validators.add(address);
    return { validator: address, member: this.#declared.nameOf(address) ?? '' };
  }

  #add(counter: Counter, labels: Record<string, string>, count: number): void {
    if (this.#owed.size > 0) {
      const key = `${(counter as unknown as { name: string }).name}${JSON.stringify(labels)}`;
      const owed = this.#owed.get(key) ?? 0;
      const paid = Math.min(owed, count);
      if (paid === owed) this.#owed.delete(key);
      else this.#owed.set(key, owed - paid);
      counter.inc(labels, count - paid);
    } else if (count > 0) counter.inc(labels, count);
  }

  #owe(counter: Counter, labels: Record<string, string>, count: number): void {
    if (count === 0) return;
    const key = `${(counter as unknown as { name: string }).name}${JSON.stringify(labels)}`;
    this.#owed.set(key, (this.#owed.get(key) ?? 0) + count);
  }
}
