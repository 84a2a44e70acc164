import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type ChainConfiguration, forkBlocks, withForks } from '../../../domain/consensus/forks.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import type { KnownGenesis } from '../genesis-source.ts';
import type { Observation } from '../observation.ts';
import { configurationName } from './config-map.ts';
import { decideForks, type ForkDecision } from './decide.ts';

/** What nodes are given by way of transitions, and what the chain says about them. */
export interface ForkPlan extends ForkDecision {
  readonly configuration: ChainConfiguration;
  /** ConfigMap that holds it. */
  readonly configMap: string;
  /** Last block that a node reported; undefined while none did. */
  readonly reported?: number | undefined;
  /** Where the head should be by now. */
  readonly head?: number | undefined;
}

/** The chain configuration of a network whose genesis is known. */
export function planForks(observation: Observation, genesis: KnownGenesis): ForkPlan {
  const { consortium, nodes } = observation;
  const { reported, head } = headOf(observation, genesis);
  const decision = decideForks({
    declared: consortium.spec.transitions ?? [],
    recorded: consortium.status?.transitions ?? [],
    stored: new Set(observation.organizations.flatMap(({ storedForks }) => storedForks ?? [])),
    ofGenesis: forkBlocks(genesis.text),
    initializesOnce: genesis.initializesOnce,
    head,
    old: !isNew(observation, genesis),
    network: {
      ...timingInForce(consortium, head ?? 0, genesis.consensus),
      validators: consortium.spec.validators.length,
      takesTurns: consortium.spec.validators.some(({ address }) => address !== undefined),
      members: nodes.filter(({ quorumNode, declared }) => quorumNode !== undefined && !declared).length,
    },
  });
  const { name } = consortium.metadata;
  const configuration = withForks(genesis.text, decision.accepted);
  const configMap = decision.accepted.length === 0 ? objectNames.genesis(name) : configurationName(name, configuration);
  return { ...decision, configuration, configMap, reported, head };
}

/** The newest block that a node reported, and how far the chain has come since if it made a block each period. */
function headOf({ consortium, nodes, now }: Observation, genesis: KnownGenesis): { reported?: number; head?: number } {
  const seen = nodes.flatMap(({ quorumNode }) => quorumNode?.status?.lastBlock ?? []);
  if (seen.length === 0) return {};
  const heads = seen.map(({ number, time }) => {
    const { blockPeriodSeconds } = timingInForce(consortium, number, genesis.consensus);
    const seconds = Math.max(0, now.getTime() - Date.parse(time)) / 1000;
    return number + Math.floor((Number.isNaN(seconds) ? 0 : seconds) / blockPeriodSeconds);
  });
  return { reported: Math.max(...seen.map(({ number }) => number)), head: Math.max(...heads) };
}

/**
 * Block 0 has the time at which this Consortium was created, so there was no chain before it, and no node has run on it since. One that was restored is
 * younger than its chain; where all nodes were created again, the recorded hash of block 0 tells that there is one.
 */
function isNew({ consortium }: Observation, genesis: KnownGenesis): boolean {
  if (consortium.spec.genesis.import || consortium.status?.genesis?.hash !== undefined) return false;
  const { timestamp } = JSON.parse(genesis.text) as { timestamp?: string };
  return Number(timestamp) === Math.floor(Date.parse(consortium.metadata.creationTimestamp ?? '') / 1000);
}
