import { readFileSync } from 'node:fs';

/** Part of the cores' time that the hypervisor may give to other machines before a measurement is made again. */
const DISTURBED = 0.005;
const TRIES = 6;

interface CoreTime {
  /** All of it, ticks. */
  readonly total: number;
  /** What this machine wanted and others had, ticks. */
  readonly stolen: number;
}

/** @param stat text of /proc/stat, proc(5) */
export function coreTime(stat: string): CoreTime {
  const ticks = stat
    .slice(0, stat.indexOf('\n'))
    .split(/ +/)
    .slice(1, 9) // guests are in user time already
    .map(Number);
  return { total: ticks.reduce((sum, each) => sum + each, 0), stolen: ticks[7] ?? 0 };
}

/**
 * Measures again while other virtual machines had the cores in between: a latency seen then is theirs. Linux alone tells.
 * @returns the first that was not disturbed, else the one that was the least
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
