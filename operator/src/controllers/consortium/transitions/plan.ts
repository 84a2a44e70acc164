import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type ChainConfiguration, type ForkRecord, forkBlocks, withForks } from '../../../domain/consensus/forks.ts';
import { rejectedBy } from '../../../domain/consensus/rejected-block.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import type { Network } from '../../../domain/rollout/pace.ts';
import type { KnownGenesis } from '../genesis-source.ts';
import { genesisHolders, type Observation } from '../observation.ts';
import { rolesOnChain, validatorSet } from '../validator-set.ts';
import { configurationName } from './config-map.ts';
import { decideForks, type ForkDecision, forkRecords } from './decide.ts';
import { type ChainEvidence, withOutcomes } from './outcome.ts';

export interface ForkPlan extends ForkDecision {
  /** The next `status.transitions`. */
  readonly records: readonly ForkRecord[];
  /** See `ForkInput.rejected`. */
  readonly rejected?: number | undefined;
  readonly configuration: ChainConfiguration;
  readonly configMap: string;
  readonly reported?: number | undefined;
  /** Estimated current block number. */
  readonly head?: number | undefined;
}

export function planForks(observation: Observation, genesis: KnownGenesis): ForkPlan {
  const { consortium, nodes } = observation;
  const { reported, head } = headOf(observation, genesis);
  const recorded = withOutcomes(consortium.status?.transitions ?? [], evidenceOf(observation, genesis));
  const rejected = nodes
    .flatMap(({ quorumNode }) => (quorumNode && rejectedBy(quorumNode)) ?? [])
    .find((block) => block > (reported ?? 0));
  const decision = decideForks({
    declared: consortium.spec.transitions ?? [],
    recorded,
    rejected,
    stored: new Set(genesisHolders(observation).flatMap(({ storedForks }) => storedForks ?? [])),
    ofGenesis: forkBlocks(genesis.text),
    initializesOnce: genesis.initializesOnce,
    head,
    old: !isNew(observation, genesis),
    network: {
      ...timingInForce(consortium, head ?? 0, genesis.consensus),
      ...nodesToRestart(observation),
    },
  });
  const { name } = consortium.metadata;
  const configuration = withForks(genesis.text, decision.accepted);
  const configMap = decision.accepted.length === 0 ? objectNames.genesis(name) : configurationName(name, configuration);
  const records = forkRecords(recorded, decision.accepted);
  return { ...decision, records, rejected, configuration, configMap, reported, head };
}

/** A declared validator that is not in the set counts as a validator, because it may be voted in during the rollout. */
function nodesToRestart(observation: Observation): Pick<Network, 'validators' | 'members' | 'takesTurns'> {
  const { spec } = observation.consortium;
  const { validators, joining, members, elsewhere } = rolesOnChain(observation);
  const hosted = validators.length + joining.length;
  const declared = spec.validators.filter(({ address }) => address !== undefined).length;
  // Members alone do not wait for the validators that others run.
  const remote = declaresValidators(spec) || hosted > 0 ? Math.max(declared, elsewhere) : 0;
  return { validators: hosted + remote, members: members.length, takesTurns: remote > 0 };
}

function evidenceOf(observation: Observation, genesis: KnownGenesis): ChainEvidence {
  const { consortium, nodes } = observation;
  const { spec } = consortium;
  return {
    nodes: nodes.map(({ quorumNode, declared }) => ({
      validator: quorumNode?.status?.validator ?? declared,
      reports: quorumNode?.status?.transitions,
    })),
    // Until a node reports the set, one validator stands for all that a Consortium does not declare.
    remoteValidators: declaresValidators(spec) || validatorSet(observation) ? rolesOnChain(observation).elsewhere : 1,
    periodBefore: (block, earlier) =>
      timingInForce({ spec, status: { transitions: [...earlier] } }, block - 1, genesis.consensus).blockPeriodSeconds,
  };
}

/** Time in which a hibernation stops the validators, with a margin. */
const STOP_MS = 300_000;

/** A hibernated chain does not grow, unless validators in other clusters seal it. */
function sealedUntil(observation: Observation): Date {
  const { consortium, now } = observation;
  const hibernation = consortium.status?.hibernation;
  if (hibernation?.phase !== 'Stopped' || consortium.spec.organizations.some(({ hosted }) => !hosted)) return now;
  return new Date(Math.min(now.getTime(), Date.parse(hibernation.since) + STOP_MS));
}

/** Returns the highest reported block, and the current head estimated at one block per period since each report. */
function headOf(observation: Observation, genesis: KnownGenesis): { reported?: number; head?: number } {
  const { consortium, nodes } = observation;
  const now = sealedUntil(observation);
  const reports = nodes.flatMap(({ quorumNode }) => quorumNode?.status?.lastBlock ?? []);
  if (reports.length === 0) return {};
  const heads = reports.map(({ number, time }) => {
    const { blockPeriodSeconds } = timingInForce(consortium, number, genesis.consensus);
    const seconds = Math.max(0, now.getTime() - Date.parse(time)) / 1000;
    return number + Math.floor((Number.isNaN(seconds) ? 0 : seconds) / blockPeriodSeconds);
  });
  return { reported: Math.max(...reports.map(({ number }) => number)), head: Math.max(...heads) };
}

/**
 * Whether the chain has no blocks yet: block 0 has this Consortium's creation time and no node has reported its hash. A
 * restored Consortium is younger than its chain, and the recorded hash survives recreating all nodes.
 */
function isNew({ consortium }: Observation, genesis: KnownGenesis): boolean {
  if (consortium.spec.genesis.import || consortium.status?.genesis?.hash !== undefined) return false;
  const { timestamp } = JSON.parse(genesis.text) as { timestamp?: string };
  return Number(timestamp) === Math.floor(Date.parse(consortium.metadata.creationTimestamp ?? '') / 1000);
}
