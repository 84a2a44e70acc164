import { expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { causeEventsOf } from './events.ts';
import { afterWaking, withoutObservations } from './hibernated.ts';
import { reportOf, statusOf, withPending } from './report.ts';

it('keeps no Pass that rests on an observation, not even from the previous report, and gives one cause', () => {
  const before = evaluate(passingObservations());
  const rows = withPending(withoutObservations(before, 'demo'), reportOf(before, NOW), NOW);
  expect(rows.filter(({ verdict }) => verdict.verdict === 'Pass')).toEqual([]);
  const { failing, unknown, attested, causes } = statusOf(rows);
  expect(attested).toBeGreaterThan(0);
  expect(failing).toBe(unknown);
  expect(causes).toHaveLength(1);
});

it('warns of a missing pod only from the second round after waking', () => {
  const observed = passingObservations();
  const nodes = observed.nodes.map((node) => ({ ...node, pod: { at: NOW, error: 'the pod does not exist' } }));
  const rows = evaluate({ ...observed, nodes });
  const asleep = reportOf(withoutObservations(rows, 'demo'), NOW);
  const first = reportOf(afterWaking(rows, 'demo', asleep), NOW, asleep);
  const second = reportOf(afterWaking(rows, 'demo', first), NOW, first);
  const warns = (...reports: Parameters<typeof causeEventsOf>) =>
    causeEventsOf(...reports).some(({ note }) => note.type === 'Warning');
  expect([warns(asleep, first), warns(first, second)]).toEqual([false, true]);
});
