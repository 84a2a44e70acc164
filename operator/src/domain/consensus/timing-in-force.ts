import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isDropped } from './forks.ts';
import type { SettingsFrom } from './import-settings.ts';

interface Timing {
  readonly blockPeriodSeconds: number;
  readonly requestTimeoutSeconds: number;
  /** If absent, the round timeout doubles without limit. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** If absent, empty blocks have the same period as other blocks. */
  readonly emptyBlockPeriodSeconds?: number | undefined;
}

type Step = Timing & { readonly block: number; readonly algorithm?: string | undefined };

/**
 * Returns the timing for the block after `block`: the genesis settings with all transitions up to there applied. An
 * imported genesis overrides `spec.consensus`.
 * @param block last known block; if undefined, the slowest current or future settings apply, so nothing counts as late
 * too early
 * @param ofGenesis settings of an imported genesis, if the status does not have them yet
 */
export function timingInForce(
  { spec, status }: Pick<Consortium, 'spec' | 'status'>,
  block?: number,
  ofGenesis: readonly SettingsFrom[] | undefined = status?.genesis?.consensus,
): Timing {
  const steps: Step[] = ofGenesis?.length ? [...ofGenesis] : [{ block: 0, ...spec.consensus }];
  // A transition keeps the settings that it omits.
  for (const fork of status?.transitions ?? []) if (!isDropped(fork)) steps.push({ ...steps.at(-1)!, ...fork });
  const times = (step: Step) => timesOf(step, step.algorithm ?? spec.consensus.algorithm);
  if (block !== undefined) return times(steps.findLast((step) => step.block <= block + 1) ?? steps[0]!);
  const passed = status?.transitions?.findLast((fork) => fork.passed)?.block ?? 0;
  return slowest(steps.filter((step) => step.block >= passed).map(times));
}

/** GoQuorum applies the empty period only if it exceeds the block period. IBFT ignores both it and the timeout cap. */
function timesOf(step: Step, algorithm: string): Timing {
  const { blockPeriodSeconds, requestTimeoutSeconds, maxRequestTimeoutSeconds, emptyBlockPeriodSeconds = 0 } = step;
  const times = { blockPeriodSeconds, requestTimeoutSeconds };
  if (algorithm === 'IBFT') return times;
  return {
    ...times,
    ...(maxRequestTimeoutSeconds === undefined ? {} : { maxRequestTimeoutSeconds }),
    ...(emptyBlockPeriodSeconds > blockPeriodSeconds ? { emptyBlockPeriodSeconds } : {}),
  };
}

function slowest(all: readonly Timing[]): Timing {
  const most = (of: (timing: Timing) => number) => Math.max(...all.map(of));
  const cap = most(({ maxRequestTimeoutSeconds = Number.POSITIVE_INFINITY }) => maxRequestTimeoutSeconds);
  const empty = most(({ emptyBlockPeriodSeconds = 0 }) => emptyBlockPeriodSeconds);
  return {
    blockPeriodSeconds: most((timing) => timing.blockPeriodSeconds),
    requestTimeoutSeconds: most((timing) => timing.requestTimeoutSeconds),
    ...(Number.isFinite(cap) ? { maxRequestTimeoutSeconds: cap } : {}),
    ...(empty > 0 ? { emptyBlockPeriodSeconds: empty } : {}),
  };
}
