import type { QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { type ForkRecord, forkDigest, isDecided } from '../../../domain/consensus/forks.ts';

type Reports = QuorumNodeStatus['transitions'];
type Outcome = 'Applied' | 'Missed';

export interface ChainEvidence {
  /** The hosted nodes, each with its `status.transitions`. */
  readonly nodes: readonly { readonly validator: boolean; readonly reports: Reports }[];
  /** Number of validators in other clusters. */
  readonly remoteValidators: number;
  /** Returns the block period before a block, given the transitions that precede the block. */
  periodBefore(block: number, earlier: readonly ForkRecord[]): number;
}

export function reportOn(record: ForkRecord, reports: Reports): NonNullable<Reports>[number] | undefined {
  const digest = forkDigest(record);
  return reports?.find((report) => report.digest === digest);
}

/**
 * Decides for each transition whose block exists whether the validators sealed under it (ADR 0061). Missed is final.
 * Applied is final unless a block header contradicts it.
 * @param records sorted by block
 */
export function withOutcomes(records: readonly ForkRecord[], evidence: ChainEvidence): ForkRecord[] {
  const result: ForkRecord[] = [];
  for (const record of records) {
    const earlier = result.filter(({ block }) => block < record.block);
    // The headers can be read only against the settings that were in effect before.
    const outcome = record.state !== 'Missed' && earlier.every(isDecided) && outcomeOf(record, earlier, evidence);
    result.push(outcome ? decided(record, outcome) : record);
  }
  // A transition that was edited has two records for one block, and only one can be in effect.
  return result.map((record) => {
    const applied = result.find(({ block, state }) => block === record.block && state === 'Applied');
    return applied && applied !== record ? decided(record, 'Missed') : record;
  });
}

function decided(record: ForkRecord, state: Outcome): ForkRecord {
  return { ...record, state, passed: state === 'Applied' };
}

function outcomeOf(record: ForkRecord, earlier: readonly ForkRecord[], evidence: ChainEvidence): Outcome | undefined {
  const reports = evidence.nodes.flatMap((node) => reportOn(record, node.reports) ?? []);
  if (!reports.some(({ reached }) => reached)) return undefined;

  // 1. Headers that are valid only without the transition, or only with it.
  const shortest = Math.min(...reports.flatMap(({ shortestPeriodSeconds }) => shortestPeriodSeconds ?? []));
  const formats = reports.map(({ algorithm }) => algorithm);
  if (shortest < record.blockPeriodSeconds || formats.includes('IBFT')) return 'Missed';
  if (shortest < evidence.periodBefore(record.block, earlier) || formats.includes('QBFT')) return 'Applied';
  if (record.state === 'Applied') return undefined;

  // 2. What the validators ran at the block. A pod never changes an undecided transition whose block its node has.
  // Remote validators cannot be queried, and are taken to follow the spec.
  const validators = evidence.nodes.filter(({ validator }) => validator).map((node) => reportOn(record, node.reports));
  const count = (configured: boolean) =>
    validators.filter((report) => report?.reached && report.configured === configured).length +
    (configured === (record.state !== 'Withdrawn') ? evidence.remoteValidators : 0);
  const all = validators.length + evidence.remoteValidators;
  if (all === 0) return undefined;
  if (count(true) >= quorumSize(all)) return 'Applied';
  return count(false) > all - quorumSize(all) ? 'Missed' : undefined;
}
