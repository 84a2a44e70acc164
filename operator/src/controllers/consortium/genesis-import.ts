import { type ConsortiumSpec, consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import {
  type ImportedGenesis,
  type InvalidGenesis,
  parseImportedGenesis,
} from '@quorum-operator/common/ethereum/import.ts';
import { UNSUPPORTED } from '@quorum-operator/common/ethereum/import-verdicts.ts';
import { isProvisional } from '../../domain/consensus/genesis-use.ts';
import { type Finding, reasons } from '../../domain/reasons/consortium.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { importedDifferences } from './genesis-differences.ts';
import { genesisHolders, type Observation } from './observation.ts';

export function parseWithFlags(text: string, { geth = {} }: ConsortiumSpec): ImportedGenesis | InvalidGenesis {
  const { blockPeriodSeconds, requestTimeoutSeconds, gasLimit } = geth;
  return parseImportedGenesis(text, { blockPeriodSeconds, requestTimeoutSeconds, gasLimit });
}

export function readImport({ consortium: { spec }, imported }: Observation): ImportedGenesis | Finding {
  const source = imported ?? { kind: 'missing', message: 'spec.genesis.import has not been read.' };
  if (source.kind === 'missing') return waiting('genesis', reasons.GenesisSourceNotFound, source.message);
  const parsed = source.kind === 'text' ? parseWithFlags(source.text, spec) : source;
  if (parsed.kind === 'invalid')
    return stalled('genesis', reasons.GenesisInvalid, `spec.genesis.import: ${parsed.message}`);
  if (parsed.algorithm === 'Unknown')
    return stalled('genesis', reasons.ConsensusUnsupported, parsed.verdicts[0]?.message ?? UNSUPPORTED.Raft);
  if (parsed.chainId !== spec.chainId) {
    const message = `spec.chainId is ${spec.chainId}, but the imported genesis has chain ID ${parsed.chainId}. Correct one of them. The value of --networkid belongs in spec.networkId.`;
    return stalled('genesis', reasons.ChainIdMismatch, message);
  }
  const mismatch = consensusMismatch(spec.consensus, parsed);
  return mismatch === undefined ? parsed : stalled('genesis', reasons.ConsensusMismatch, mismatch);
}

/**
 * Describes conflicts between `spec.consensus` and the imported genesis. Default values never conflict, because the
 * user may not have set them. A network that switches to QBFT may be declared as IBFT or QBFT.
 */
function consensusMismatch(
  { algorithm, ...settings }: ConsortiumSpec['consensus'],
  { consensus, effective }: ImportedGenesis,
): string | undefined {
  const algorithms = [
    effective.section === 'qbft' ? 'QBFT' : 'IBFT',
    ...consensus.flatMap((step) => step.algorithm ?? []),
  ];
  if (!algorithms.includes(algorithm))
    return `spec.consensus.algorithm is ${algorithm}, but the imported genesis uses ${effective.algorithm}. Set it to ${effective.algorithm}.`;
  const contradictions = (Object.keys(settings) as (keyof typeof settings)[]).flatMap((name) => {
    const value = settings[name];
    if (value === undefined || value === consensusDefaults[name]) return [];
    if (consensus.some((step) => step[name] === value)) return [];
    const remedy = effective.fromFlags.some((flag) => flag === name) ? `Move it to spec.geth.${name}` : 'Remove it';
    return `spec.consensus.${name} is ${value}, but in the genesis it is ${consensus[0]?.[name] ?? 'not set'}. ${remedy}.`;
  });
  return contradictions.length > 0
    ? `The spec conflicts with the imported genesis. ${contradictions.join(' ')}`
    : undefined;
}

/**
 * Whether a node has started on the imported genesis or is about to.
 *
 * The first node sets `status.requestedGenesis` and waits for `status.genesis.inUse`, so a correction and a first start
 * never overlap. A request for a genesis that has since been replaced does not count.
 * @param stored SHA-256 of each stored copy
 */
export function isInUse(observation: Observation, stored: readonly string[]): boolean {
  const { consortium, nodes } = observation;
  if (!isProvisional(consortium)) return true;
  // Transitions are stored only after a node has reported a block. After a restore they are the only evidence of that.
  if (genesisHolders(observation).some(({ storedForks = [] }) => storedForks.length > 0)) return true;
  const recorded = consortium.status?.genesis?.sha256;
  const settled = recorded !== undefined && stored.length > 0 && stored.every((sha256) => sha256 === recorded);
  return nodes.some(
    ({ statefulSet, quorumNode }) =>
      statefulSet ||
      quorumNode?.status?.genesisHash !== undefined ||
      (settled && quorumNode?.status?.requestedGenesis === recorded),
  );
}

/** Describes how the import source differs from the genesis in use. Returns undefined if it matches or was deleted. */
export function sourceChange(
  { consortium, imported }: Observation,
  { sha256, text }: { sha256: string; text: string },
): string | undefined {
  if (!imported || imported.kind === 'missing') return undefined;
  const parsed = imported.kind === 'text' ? parseWithFlags(imported.text, consortium.spec) : imported;
  if (parsed.kind === 'genesis' && parsed.sha256 === sha256) return undefined;
  const now = parsed.kind === 'genesis' ? `has SHA-256 ${parsed.sha256}` : `is not valid (${parsed.message})`;
  const differences = parsed.kind === 'genesis' ? importedDifferences(parsed.json, text) : [];
  const where = differences.map(({ message }) => `; ${message}`).join('');
  return `The source in spec.genesis.import ${now}, but the network runs on the genesis with SHA-256 ${sha256}${where}. The change is not applied. Restore the source, and use spec.transitions to change consensus settings.`;
}
