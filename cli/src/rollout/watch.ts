import { setTimeout as sleep } from 'node:timers/promises';
import { requireAwake } from '../cluster/hibernation.ts';
import { type Outcome, outcomeOf, type RolloutState } from './report.ts';

const POLL_MS = 2_000;

/**
 * Reads the rollout until it is complete or broken, and shows each state. The result must hold for two reads, because
 * a new operator and a StatefulSet take a moment to report on a change.
 * @param seconds time after which the watch gives up
 */
export async function watchRollout(
  read: () => Promise<RolloutState>,
  show: (state: RolloutState) => void,
  seconds: number,
  pollMs = POLL_MS,
): Promise<'complete' | 'broken' | 'timeout'> {
  const deadline = performance.now() + seconds * 1000;
  for (let before: Outcome | undefined; ; await sleep(pollMs)) {
    const state = await read();
    show(state);
    requireAwake(...state.consortiums.filter(({ spec }) => spec.hibernate));
    const outcome = outcomeOf(state);
    const isOver = outcome === 'complete' || outcome === 'broken';
    if (isOver && outcome === before) return outcome;
    if (!isOver && performance.now() >= deadline) return 'timeout';
    before = outcome;
  }
}
