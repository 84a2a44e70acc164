/** Spreads long computations over turns of the event loop, so that other requests are served between their steps. */
import { setImmediate as nextTurn } from 'node:timers/promises';

const TURN_MS = 20;

/** Shared by all callers, because the calls of one batch run in the same turn. */
let turn: { readonly endsAt: number; readonly next: Promise<unknown> } | undefined;

/** Runs one step, in a later turn if earlier steps have used up this one. */
export async function paced<T>(step: () => T): Promise<T> {
  while (turn !== undefined && performance.now() > turn.endsAt) await turn.next;
  turn ??= {
    endsAt: performance.now() + TURN_MS,
    next: nextTurn().then(() => {
      turn = undefined;
    }),
  };
  return step();
}

export async function mapPaced<T, R>(items: Iterable<T>, step: (item: T) => R): Promise<R[]> {
  const results: R[] = [];
  for (const item of items) results.push(await paced(() => step(item)));
  return results;
}
