import { type ChainConfig, decodeConfig, type Transition } from './genesis-schema.ts';
import type { JsonObject } from './json-members.ts';

/** Consensus settings that apply from a block on. Times are in seconds. */
export interface SettingsFrom {
  readonly block: number;
  /** Set when a transition or `testQBFTBlock` has selected QBFT. */
  readonly algorithm?: 'QBFT' | undefined;
  readonly blockPeriodSeconds: number;
  /** If absent, empty blocks follow the block period. */
  readonly emptyBlockPeriodSeconds?: number | undefined;
  readonly requestTimeoutSeconds: number;
  /** If absent, the round timeout doubles without limit. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  readonly epochLength: number;
}

/** The values of `--istanbul.blockperiod` and `--istanbul.requesttimeout`. They apply where the genesis sets none. */
export interface TimingFlags {
  readonly blockPeriodSeconds?: number | undefined;
  readonly requestTimeoutSeconds?: number | undefined;
}

export interface EffectiveConfiguration {
  /**
   * Normalized, so that it is equal for a genesis.json, the database initialized from it, and `admin_nodeInfo` of a
   * node that runs on it.
   */
  readonly config: ChainConfig;
  /** The section that selects the consensus engine. Raft has none. */
  readonly section: 'clique' | 'istanbul' | 'ibft' | 'qbft' | undefined;
  /** The algorithm at block 0. */
  readonly algorithm: 'QBFT' | 'IBFT' | 'Unknown';
  /** The settings at block 0, then at each block where they change. */
  readonly consensus: readonly SettingsFrom[];
  /** The settings that flags decide at block 0, because the genesis does not. */
  readonly fromFlags: readonly (keyof TimingFlags)[];
  readonly privacyEnhancements: boolean;
  /** Whether geth exits at startup unless it is connected to Tessera. */
  readonly requiresTessera: boolean;
  /** Whether `geth init` fails on existing data. It compares `2FPlus1Enabled` of past transitions by pointer. */
  readonly initializesOnce: boolean;
}

/** `DefaultConfig` in GoQuorum's consensus/istanbul/config.go. */
const DEFAULTS = { blockPeriodSeconds: 5, requestTimeoutSeconds: 10, epochLength: 30_000 } as const;
const DEFAULT_TRANSACTION_KB = 64;
/** The contract size limit of a genesis that sets none. */
export const DEFAULT_CODE_KB = 24;

/**
 * Computes the configuration that GoQuorum 24.4.1 runs with: defaults applied, ignored keys dropped, transitions
 * resolved.
 * @param written `config` of a genesis.json, of a chain database, or of `admin_nodeInfo`
 */
export function effectiveConfiguration(written: JsonObject, flags: TimingFlags = {}): EffectiveConfiguration {
  const config = withDefaults(withSection(decodeConfig(written, 'config', { rejected: [], ignored: [] }) ?? {}));
  const section = (['clique', 'istanbul', 'ibft', 'qbft'] as const).find((name) => config[name]);
  const changes = consensusChanges(config);
  const consensus = resolve(changes, flags);
  const atStart = changes.filter(({ block }) => block === 0);
  const { transitions = [], privacyEnhancementsBlock } = config;
  const enhanced = transitions.filter((transition) => transition.privacyEnhancementsEnabled);
  const bft = section === 'qbft' ? 'QBFT' : (consensus[0]!.algorithm ?? 'IBFT');
  return {
    config,
    section,
    algorithm: section === undefined || section === 'clique' ? 'Unknown' : bft,
    consensus,
    fromFlags: [
      ...(atStart.some((change) => change.blockperiodseconds) ? [] : (['blockPeriodSeconds'] as const)),
      ...(atStart.some((change) => change.requesttimeoutseconds) ? [] : (['requestTimeoutSeconds'] as const)),
    ],
    privacyEnhancements: privacyEnhancementsBlock !== undefined || enhanced.length > 0,
    // The startup check only sees transitions that also mention the precompile (cmd/geth/config.go).
    requiresTessera:
      privacyEnhancementsBlock !== undefined ||
      enhanced.some((transition) => transition.privacyPrecompileEnabled !== undefined),
    initializesOnce: transitions.some((transition) => transition['2FPlus1Enabled'] !== undefined),
  };
}

export function selects({ algorithm }: Transition, name: 'ibft' | 'qbft'): boolean {
  return algorithm?.toLowerCase() === name;
}

/** A running node derives a missing consensus section from a transition at block 0, and reports it. */
function withSection(config: ChainConfig): ChainConfig {
  if (config.clique || config.istanbul) return config;
  for (const name of ['ibft', 'qbft'] as const) {
    if (config[name]) return config;
    const first = config.transitions?.findLast((transition) => transition.block === 0 && selects(transition, name));
    if (!first) continue;
    const { epochlength, blockperiodseconds, emptyblockperiodseconds, requesttimeoutseconds } = first;
    const timing = { epochlength, blockperiodseconds, emptyblockperiodseconds, requesttimeoutseconds };
    return { ...config, [name]: { ...timing, validatorcontractaddress: first.validatorcontractaddress } };
  }
  return config;
}

function withDefaults({ maxCodeSize, maxCodeSizeChangeBlock = 0, ...config }: ChainConfig): ChainConfig {
  const bft = (section: ChainConfig['qbft']) =>
    section && {
      ...section,
      epochlength: section.epochlength ?? DEFAULTS.epochLength,
      ceil2Nby3Block: section.ceil2Nby3Block ?? 0,
      emptyblockperiodseconds: section.emptyblockperiodseconds || undefined,
      maxRequestTimeoutSeconds: section.maxRequestTimeoutSeconds || undefined,
    };
  // Old databases store the limit as maxCodeSize. Nodes also report the current limit there, whichever setting defined
  // it.
  const legacyCodeSize =
    (maxCodeSize ?? DEFAULT_CODE_KB) !== DEFAULT_CODE_KB &&
    !config.transitions?.some((transition) => transition.contractsizelimit);
  return {
    ...config,
    petersburgBlock: config.petersburgBlock ?? config.constantinopleBlock,
    isQuorum: config.isQuorum ?? true,
    txnSizeLimit: config.txnSizeLimit ?? DEFAULT_TRANSACTION_KB,
    maxCodeSizeConfig:
      config.maxCodeSizeConfig ?? (legacyCodeSize ? [{ block: maxCodeSizeChangeBlock, size: maxCodeSize }] : undefined),
    istanbul: config.istanbul && { ...config.istanbul, epoch: config.istanbul.epoch ?? DEFAULTS.epochLength },
    ibft: bft(config.ibft),
    qbft: bft(config.qbft),
  };
}

/** Merges the consensus section, `testQBFTBlock` and the transitions into one list of transitions, ordered by block. */
export function consensusChanges({ istanbul, ibft, qbft, transitions = [] }: ChainConfig): Transition[] {
  const section = istanbul ? { epochlength: istanbul.epoch } : (ibft ?? qbft);
  return [{ ...section, block: 0 }, { block: istanbul?.testQBFTBlock, algorithm: 'qbft' }, ...transitions]
    .filter(({ block }) => Number.isSafeInteger(block))
    .sort((a, b) => a.block! - b.block!);
}

function resolve(changes: readonly Transition[], flags: TimingFlags): SettingsFrom[] {
  const { blockPeriodSeconds: blockperiodseconds, requestTimeoutSeconds: requesttimeoutseconds } = flags;
  const steps = [changed({ block: 0, ...DEFAULTS }, { blockperiodseconds, requesttimeoutseconds })];
  for (const change of changes) {
    const before = steps.at(-1)!;
    const after = changed(before, change);
    if (JSON.stringify(after) === JSON.stringify(before)) continue;
    if (change.block === before.block) steps.pop();
    steps.push({ ...after, block: change.block! });
  }
  return steps;
}

/** Applies a transition. A value of 0 removes the empty block period or the timeout cap. */
function changed(before: SettingsFrom, change: Transition): SettingsFrom {
  const empty = change.emptyblockperiodseconds ?? before.emptyBlockPeriodSeconds;
  const cap = change.maxRequestTimeoutSeconds ?? before.maxRequestTimeoutSeconds;
  // Go's uint64 holds more than the status schema does.
  const bounded = (value: number) => Math.min(value, Number.MAX_SAFE_INTEGER);
  return {
    block: before.block,
    ...(selects(change, 'qbft') || before.algorithm ? { algorithm: 'QBFT' } : {}),
    blockPeriodSeconds: bounded(change.blockperiodseconds ?? before.blockPeriodSeconds),
    ...(empty ? { emptyBlockPeriodSeconds: bounded(empty) } : {}),
    requestTimeoutSeconds: bounded(change.requesttimeoutseconds ?? before.requestTimeoutSeconds),
    ...(cap ? { maxRequestTimeoutSeconds: bounded(cap) } : {}),
    epochLength: bounded(change.epochlength ?? before.epochLength),
  };
}

/** Enables privacy enhancements from the start without requiring Tessera on validators. */
export const PRIVACY_ENHANCEMENTS = { block: 0, privacyEnhancementsEnabled: true } as const;

/**
 * Rewrites the chain rules in an equivalent form that lets a node start without Tessera. `geth init` accepts the change
 * on existing data, and the fork ID stays the same.
 * @returns `config` itself when there is no such form, because geth refuses a new transition before past ones
 */
export function withoutTesseraRequirement(config: ChainConfig): ChainConfig {
  if (config.privacyEnhancementsBlock !== 0 || config.transitions) return config;
  return { ...config, privacyEnhancementsBlock: undefined, transitions: [PRIVACY_ENHANCEMENTS] };
}
