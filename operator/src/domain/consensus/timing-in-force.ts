import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { SettingsFrom } from './import-settings.ts';

/** In seconds. */
interface Timing {
  readonly blockPeriodSeconds: number;
  readonly requestTimeoutSeconds: number;
  /** Absent: the time-out of rounds doubles without end. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
  /** Absent: empty blocks come as soon as full ones. */
  readonly emptyBlockPeriodSeconds?: number | undefined;
}

/** Settings from a block on, whoever wrote them down. */
type Step = Timing & { readonly block: number; readonly algorithm?: string | undefined };

/**
 * The times that hold for the block after the given one: those of the genesis, changed by each transition up to there. An imported genesis has its own,
 * whatever `spec.consensus` says.
 * @param block last known block; undefined: the slowest of all that are or will be in force, by which nothing is called late too early
 * @param ofGenesis settings of an imported genesis, where the status does not have them yet
 */
export function timingInForce(
  { spec, status }: Pick<Consortium, 'spec' | 'status'>,
  block?: number,
  ofGenesis: readonly SettingsFrom[] | undefined = status?.genesis?.consensus,
): Timing {
  const steps: Step[] = ofGenesis?.length ? [...ofGenesis] : [{ block: 0, ...spec.consensus }];
  // What a transition leaves out stays as it was.
  for (const fork of status?.transitions ?? []) steps.push({ ...steps.at(-1)!, ...fork });
  const times = (step: Step) => timesOf(step, step.algorithm ?? spec.consensus.algorithm);
  if (block !== undefined) return times(steps.findLast((step) => step.block <= block + 1) ?? steps[0]!);
  const passed = status?.transitions?.findLast((fork) => fork.passed)?.block ?? 0;
  return slowest(steps.filter((step) => step.block >= passed).map(times));
}

/** GoQuorum has an empty period only where it is longer than the other one, and with IBFT neither that nor a cap, whatever is written. */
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
