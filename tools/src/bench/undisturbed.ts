import { readFileSync } from 'node:fs';

/** Fraction of steal time above which a measurement is repeated. */
const DISTURBED = 0.005;
const TRIES = 6;

interface CoreTime {
  /** Total CPU time in ticks. */
  readonly total: number;
  /** Ticks that the hypervisor gave to other virtual machines. */
  readonly stolen: number;
}

/** @param stat text of /proc/stat, proc(5) */
export function coreTime(stat: string): CoreTime {
  const ticks = stat
    .slice(0, stat.indexOf('\n'))
    .split(/ +/)
    .slice(1, 9) // guest time is already included in user time
    .map(Number);
  return { total: ticks.reduce((sum, each) => sum + each, 0), stolen: ticks[7] ?? 0 };
}

/**
 * Repeats a measurement while steal time is high, because other virtual machines then distort latencies. Linux only.
 * @returns the first undisturbed result, or else the least disturbed one
 */
export async function undisturbed<Result>(
  measure: () => Promise<Result>,
  log: (line: string) => void,
  now = () => coreTime(readFileSync('/proc/stat', 'utf8')),
): Promise<Result> {
  let best: { result: Result; part: number } | undefined;
  for (let time = 1; time <= TRIES; time++) {
    const before = now();
    const result = await measure();
    const after = now();
    const part = (after.stolen - before.stolen) / Math.max(1, after.total - before.total);
    if (best === undefined || part < best.part) best = { result, part };
    if (part <= DISTURBED) break;
    log(`steal time was ${(part * 100).toFixed(0)} %: ${time === TRIES ? 'keeping the result' : 'measuring again'}`);
  }
  return best!.result;
}
