import { expect, test } from 'vitest';
import { hsmSigner, observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { doorConfigSecret } from '../../domain/gateway/config.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { doorPlanOf, frameOf, podPlanOf } from './plan.ts';

const policies = [{ name: 'payments', everyone: true, maxValuePerDay: '1000' }];

/** What a restart of the pod follows from: its template, and the door's configuration that the template names. */
function template(spec: Record<string, unknown>): string {
  const observation = observe({
    node: quorumNode({ role: 'Member', signerRef: { name: 'alpha-signer' } }, { name: 'alpha-member' }),
    signer: hsmSigner(spec),
  });
  const secret = doorConfigSecret(frameOf(observation), doorPlanOf(observation));
  return JSON.stringify([secret, nodeStatefulSet(frameOf(observation), podPlanOf(observation, secret.metadata.name))]);
}

test('a change of policies restarts no pod: they are mounted, and nothing of them is in the template', () => {
  expect(template({ policies })).toBe(template({}));
  expect(template({})).toContain('alpha-signer-policies');
});
