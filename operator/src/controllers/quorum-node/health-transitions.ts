import type { QuorumNodeStatus } from '@quorum-operator/common/api/quorum-node.ts';
import type { Json } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { type ForkRecord, forkDigest, isFork } from '../../domain/consensus/forks.ts';

export type TransitionReport = NonNullable<QuorumNodeStatus['transitions']>[number];

/** Blocks sampled from a transition on. One is not enough, because a round change lengthens its period. */
const SAMPLED_BLOCKS = 8;

export interface Header {
  /** Unix seconds. */
  readonly time: number;
  /** Only a QBFT header has a round. */
  readonly round: number | undefined;
}

export interface RunningChain {
  /** `transitions` in the configuration that geth reports. */
  readonly transitions: readonly ({ readonly block: number } & Json)[];
  readonly head: number;
  /** Blocks that other nodes reject. They are sampled too, because the fault may lie long after the transition. */
  readonly rejected: readonly number[];
  header(block: number): Promise<Header>;
}

/** Reports for each of the Consortium's transitions whether geth runs with it, and what the block headers show. */
export async function reportTransitions(
  records: readonly ForkRecord[],
  chain: RunningChain,
): Promise<TransitionReport[]> {
  const changes = [...records.filter(({ state }) => state !== 'Missed'), ...chain.transitions].map(
    ({ block }) => block,
  );
  const reports: TransitionReport[] = [];
  for (const record of records) {
    const { block, state } = record;
    const reached = chain.head >= block;
    const end = Math.min(chain.head + 1, ...changes.filter((next) => next > block));
    reports.push({
      block,
      digest: forkDigest(record),
      configured: chain.transitions.some((entry) => entry.block === block && isFork(entry, record)),
      reached,
      ...(reached && state !== 'Missed' && (await sampleHeaders(record, end, chain))),
    });
  }
  return reports;
}

/** @param end first block that the transition's settings say nothing about */
async function sampleHeaders(
  { block, algorithm }: ForkRecord,
  end: number,
  chain: RunningChain,
): Promise<Pick<TransitionReport, 'shortestPeriodSeconds' | 'algorithm'>> {
  const first = Array.from({ length: SAMPLED_BLOCKS }, (_, index) => block + index);
  const periods: number[] = [];
  for (const number of [...first, ...chain.rejected].filter((one) => one >= block && one < end))
    periods.push((await chain.header(number)).time - (await chain.header(number - 1)).time);
  const format = (await chain.header(block)).round === undefined ? 'IBFT' : 'QBFT';
  return { shortestPeriodSeconds: Math.min(...periods), ...(algorithm && { algorithm: format }) };
}
