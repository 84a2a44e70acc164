import type { EffectiveConfiguration, SettingsFrom, TimingFlags } from './effective-configuration.ts';
import { type GenesisVerdict, risky, safe } from './verdict.ts';

/** Verdicts on the periods and timeouts that apply after the last transition. */
export function timingVerdicts(effective: EffectiveConfiguration, flags: TimingFlags): GenesisVerdict[] {
  const last = effective.consensus.at(-1)!;
  const qbft = (last.algorithm ?? effective.algorithm) === 'QBFT';
  const at = (key: string) => `config.${effective.section}.${key}`;
  const undeclared = effective.fromFlags.includes('blockPeriodSeconds') && flags.blockPeriodSeconds === undefined;
  return [
    undeclared
      ? risky(
          at('blockperiodseconds'),
          'the genesis sets no block period, so nodes use 5 seconds and reject faster blocks with "invalid timestamp"; set spec.geth.blockPeriodSeconds to the --istanbul.blockperiod of the network',
        )
      : blockPeriod(at('blockperiodseconds'), last),
    ...(qbft ? emptyBlockPeriod(at('emptyblockperiodseconds'), last) : []),
    requestTimeout(at('requesttimeoutseconds'), last),
    requestTimeoutCap(at('maxRequestTimeoutSeconds'), last, qbft),
  ];
}

const remedy = (field: string): string => `add an entry to spec.transitions with ${field}`;

function blockPeriod(setting: string, { blockPeriodSeconds }: SettingsFrom): GenesisVerdict {
  return blockPeriodSeconds === 1
    ? risky(setting, `1 second: under load, empty blocks can displace full ones; ${remedy('blockPeriodSeconds: 2')}`)
    : safe(setting, `${blockPeriodSeconds} seconds`);
}

function emptyBlockPeriod(setting: string, settings: SettingsFrom): GenesisVerdict[] {
  const { emptyBlockPeriodSeconds: empty = 0, blockPeriodSeconds, requestTimeoutSeconds: timeout } = settings;
  if (empty <= blockPeriodSeconds) return [];
  const wait =
    'with the long recommit interval that prevents halts, a transaction can wait that long whenever the pool was empty';
  const risk =
    timeout < empty
      ? `${empty} seconds, above requesttimeoutseconds ${timeout}: ${wait}, and with one validator down an idle chain needs several timeouts per block`
      : `${empty} seconds: ${wait}`;
  return [risky(setting, `${risk}; to disable it, ${remedy('emptyBlockPeriodSeconds: 1')}`)];
}

function requestTimeout(setting: string, settings: SettingsFrom): GenesisVerdict {
  const { requestTimeoutSeconds: timeout, blockPeriodSeconds: period } = settings;
  if (timeout >= 1000) {
    const intended = Math.max(period + 1, Math.round(timeout / 1000));
    return risky(
      setting,
      `${timeout} looks like milliseconds, but GoQuorum reads seconds: one failed proposer stops the chain that long; ${remedy(`requestTimeoutSeconds: ${intended}`)}`,
    );
  }
  return timeout <= period
    ? risky(
        setting,
        `${timeout} seconds, not above the block period ${period}: rounds change before a block is due; ${remedy(`requestTimeoutSeconds: ${2 * period}`)}`,
      )
    : safe(setting, `${timeout} seconds`);
}

function requestTimeoutCap(setting: string, settings: SettingsFrom, qbft: boolean): GenesisVerdict {
  const { maxRequestTimeoutSeconds: cap, requestTimeoutSeconds: timeout } = settings;
  const enough = `maxRequestTimeoutSeconds: ${Math.max(30, 5 * timeout)}`;
  const unbounded = 'the round timeout doubles without limit, so recovery can take as long as the halt did';
  if (!qbft) return risky(setting, `IBFT has no cap: ${unbounded}; ${remedy(`algorithm: QBFT and ${enough}`)}`);
  if (cap === undefined) return risky(setting, `not set: ${unbounded}; ${remedy(enough)}`);
  return cap < 5 * timeout
    ? risky(
        setting,
        `${cap} seconds, below five times requesttimeoutseconds ${timeout}: validators may never reach the same round; ${remedy(enough)}`,
      )
    : safe(setting, `${cap} seconds`);
}
