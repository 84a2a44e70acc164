import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { Hibernations, withoutObservations } from './hibernated.ts';
import type { Observations } from './observations.ts';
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

it('waits for missing pods after a hibernation, until they have started or five minutes have passed', () => {
  const running = passingObservations();
  const nodes = running.nodes.map((node) => ({ ...node, pod: { at: NOW, error: 'the pod does not exist' } }));
  const missing = (seconds: number) => ({ ...running, nodes, now: new Date(NOW.getTime() + seconds * 1000) });
  const awake = { metadata: { name: 'demo' }, spec: {} } as Consortium;
  const causes = (...rounds: Observations[]) => {
    const hibernations = new Hibernations();
    hibernations.cause({ ...awake, status: { hibernation: { phase: 'Stopped', since: '' } } }, missing(0));
    return rounds.map((observed) => hibernations.cause(awake, observed) !== undefined);
  };
  expect(causes(missing(299), missing(300))).toEqual([true, false]);
  expect(causes(missing(1), running, missing(2))).toEqual([true, false, false]);
});
