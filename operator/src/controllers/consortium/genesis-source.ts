import { declaresValidators, type ValidatorSelection } from '@quorum-operator/common/api/validator-selection.ts';
import { createGenesis } from '@quorum-operator/common/ethereum/genesis.ts';
import { validatorSelectionOf } from '@quorum-operator/common/ethereum/genesis-validators.ts';
import type { ImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import type { GenesisVerdict } from '@quorum-operator/common/ethereum/import-verdicts.ts';
import { withForks } from '../../domain/consensus/forks.ts';
import type { SettingsFrom } from '../../domain/consensus/import-settings.ts';
import { type Finding, reasons } from '../../domain/reasons/consortium.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { conflictMessage, createdDifferences, GENESIS_ADVICE, importedDifferences } from './genesis-differences.ts';
import { isInUse, parseWithFlags, readImport } from './genesis-import.ts';
import {
  GENESIS_VALIDATORS_KEY,
  type GenesisValidators,
  renderGenesisValidators,
  validatorName,
} from './genesis-validators.ts';
import {
  genesisHolders,
  hostedValidators,
  identityOf,
  type Observation,
  type ObservedOrganization,
  tenantOrganizations,
} from './observation.ts';

export interface KnownGenesis {
  readonly kind: 'known';
  /** Exact contents of genesis.json. */
  readonly text: string;
  readonly sha256: string;
  readonly configHash: string;
  readonly chainId: number;
  /** Addresses, lowercase and sorted. */
  readonly validators: readonly string[];
  /** Empty unless the genesis was imported. */
  readonly verdicts: readonly GenesisVerdict[];
  /** Consensus settings of an imported genesis. A created genesis uses those of the spec. */
  readonly consensus?: readonly SettingsFrom[] | undefined;
  readonly privacyEnhancements?: boolean | undefined;
  readonly validatorSelection?: ValidatorSelection | undefined;
  readonly initializesOnce?: boolean | undefined;
  /** True for an import that no node has started on. It replaces stored copies that differ. */
  readonly provisional?: boolean | undefined;
  /** Validators of block 0 by name. Undefined for an imported genesis, or one stored without `validators.json`. */
  readonly namedValidators?: GenesisValidators | undefined;
}

export type GenesisResolution = KnownGenesis | { readonly kind: 'pending'; readonly finding: Finding };

/**
 * Resolves the network's genesis.
 *
 * If the status records a checksum, only a stored or recomputed genesis with that checksum is used. Otherwise a stored
 * copy is used if it matches the spec, as after a restore or a reapply. The exception is an import that no node has
 * started on, which follows its source.
 */
export function resolveGenesis(observation: Observation): GenesisResolution {
  const { spec, status } = observation.consortium;
  const stored = storedCopies(observation);
  const candidate = candidateGenesis(observation);
  const digests = stored.map(({ sha256 }) => sha256);
  if (!spec.genesis.import || isInUse(observation, digests)) return fixedGenesis(observation, stored, candidate);
  const sourceIsGone = (observation.imported?.kind ?? 'missing') === 'missing';
  const resolved = status?.genesis && !sourceIsGone ? candidate : fixedGenesis(observation, stored, candidate);
  if (resolved.kind === 'pending') return resolved;
  // Nodes have already run on a restored copy that differs from the source, so the source must not replace it.
  const restored = !status?.genesis && (candidate.kind === 'pending' || candidate.sha256 !== resolved.sha256);
  return { ...resolved, provisional: !restored };
}

function fixedGenesis(
  observation: Observation,
  stored: readonly StoredCopy[],
  candidate: GenesisResolution,
): GenesisResolution {
  const recorded = observation.consortium.status?.genesis?.sha256;
  const foreign = stored.find((copy) => copy.sha256 !== (recorded ?? stored[0]!.sha256));
  if (foreign) {
    const [expected, where] = recorded
      ? [recorded, 'status.genesis.sha256']
      : [stored[0]!.sha256, `the SHA-256 of the copy in namespace ${stored[0]!.namespace}`];
    return pending(conflict(observation, foreign, `${where} is ${expected}`));
  }
  const resolved = recorded
    ? recordedGenesis(observation, recorded, stored[0], candidate)
    : stored[0]
      ? adoptedGenesis(observation, stored[0], candidate)
      : candidate;
  return resolved.kind === 'known'
    ? { ...resolved, namedValidators: genesisValidatorsOf(observation, resolved, candidate) }
    : resolved;
}

function conflict({ consortium }: Observation, { namespace, sha256 }: StoredCopy, expected: string): Finding {
  return stalled(
    'genesis',
    reasons.GenesisConflict,
    `ConfigMap ${namespace}/${consortium.metadata.name}-genesis has SHA-256 ${sha256}, but ${expected}. Save the incorrect ConfigMap, because a chain that ran on it cannot start without it. Then delete it with break-glass access, and the operator recreates it.`,
  );
}

/** Reports each tenant that has another genesis. A provisional genesis replaces such copies instead. */
export function foreignCopies(
  observation: Observation,
  genesis: GenesisResolution,
): (Finding & { organization: string })[] {
  if (genesis.kind !== 'known' || genesis.provisional) return [];
  const tenants = tenantOrganizations(observation);
  return observation.organizations
    .filter((one) => tenants.has(one.name) && one.genesis !== genesis.text)
    .flatMap((one) => copyOf(observation, one) ?? [])
    .filter(({ sha256 }) => sha256 !== genesis.sha256)
    .map((copy) => ({
      ...conflict(observation, copy, `the network's is ${genesis.sha256}`),
      organization: copy.organization,
    }));
}

function genesisValidatorsOf(
  observation: Observation,
  { sha256 }: KnownGenesis,
  candidate: GenesisResolution,
): GenesisValidators | undefined {
  const stored = genesisHolders(observation).find(
    ({ genesisValidators }) => genesisValidators !== undefined,
  )?.genesisValidators;
  return stored ?? (candidate.kind === 'known' && candidate.sha256 === sha256 ? candidate.namedValidators : undefined);
}

interface StoredCopy {
  readonly organization: string;
  readonly namespace: string;
  readonly sha256: string;
  /** Undefined when the ConfigMap is damaged. */
  readonly genesis?: ImportedGenesis;
}

/** Once a checksum is recorded, a tenant's copy counts only if it has that checksum, and no other copy exists. */
function storedCopies(observation: Observation): StoredCopy[] {
  const copiesOf = (all: readonly ObservedOrganization[]) => all.flatMap((one) => copyOf(observation, one) ?? []);
  const recorded = observation.consortium.status?.genesis?.sha256;
  if (recorded === undefined) return copiesOf(genesisHolders(observation));
  const tenants = tenantOrganizations(observation);
  const copies = copiesOf(observation.organizations.filter(({ name }) => !tenants.has(name)));
  return copies.length > 0 ? copies : copiesOf(observation.organizations).filter(({ sha256 }) => sha256 === recorded);
}

function copyOf(
  { consortium }: Observation,
  { name: organization, namespace, genesis: text }: ObservedOrganization,
): StoredCopy | undefined {
  if (text === undefined) return undefined;
  const genesis = parseWithFlags(text, consortium.spec);
  return genesis.kind === 'genesis'
    ? { organization, namespace, sha256: genesis.sha256, genesis }
    : { organization, namespace, sha256: 'unknown (not a valid genesis)' };
}

function recordedGenesis(
  observation: Observation,
  recorded: string,
  stored: StoredCopy | undefined,
  candidate: GenesisResolution,
): GenesisResolution {
  if (stored?.genesis) return known(observation, stored.genesis);
  if (candidate.kind === 'known' && candidate.sha256 === recorded) return candidate;
  return pending(
    stalled(
      'genesis',
      reasons.KeyLost,
      `ConfigMap ${observation.consortium.metadata.name}-genesis is missing from every namespace, and the genesis with SHA-256 ${recorded} cannot be regenerated. Restore the ConfigMap with keys genesis.json and configHash from your backup into one organization's namespace (docs/runbooks/KeyLost.md).`,
    ),
  );
}

function adoptedGenesis(
  observation: Observation,
  { namespace, genesis: stored }: StoredCopy,
  candidate: GenesisResolution,
): GenesisResolution {
  const { metadata, spec } = observation.consortium;
  const where = `ConfigMap ${namespace}/${metadata.name}-genesis`;
  const { chainId } = spec;
  if (stored?.chainId !== chainId) {
    return pending(
      stalled(
        'genesis',
        reasons.ChainIdMismatch,
        `spec.chainId is ${chainId}, but ${where} has ${stored ? `chain ID ${stored.chainId}` : 'no chain ID'}. ${GENESIS_ADVICE}`,
      ),
    );
  }
  const isOtherImport = spec.genesis.import && candidate.kind === 'known' && candidate.configHash !== stored.configHash;
  const differences = isOtherImport
    ? [...importedDifferences(candidate.text, stored.json), { message: 'configHash differs', isSetting: true }]
    : createdDifferences(spec, stored.json);
  return differences.some(({ isSetting }) => isSetting)
    ? pending(stalled('genesis', reasons.GenesisConflict, conflictMessage(metadata.name, differences)))
    : known(observation, stored);
}

function known(observation: Observation, genesis: ImportedGenesis): KnownGenesis {
  const { json: text, sha256, configHash, chainId, validators } = genesis;
  const { privacyEnhancements, initializesOnce, config } = genesis.effective;
  const known = {
    kind: 'known',
    text,
    sha256,
    configHash,
    chainId,
    validators,
    privacyEnhancements,
    initializesOnce,
    validatorSelection: validatorSelectionOf(config),
  } as const;
  return observation.consortium.spec.genesis.import
    ? { ...known, verdicts: verdictsNow(observation, genesis), consensus: genesis.consensus }
    : { ...known, verdicts: [] };
}

/** Evaluates an imported genesis with the passed transitions applied, because a transition can fix a risky setting. */
function verdictsNow({ consortium }: Observation, genesis: ImportedGenesis): readonly GenesisVerdict[] {
  const passed = (consortium.status?.transitions ?? []).filter((transition) => transition.passed);
  const now = passed.length > 0 ? parseWithFlags(withForks(genesis.json, passed).text, consortium.spec) : genesis;
  const { verdicts, effective } = now.kind === 'genesis' ? now : genesis;
  if (declaresValidators(consortium.spec)) return verdicts;
  // Advice on votes and on restarting validators does not concern a member.
  const contracts = validatorSelectionOf(effective.config)?.flatMap(({ contract }) => contract ?? []) ?? [];
  const isForValidators = ({ setting, message }: GenesisVerdict) =>
    setting === 'extraData' || contracts.some((contract) => message.includes(contract));
  return verdicts.filter((one) => one.verdict !== 'Risky' || !isForValidators(one));
}

/** Derives the genesis from the spec, the keys and the creation time, ignoring stored copies. */
function candidateGenesis(observation: Observation): GenesisResolution {
  return observation.consortium.spec.genesis.import ? importedGenesis(observation) : createdGenesis(observation);
}

function importedGenesis(observation: Observation): GenesisResolution {
  const read = readImport(observation);
  return read.kind === 'genesis' ? known(observation, read) : pending(read);
}

function createdGenesis(observation: Observation): GenesisResolution {
  const { consortium } = observation;
  const { spec } = consortium;
  const { algorithm } = spec.consensus;
  const create = spec.genesis.create;
  if (!create)
    return pending(stalled('genesis', reasons.GenesisInvalid, 'spec.genesis must set either create or import.'));
  if (algorithm === 'Raft') {
    return pending(
      stalled(
        'genesis',
        reasons.ConsensusUnsupported,
        'spec.consensus.algorithm is Raft, but the operator cannot create a Raft genesis. Use QBFT.',
      ),
    );
  }
  const addresses = validatorAddresses(observation);
  if (addresses.missing.length > 0) {
    return pending(
      waiting(
        'genesis',
        reasons.GenesisPending,
        `The genesis needs the keys of all validators. Missing: ${addresses.missing.join(', ')}.`,
      ),
    );
  }
  const genesis = createGenesis({
    ...spec.consensus,
    algorithm,
    chainId: spec.chainId,
    gasLimit: create.gasLimit,
    alloc: create.alloc,
    privacy: create.privacy,
    privacyEnhancements: create.privacyEnhancements,
    validators: addresses.known,
    createdAt: consortium.metadata.creationTimestamp ?? '',
  });
  const { json: text, sha256, configHash } = genesis;
  return {
    kind: 'known',
    text,
    sha256,
    configHash,
    chainId: spec.chainId,
    validators: [...addresses.known].sort(),
    verdicts: [],
    privacyEnhancements: create.privacyEnhancements,
    namedValidators: addresses.namedValidators,
  };
}

function validatorAddresses(observation: Observation): {
  known: string[];
  missing: string[];
  namedValidators: Record<string, string>;
} {
  const known: string[] = [];
  const namedValidators: Record<string, string> = {};
  const missing: string[] = [];
  for (const { organization, node, address } of observation.consortium.spec.validators) {
    const observed = hostedValidators(observation).find(
      (candidate) => candidate.organization === organization && candidate.name === node,
    );
    const found = address?.toLowerCase() ?? (observed && identityOf(observed)?.address);
    if (found) known.push(found);
    else missing.push(`${organization}/${node}`);
    if (found && node !== undefined) namedValidators[validatorName({ organization, node })] = found;
  }
  return { known, missing, namedValidators };
}

function pending(finding: Finding): GenesisResolution {
  return { kind: 'pending', finding };
}

export function genesisData(genesis: KnownGenesis): Record<string, string> {
  const namedValidators = renderGenesisValidators(genesis.namedValidators);
  return {
    'genesis.json': genesis.text,
    configHash: genesis.configHash,
    ...(namedValidators === undefined ? {} : { [GENESIS_VALIDATORS_KEY]: namedValidators }),
  };
}
