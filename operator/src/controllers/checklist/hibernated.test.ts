import { expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { withoutObservations } from './hibernated.ts';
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
