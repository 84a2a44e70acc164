/** Derives the Consortium's `spec.geth` from the command line where possible, and otherwise from blocks. */
import type { GethSettings } from '@quorum-operator/common/api/geth.ts';
import {
  consensusChanges,
  type EffectiveConfiguration,
} from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { type CommandLine, integerFlag, isSet } from './command-line.ts';
import { type Finding, unseen, warning } from './finding.ts';
import { type Block, RECENT_BLOCKS } from './observe.ts';

interface Derived {
  readonly geth: GethSettings;
  readonly findings: readonly Finding[];
}

interface Sources {
  readonly effective: EffectiveConfiguration;
  readonly blocks: readonly Block[];
  readonly commandLine: CommandLine | undefined;
  /** Whether the command line is a validator's. The miner flags of other nodes have no effect on blocks. */
  readonly isValidator: boolean;
}

/** Defaults of GoQuorum 24.4.1. */
const GAS_TARGET = 700_000_000n;
const GAS_CEILING = 800_000_000n;
const GAS_PRICE = 1_000_000_000n;
const BLOCK_PERIOD = 5n;
const REQUEST_TIMEOUT_MS = 10_000n;

export function gethSettings(sources: Sources): Derived {
  const parts = [blockPeriod(sources), requestTimeout(sources), gasLimits(sources), otherFlags(sources)];
  return {
    geth: Object.assign({}, ...parts.map(({ geth }) => geth)),
    findings: parts.flatMap(({ findings }) => findings),
  };
}

function blockPeriod({ effective, blocks, commandLine, isValidator }: Sources): Derived {
  if (!effective.fromFlags.includes('blockPeriodSeconds')) return { geth: {}, findings: [] };
  const until = consensusChanges(effective.config).find((change) => change.blockperiodseconds)?.block ?? Infinity;
  const slowWhenEmpty = effective.consensus.some((step) => step.block < until && step.emptyBlockPeriodSeconds);
  const gaps = blocks.flatMap(({ number, timestamp, transactions }, index) => {
    const parent = blocks[index - 1];
    const counts = parent?.number === number - 1 && number < until && (!slowWhenEmpty || transactions.length > 0);
    return counts ? Math.max(1, timestamp - parent.timestamp) : [];
  });
  const recent = Math.min(...gaps.slice(1 - RECENT_BLOCKS));
  const flag = isValidator ? integerFlag(commandLine, 'istanbul.blockperiod', BLOCK_PERIOD) : undefined;
  const period = Math.min(flag === undefined ? Infinity : Math.max(1, Number(flag)), recent);
  const remedy = "Give a validator's command line as --command-line.";
  if (period === Infinity) {
    const message = `Neither the genesis nor the blocks show the block period; 5 seconds is assumed. ${remedy}`;
    return { geth: {}, findings: [unseen('block-period', message)] };
  }
  const findings: Finding[] = [];
  if (flag === undefined)
    findings.push(
      unseen('block-period', `The block period of ${period} s is inferred from block timestamps. ${remedy}`),
    );
  else if (flag > period)
    findings.push(
      warning(
        'block-period',
        `The command line gives a block period of ${flag} s, but blocks are ${period} s apart. The manifests use ${period} s, because a node rejects blocks that are faster than its period.`,
      ),
    );
  if (Math.min(...gaps) < period)
    findings.push(
      warning(
        'block-period-history',
        `The first blocks are ${Math.min(...gaps)} s apart, less than the block period of ${period} s. A node that syncs from block 0 rejects them, so start new nodes from a copy of the data.`,
      ),
    );
  return { geth: { blockPeriodSeconds: period }, findings };
}

function requestTimeout({ effective, commandLine, isValidator }: Sources): Derived {
  if (!effective.fromFlags.includes('requestTimeoutSeconds')) return { geth: {}, findings: [] };
  const ms = isValidator ? integerFlag(commandLine, 'istanbul.requesttimeout', REQUEST_TIMEOUT_MS) : undefined;
  if (ms === undefined) {
    const message =
      "The genesis sets no request timeout and RPC does not show it; 10 seconds is assumed. Give a validator's command line as --command-line.";
    return { geth: {}, findings: [unseen('request-timeout', message)] };
  }
  const seconds = Math.max(1, Math.ceil(Number(ms) / 1000));
  const rounded = warning('request-timeout', `--istanbul.requesttimeout ${ms} ms is rounded up to ${seconds} s.`);
  return { geth: { requestTimeoutSeconds: seconds }, findings: seconds * 1000 === Number(ms) ? [] : [rounded] };
}

function gasLimits({ blocks, commandLine, isValidator }: Sources): Derived {
  const limits = blocks.slice(-RECENT_BLOCKS).map(({ gasLimit }) => BigInt(gasLimit));
  const [first = GAS_TARGET, last = GAS_TARGET] = [limits[0], limits.at(-1)];
  const steady = limits.every((limit) => limit === last);
  const range = (target: bigint, ceiling: bigint): GethSettings => ({
    gasTarget: String(target < ceiling ? target : ceiling),
    gasLimit: String(ceiling),
  });
  const target = integerFlag(commandLine, 'miner.gastarget', GAS_TARGET);
  const ceiling = integerFlag(commandLine, 'miner.gaslimit', GAS_CEILING);
  if (isValidator && target !== undefined && ceiling !== undefined) {
    // A target above both the ceiling and GoQuorum's minimum wins (CalcGasLimit in core/block_validator.go).
    const top = target > ceiling && target > GAS_TARGET ? target : ceiling;
    const contradicted = steady && limits.length > 1 && (last > top || (last < target && last < top));
    if (!contradicted) return { geth: range(target, top), findings: [] };
    const message = `Recent blocks have a gas limit of ${last}, which the command line does not produce. The manifests keep ${last}. Check that the command line is the current one.`;
    return { geth: range(last, last), findings: [warning('gas-limit', message)] };
  }
  // With the defaults, the limit falls to 700M and rises to at most 800M under load.
  const defaults = last === GAS_TARGET || (!steady && last > GAS_TARGET && (last < first || last <= GAS_CEILING));
  const trend = steady ? `is steady at ${last}` : `is drifting (${first} to ${last} in ${limits.length} blocks)`;
  const used = defaults ? "use GoQuorum's defaults, a target of 700M and a ceiling of 800M" : `fix it at ${last}`;
  const message = `The block gas limit ${trend}, so the manifests ${used}. Give a validator's command line as --command-line.`;
  return {
    geth: defaults ? range(GAS_TARGET, GAS_CEILING) : range(last, last),
    findings: [unseen('gas-limit', message)],
  };
}

function otherFlags({ effective: { config }, commandLine }: Sources): Derived {
  const priced = config.enableGasPriceBlock !== undefined || config.transitions?.some((one) => one.gasPriceEnabled);
  const price = integerFlag(commandLine, 'miner.gasprice', priced && isSet(commandLine, 'mine') ? GAS_PRICE : 0n);
  const gasCap = integerFlag(commandLine, 'rpc.gascap');
  const future = integerFlag(commandLine, 'allowedfutureblocktime');
  const message =
    'The network charges for gas, and its minimum gas price is unknown. Moved validators accept a price of 0. Give a command line with --miner.gasprice.';
  return {
    geth: {
      ...(price ? { minGasPrice: String(price) } : {}),
      ...(gasCap === undefined ? {} : { rpcGasCap: Number(gasCap) }),
      ...(isSet(commandLine, 'revertreason') ? { revertReasons: true } : {}),
      ...(future ? { allowedFutureBlockTimeSeconds: Number(future) } : {}),
    },
    findings: priced && price === undefined ? [unseen('gas-price', message)] : [],
  };
}
