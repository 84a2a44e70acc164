import { expect, it } from 'vitest';
import { type RunningChain, reportTransitions } from './health-transitions.ts';

const record = {
  block: 100,
  blockPeriodSeconds: 5,
  requestTimeoutSeconds: 10,
  maxRequestTimeoutSeconds: 50,
  passed: false,
};
const entry = { block: 100, blockperiodseconds: 5, requesttimeoutseconds: 10, maxRequestTimeoutSeconds: 50 };

/** Reports on a chain of 5-second blocks, in which only block `fast` follows its parent after 2 seconds. */
async function report(fast: number, change: Partial<RunningChain> = {}) {
  const header = async (block: number) => ({ time: 5 * block - (block >= fast ? 3 : 0), round: 0 });
  const [first] = await reportTransitions([record], {
    transitions: [entry],
    head: 900,
    rejected: [],
    header,
    ...change,
  });
  return first;
}

it('reports a transition as configured only if geth has the same settings', async () => {
  expect(await report(0)).toMatchObject({ block: 100, configured: true, reached: true });
  expect(await report(0, { transitions: [{ ...entry, blockperiodseconds: 4 }] })).toMatchObject({ configured: false });
  expect(await report(0, { head: 99 })).toEqual({
    block: 100,
    digest: expect.any(String),
    configured: true,
    reached: false,
  });
});

it.each([
  ['just after the transition', 103, {}, 2],
  ['before the transition', 99, { rejected: [99] }, 5],
  ['that another node rejects', 500, { rejected: [500] }, 2],
  ['under a later transition', 500, { rejected: [500], transitions: [entry, { block: 400 }] }, 5],
])('the shortest period with a fast block %s', async (_, fast, change, seconds) => {
  expect((await report(fast, change))?.shortestPeriodSeconds).toBe(seconds);
});
