/**
 * Runs the operator's process against an API server and kube-controller-manager, with its RBAC and admission policies.
 * Each seed picks ten user actions. Even seeds act as a user whom admission exempts. These must hold afterwards, and
 * again after the missing resources are reapplied:
 *
 * - No key or claim changed unless its deletion was asked for.
 * - No foreign object changed.
 * - No height fell, and no record vanished from a status.
 * - The operator has stopped writing.
 * - Each resource has all of its children, or names a true cause.
 *
 * Pods never start, so votes and rollouts are not covered. The token Job and the nodes' reports are stand-ins. The file
 * runs 4 seeds when it is named, and 44 in the release tier.
 */
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlane } from '../test/model/control-plane.ts';
import { Sequence } from '../test/model/sequence.ts';

const { QUORUM_SEEDS, QUORUM_CHECKOUT = repository, QUORUM_NIGHTLY } = process.env;
const FIXED = [1, 3, 4, 15];
const MANY = Array.from({ length: 40 }, (_, index) => 101 + index);

/** The sequences of one batch run at the same time, and share an operator. */
function batches(seeds: number[]): number[][] {
  return [...Map.groupBy(seeds, (_, index) => Math.floor(index / 5)).values()];
}

function sequences(...seeds: number[]): void {
  const plane = new ControlPlane(QUORUM_CHECKOUT);
  beforeAll(() => plane.start(), 900_000);
  afterAll(() => plane.stop());

  it.concurrent.for(seeds)(
    'seed %i changes no key or foreign object, loses no record, stops writing, and leaves each resource complete or explained',
    { timeout: 900_000 },
    async (seed) => {
      const sequence = new Sequence(plane, seed);
      const violations = await sequence.run();
      // The release tier's journal keeps only the message.
      expect(violations, `\n${sequence.trace.join('\n')}\n${JSON.stringify(violations)}\n`).toEqual([]);
    },
  );

  it('no reconcile fails with a programming error', () => {
    const lines = plane.operatorLog();
    expect(lines.some((line) => line.includes('The operator has started'))).toBe(true);
    expect(lines.filter((line) => line.includes('programming error')).slice(0, 3)).toEqual([]);
  });
}

describe.each(batches(QUORUM_SEEDS?.split(',').map(Number) ?? FIXED))('random user actions from seed %i', sequences);
describe.skipIf(QUORUM_NIGHTLY !== '1').each(batches(MANY))(
  'random user actions from seed %i (QUORUM_NIGHTLY)',
  sequences,
);
