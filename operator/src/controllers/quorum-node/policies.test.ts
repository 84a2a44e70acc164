import { expect, test } from 'vitest';
import { hsmSigner, observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { gatewayConfigSecret } from '../../domain/gateway/config.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { gatewayPlanOf, parentOf, podPlanOf } from './plan.ts';

const policies = [{ name: 'payments', everyone: true, maxValuePerDay: '1000' }];

/** Serializes everything whose change restarts the pod: the StatefulSet and the gateway's configuration. */
function template(spec: Record<string, unknown>): string {
  const observation = observe({
    node: quorumNode({ role: 'Member', signerRef: { name: 'alpha-signer' } }, { name: 'alpha-member' }),
    signer: hsmSigner(spec),
  });
  const secret = gatewayConfigSecret(parentOf(observation), gatewayPlanOf(observation));
  return JSON.stringify([secret, nodeStatefulSet(parentOf(observation), podPlanOf(observation, secret.metadata.name))]);
}

test('a change of signing policies leaves the pod template unchanged', () => {
  expect(template({ policies })).toBe(template({}));
  expect(template({})).toContain('alpha-signer-policies');
});
