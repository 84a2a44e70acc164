import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import { expect, it, vi } from 'vitest';
import { SelfTestRuns } from './self-test-runs.ts';

it('starts a new run despite a hanging one, and discards the late result', async () => {
  const ends: ((tests: SelfTests) => void)[] = [];
  let now = 0;
  const runs = new SelfTestRuns(
    () => new Promise((resolve) => ends.push(resolve)),
    () => now,
  );
  const became = (time: string | undefined) => vi.waitFor(() => expect(runs.latest()?.time).toBe(time));
  expect(runs.latest()).toBeUndefined();
  ends[0]!({ time: 'first' });
  await became('first');
  now += 310_000;
  runs.latest();
  now += 200_000;
  expect(runs.latest()?.time).toBe('first');
  expect(ends).toHaveLength(2);
  now += 200_000;
  runs.latest();
  expect(ends).toHaveLength(3);
  ends[2]!({ time: 'third' });
  await became('third');
  ends[1]!({ time: 'second' });
  await became('third');
});

it('reruns failed self-tests after 25 seconds', async () => {
  let fullRuns = 0;
  let now = 0;
  const runs = new SelfTestRuns(
    async (all) => {
      if (!all) return { time: 'quick', funds: { ok: true, shown: '' } };
      fullRuns += 1;
      return { time: String(fullRuns), funds: { ok: fullRuns > 1, shown: '' } };
    },
    () => now,
  );
  runs.latest();
  await vi.waitFor(() => expect(runs.latest()?.time).toBe('1'));
  now += 26_000;
  runs.latest();
  await vi.waitFor(() => expect(runs.latest()?.time).toBe('2'));
  now += 26_000;
  runs.latest();
  expect(fullRuns).toBe(2);
});

it('reruns the quick self-tests between full runs', async () => {
  const runs: boolean[] = [];
  let now = 0;
  let leaked = false;
  const good = { ok: true, shown: '' };
  const tests = new SelfTestRuns(
    async (all) => {
      runs.push(all);
      return { time: String(runs.length), passwords: { ok: !leaked, shown: '' }, ...(all ? { lowS: good } : {}) };
    },
    () => now,
  );
  tests.latest();
  await vi.waitFor(() => expect(tests.latest()?.passwords?.ok).toBe(true));
  leaked = true;
  now += 20_000;
  tests.latest();
  await vi.waitFor(() => expect(tests.latest()).toMatchObject({ time: '1', passwords: { ok: false }, lowS: good }));
  expect(runs).toEqual([true, false]);
});
