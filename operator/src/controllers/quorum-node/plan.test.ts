import { expect, test } from 'vitest';
import { observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { parentOf, podPlanOf } from './plan.ts';
import { templateKey } from './rollout/roll-back.ts';
import { settingWarnings } from './setting-warnings.ts';

test('spec.gateway.resources reaches the gateway, is checked for typos, and counts as a new template after a rollback', () => {
  const observation = observe({ node: quorumNode({ gateway: { resources: { limits: { memory: '64Mi' } } } }) });
  const { spec } = nodeStatefulSet(parentOf(observation), podPlanOf(observation, 'config')).spec.template;
  expect(spec.initContainers?.[0]).toMatchObject({ name: 'door', resources: { limits: { memory: '64Mi' } } });
  expect(settingWarnings(observation).QuantityImplausible).toEqual([expect.stringContaining('spec.gateway.resources')]);
  expect(templateKey(observation)).not.toBe(templateKey(observe({ node: quorumNode() })));
});
