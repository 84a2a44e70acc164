import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { GenesisVerdict } from '@quorum-operator/common/ethereum/import-verdicts.ts';
import { type DomainCondition, type Finding, reasons } from '../../domain/reasons/consortium.ts';
import type { Decision } from './decide.ts';
import { conflictMessage, createdDifferences, importedDifferences } from './genesis-differences.ts';
import { parseWithFlags, sourceChange } from './genesis-import.ts';
import { hostedValidators, identityOf, type Observation, tenantOrganizations } from './observation.ts';

export function failed(type: string, { reason, message }: Finding): DomainCondition {
  return { type, status: 'False', reason, message };
}

export function genesisReady(observation: Observation, decision: Decision): DomainCondition {
  const type = 'GenesisReady';
  const { genesis } = decision;
  if (genesis.kind === 'pending') return failed(type, genesis.finding);
  if (!isStored(observation)) {
    return {
      type,
      status: 'False',
      reason: reasons.GenesisPending,
      message: 'The genesis is not stored in every namespace yet.',
    };
  }
  const conflict = foreignBlocks(observation) ?? specConflict(observation, decision);
  if (conflict !== undefined) return { type, status: 'False', reason: reasons.GenesisConflict, message: conflict };
  const questionable = genesis.verdicts.filter(({ verdict }) => verdict !== 'Safe');
  const identity = `Chain ID ${genesis.chainId}, SHA-256 ${genesis.sha256}`;
  if (questionable.length === 0) return { type, status: 'True', reason: reasons.GenesisStored, message: identity };
  const list = verdictRecords(questionable)
    .slice(0, 16)
    .map(({ setting, verdict, message }) => `${verdict}: ${setting}: ${message}`)
    .join('; ');
  return { type, status: 'True', reason: reasons.GenesisRisky, message: `${identity}. Settings to review: ${list}` };
}

/**
 * Describes a spec that asks for another genesis than the one in use. This is not a finding, because the nodes and the
 * operator can go on with the stored genesis. A ConfigMap can change at any time, which `genesisSourceMatches` reports.
 */
export function specConflict(
  { consortium: { metadata, spec } }: Observation,
  { genesis }: Decision,
): string | undefined {
  if (genesis.kind !== 'known') return undefined;
  const source = spec.genesis.import?.genesis;
  const parsed = source === undefined ? undefined : parseWithFlags(source, spec);
  const differences =
    parsed?.kind === 'genesis'
      ? importedDifferences(parsed.json, genesis.text)
      : createdDifferences(spec, genesis.text);
  if (differences.length === 0) return undefined;
  return `${conflictMessage(metadata.name, differences)} Until then, the nodes run on the stored genesis.`;
}

export const GENESIS_SOURCE = 'GenesisSourceMatches';

export function genesisSourceMatches(observation: Observation, { genesis }: Decision): DomainCondition | undefined {
  const message = genesis.kind === 'known' ? sourceChange(observation, genesis) : undefined;
  return message === undefined
    ? undefined
    : { type: GENESIS_SOURCE, status: 'False', reason: reasons.GenesisSourceChanged, message };
}

/** Ignores a tenant that lacks its copy, because nodes and transitions wait for this. */
export function isStored(observation: Observation): boolean {
  const tenants = tenantOrganizations(observation);
  const { organizations } = observation;
  const hasCopy = organizations.some(({ genesis }) => genesis !== undefined);
  return organizations.every(({ name, genesis }) => genesis !== undefined || (hasCopy && tenants.has(name)));
}

export function genesisRecord(observation: Observation, { genesis }: Decision): ConsortiumStatus['genesis'] {
  const { consortium, organizations } = observation;
  const previous = consortium.status?.genesis;
  // Record the genesis only together with every validator's address. Otherwise a lost key would look like one that
  // never existed.
  if (!previous && hostedValidators(observation).some((node) => !identityOf(node))) return undefined;
  if (genesis.kind !== 'known' || !organizations.some((organization) => organization.genesis === genesis.text))
    return previous;
  const { sha256, configHash, chainId } = genesis;
  return {
    sha256,
    configHash,
    chainId,
    ...genesisHash(observation),
    ...(consortium.spec.genesis.import && !genesis.provisional ? { inUse: true } : {}),
    ...(genesis.privacyEnhancements ? { privacyEnhancements: true } : {}),
    validatorSelection: genesis.validatorSelection?.slice(-64),
    ...(genesis.verdicts.length === 0 ? {} : { verdicts: verdictRecords(genesis.verdicts) }),
    ...(genesis.consensus ? { consensus: genesis.consensus.slice(-64) } : {}),
  };
}

/** Returns the recorded hash of block 0, or else the hash on which all reporting nodes agree. */
function genesisHash({ consortium, nodes }: Observation): { hash?: string } {
  const recorded = consortium.status?.genesis?.hash;
  const [reported, ...others] = new Set(nodes.flatMap(({ quorumNode }) => quorumNode?.status?.genesisHash ?? []));
  const hash = recorded ?? (others.length === 0 ? reported : undefined);
  return hash === undefined ? {} : { hash };
}

/** Describes nodes whose block 0 differs from the network's or from each other's. */
function foreignBlocks(observation: Observation): string | undefined {
  const { hash } = genesisHash(observation);
  const reported = observation.nodes.flatMap(({ namespace, name, quorumNode }) => {
    const found = quorumNode?.status?.genesisHash;
    return found === undefined || found === hash ? [] : [`QuorumNode ${namespace}/${name} has ${found}`];
  });
  if (reported.length === 0) return undefined;
  return `The hash of block 0 differs: ${hash === undefined ? '' : `the network has ${hash}, but `}${reported.join(', ')}.`;
}

const SEVERITY = { Fatal: 0, Risky: 1, Safe: 2 } as const;

/** Truncates to the schema's limits, because an imported genesis can have any number of keys, of any length. */
function verdictRecords(verdicts: readonly GenesisVerdict[]): GenesisVerdict[] {
  return [...verdicts]
    .sort((a, b) => SEVERITY[a.verdict] - SEVERITY[b.verdict])
    .slice(0, 64)
    .map(({ setting, verdict, message }) => ({
      setting: setting.slice(0, 256),
      verdict,
      message: message.slice(0, 1024),
    }));
}
