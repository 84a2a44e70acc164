import { gatewayConfigSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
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

test('a change of signing policies or payees leaves the pod template unchanged', () => {
  expect(template({ policies, payees: [{ name: 'Acme', address: `0x${'11'.repeat(20)}` }] })).toBe(template({}));
  expect(template({})).toContain('alpha-signer-policies');
});

test('the gateway is configured for the page only if the signer has spec.page', () => {
  const configOf = (spec: Record<string, unknown>) => JSON.parse(atob(JSON.parse(template(spec))[0].data['door.json']));
  const issuer = 'https://login.example:8443/realms/alpha';
  const page = { issuer, clientId: 'pay', scopes: ['groups'], audience: 'api', tokenOrigin: 'https://auth.example' };
  const issuers = [{ issuer, jwksConfigMapRef: { name: 'users-jwks' } }];
  expect(gatewayConfigSchema.shape.page.parse(configOf({ issuers, page }).page)).toEqual(page);
  expect(configOf({ issuers })).not.toHaveProperty('page');
});
