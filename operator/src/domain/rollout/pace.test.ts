import fc from 'fast-check';
import { expect, it } from 'vitest';
import { DOWNTIME_SECONDS, POLL_SECONDS, ranForWholeWindow, rollOutBlocks } from './pace.ts';
import type { OtherNode } from './rules.ts';
import { type RolloutInput, rollout, successor } from './rules.ts';
import { sealWindow } from './seals.ts';

const other = (name: string): OtherNode => ({
  name,
  namespace: '',
  role: 'Validator',
  serving: true,
  restarting: false,
  terminating: false,
  due: false,
});

/**
 * Simulates restarting every node once under the rollout rules. The chain produces a block each period whichever node
 * is down, and validators propose in rotation.
 * @returns the number of blocks until the last validator is back
 */
function rollOut(network: { validators: number; members: number; period: number }, downtime: number): number {
  const { validators, members, period } = network;
  const names = Array.from({ length: validators }, (_, index) => `v${index}`);
  const startedAt = new Map<string, number>();
  let time = 10 * sealWindow(validators) * period;
  const first = Math.floor(time / period);
  const head = () => Math.floor(time / period);
  /** A stopped validator misses its turn and proposes again once it has started. */
  const proposed = (name: string, from: number, to: number) => {
    for (let block = from; block <= to; block++) {
      if (names[block % validators] === name && block * period >= (startedAt.get(name) ?? 0)) return 1;
    }
    return 0;
  };
  const mayStop = (name: string, role: RolloutInput['role']) => {
    const from = head() - sealWindow(validators) + 1;
    const silent = names.filter((one) => proposed(one, from, head()) === 0);
    const late = [...startedAt].find(
      ([, start]) => !ranForWholeWindow({ fromTime: from * period }, new Date(start * 1000)),
    );
    const decision = rollout({
      role,
      pod: { uid: name, revision: 'outdated', ready: true, terminating: false, running: true },
      fresh: true,
      seals: {
        validators: names,
        silent,
        window: sealWindow(validators),
        ownSilent: silent.includes(name),
        silenceCounts: true,
        startedRecently: late?.[0],
      },
      others: names.filter((one) => one !== name).map(other),
      allowHalt: false,
    });
    return decision.kind === 'restart';
  };
  const restart = (name: string, isValidator: boolean) => {
    while (!mayStop(name, isValidator ? 'Validator' : 'Member')) time += POLL_SECONDS;
    time += downtime;
    if (isValidator) startedAt.set(name, time);
    const back = head();
    const counts = () =>
      successor({
        ready: true,
        fresh: true,
        networkSeals: true,
        headVerified: true,
        inValidatorSet: isValidator,
        followed: head() - back,
        proposed: proposed(name, back + 1, head()),
        silenceCounts: true,
        seconds: 0,
        readySeconds: 0,
        deadlineSeconds: 600,
      }).kind === 'done';
    while (!counts()) time += POLL_SECONDS;
  };
  for (let index = 0; index < members; index++) restart(`m${index}`, false);
  for (const name of names) restart(name, true);
  return Math.floor((startedAt.get(names.at(-1)!) ?? 0) / period) - first;
}

it('a simulated rollout finishes within the blocks that rollOutBlocks estimates', () => {
  const network = fc.record({
    validators: fc.integer({ min: 4, max: 25 }),
    members: fc.integer({ min: 0, max: 8 }),
    period: fc.integer({ min: 1, max: 30 }),
    timeout: fc.integer({ min: 1, max: 60 }),
  });
  fc.assert(
    fc.property(network, fc.integer({ min: 1, max: DOWNTIME_SECONDS }), ({ period, timeout, ...nodes }, downtime) => {
      const estimated = rollOutBlocks({ ...nodes, blockPeriodSeconds: period, requestTimeoutSeconds: timeout });
      expect(rollOut({ ...nodes, period }, downtime)).toBeLessThanOrEqual(estimated);
    }),
  );
});

/** Each restart takes 10 s, and every restart but the last is followed by a seal window. */
it.each([
  [7, 2, 238],
  [7, 5, 400],
  [10, 2, 424],
  [13, 5, 1270],
])('%i validators with a block period of %i s need at least %i s', (validators, period, seconds) => {
  const needed = seconds / period;
  expect(rollOut({ validators, members: 0, period }, 10)).toBeGreaterThanOrEqual(Math.floor(needed));
  const settings = { blockPeriodSeconds: period, requestTimeoutSeconds: 2 * period };
  expect(rollOutBlocks({ validators, members: 0, ...settings })).toBeGreaterThan(needed);
});
