import {
  type EffectiveConfiguration,
  effectiveConfiguration,
  PRIVACY_ENHANCEMENTS,
  type TimingFlags,
  withoutTesseraRequirement,
} from './effective-configuration.ts';
import { beneficiaryFees } from './gas-price.ts';
import { genesisRejections } from './genesis-rejections.ts';
import { type ChainConfig, DEFAULT_GAS_LIMIT, decodeGenesis, type GenesisDocument } from './genesis-schema.ts';
import { validatorContract } from './genesis-validators.ts';
import type { DecodeNotes, Rejection } from './go-json.ts';
import type { JsonObject } from './json-members.ts';
import { isProposerOrderStable } from './proposer-order.ts';
import { timingVerdicts } from './timing-verdicts.ts';
import { fatal, type GenesisVerdict, risky, safe } from './verdict.ts';

export type { GenesisVerdict };

/** The fields of `spec.geth` that change a verdict. */
export interface GenesisFlags extends TimingFlags {
  /** Decimal string. */
  readonly gasLimit?: string | undefined;
}

/** A block gas limit up to which a block is built within a block period (measured on small hosts). */
const GAS_LIMIT_SAFE = 100_000_000;

/** One mistake can repeat in every account of `alloc`. */
const MAX_NOTES = 20;

export const UNSUPPORTED = {
  Raft: 'Raft is not supported: it tolerates no faulty member, the operator manages validators through the QBFT and IBFT API, and GoQuorum cannot convert a Raft chain',
  Clique:
    'Clique is not supported: its blocks are not final, the operator manages validators through the QBFT and IBFT API, and GoQuorum cannot convert a Clique chain',
} as const;

/** Assesses a parsed genesis.json. `config`, `algorithm` and `validators` must come from `document`. */
export function assessGenesis(
  document: JsonObject,
  config: JsonObject,
  algorithm: EffectiveConfiguration['algorithm'],
  validators: readonly string[] | undefined,
  flags: GenesisFlags = {},
): GenesisVerdict[] {
  const notes: DecodeNotes = { rejected: [], ignored: [] };
  const genesis = decodeGenesis(document, '', notes) ?? {};
  const effective = effectiveConfiguration(config, flags);
  if (algorithm === 'Unknown') return [fatal('config', unsupportedConsensus(effective, notes))];
  const rejections = [...notes.rejected.slice(0, MAX_NOTES), ...genesisRejections(genesis, algorithm)];
  const others = [
    safe('config.chainId', 'differs from Ethereum mainnet'),
    safe('config', `consensus section ${effective.section}`),
    ...validatorVerdicts(effective, genesis, validators),
    ...timingVerdicts(effective, flags),
    gasLimit(Number(flags.gasLimit ?? genesis.gasLimit ?? DEFAULT_GAS_LIMIT)),
    ...featureVerdicts(effective),
  ];
  const ignored = notes.ignored.filter(
    (path) => path.startsWith('config.') && !others.some(({ setting }) => setting === path),
  );
  return [
    ...rejections.map(({ setting, message }) => fatal(setting, message)),
    ...others.filter((other) => !concerns(other.verdict === 'Safe' ? rejections : notes.rejected, other.setting)),
    ...ignored.sort().map((path) => risky(path, 'GoQuorum 24.4.1 ignores this key; it has no effect')),
  ];
}

const concerns = (rejections: readonly Rejection[], path: string): boolean =>
  rejections.some(({ setting }) => setting === path);

function unsupportedConsensus({ section }: EffectiveConfiguration, { ignored }: DecodeNotes): string {
  if (section === 'clique') return UNSUPPORTED.Clique;
  if (ignored.includes('config.ibft2'))
    return "IBFT 2.0 is not supported: it is Besu's protocol, which GoQuorum does not implement";
  return `the genesis has no qbft, ibft or istanbul section, as in a Raft network. ${UNSUPPORTED.Raft}`;
}

function validatorVerdicts(
  { config, algorithm }: EffectiveConfiguration,
  genesis: GenesisDocument,
  validators: readonly string[] | undefined,
): GenesisVerdict[] {
  const byContract = (setting: string, contract: string) =>
    risky(
      setting,
      `contract ${contract} selects the validators, so the operator's votes have no effect; change the set through the contract, and keep spec.validators equal to it`,
    );
  const [first, last] = [validatorContract(config, 0), validatorContract(config, Infinity)];
  if (first && validators) {
    if ((genesis.alloc?.get(first)?.code ?? '').length <= 2)
      return [fatal('alloc', `validator contract ${first} has no code, so nodes never seal`)];
    return last ? [byContract('extraData', last)] : [];
  }
  if (!validators?.length) return [fatal('extraData', `it contains no ${algorithm} validators, so nodes never seal`)];
  return [
    algorithm === 'IBFT' || isProposerOrderStable(validators)
      ? safe('extraData', `${validators.length} validators`)
      : risky(
          'extraData',
          `the proposer order of these ${validators.length} validators changes at their first restart, and some propose nothing until all have restarted; restart each once, one at a time`,
        ),
    ...(last ? [byContract('config.transitions', last)] : []),
  ];
}

function gasLimit(limit: number): GenesisVerdict {
  return limit > GAS_LIMIT_SAFE
    ? risky(
        'gasLimit',
        `with a gas limit of ${limit} (from the genesis or spec.geth.gasLimit), a full block can take longer to build than the block period, so empty blocks displace it; lower spec.geth.gasLimit together with the other members`,
      )
    : safe('gasLimit', `${limit}`);
}

function* featureVerdicts(effective: EffectiveConfiguration): Generator<GenesisVerdict> {
  const { config } = effective;
  const where = (key: keyof typeof config) => `config.${config[key] === undefined ? 'transitions' : key}`;
  const berlin = config.berlinBlock ?? config.yoloV3Block;
  yield berlin === undefined
    ? safe('config.berlinBlock', 'not set, so private calls that write storage work')
    : risky(
        'config.berlinBlock',
        `from block ${berlin}, a private call that writes storage crashes every party node; do not use private transactions after that block`,
      );
  yield* beneficiaryVerdicts(config);
  if (config.isMPS)
    yield fatal(
      'config.isMPS',
      'multiple private states are not supported: every node needs a Tessera with resident groups, and the operator runs one private state per node',
    );
  if (effective.requiresTessera) {
    const remedy =
      withoutTesseraRequirement(config) === config
        ? 'import members only, and leave the validators where they run'
        : `replace this key with the equivalent "transitions": [${JSON.stringify(PRIVACY_ENHANCEMENTS)}] before the first node starts`;
    yield risky(
      where('privacyEnhancementsBlock'),
      `no node starts without Tessera, and a Validator has none; ${remedy}`,
    );
  }
  if (config.privacyPrecompileBlock !== undefined || config.transitions?.some((one) => one.privacyPrecompileEnabled))
    yield risky(
      where('privacyPrecompileBlock'),
      'sending privacy marker transactions is not supported: nodes process those of other members, but the signer sends standard private transactions',
    );
  if (config.qip714Block !== undefined || config.transitions?.some((one) => one.enhancedPermissioningEnabled))
    yield risky(
      where('qip714Block'),
      'if the network uses contract permissioning, declare its permission-config.json in spec.permissionConfig',
    );
  if (effective.initializesOnce)
    yield risky(
      'config.transitions',
      'GoQuorum accepts no configuration change after a transition with 2FPlus1Enabled, so spec.transitions cannot be used',
    );
  if (!/^(fixed|validator)$/i.test(config.qbft?.beneficiaryMode ?? 'validator'))
    yield risky(
      'config.qbft.beneficiaryMode',
      'every transaction fails unless this is fixed or validator, or a transition has replaced it',
    );
  if (!config.isQuorum)
    yield risky('config.isQuorum', 'false: the chain follows plain Ethereum rules; do not use private transactions');
}

/**
 * For a private call, a party credits the fee to the beneficiary and every other node credits it to the proposer
 * (TransitionDb in core/state_transition.go), so their public states differ.
 */
function* beneficiaryVerdicts(config: ChainConfig): Generator<GenesisVerdict> {
  const fees = beneficiaryFees(config);
  if (!fees) return;
  const end = fees.lastBlock === Infinity ? 'on' : `to block ${fees.lastBlock}`;
  yield risky(
    fees.setting,
    `from block ${fees.firstBlock} ${end}, gas can have a price and fees go to a fixed beneficiary, so every party node rejects the block of a private call with a gas price and stops following the chain; do not use private transactions in those blocks`,
  );
}
