import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { endpointOf } from './exposure.ts';
import { withClassCondition, withSettings } from './external-service.ts';

const type = 'LoadBalancer';
const service = (spec: object = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'a-p2p-external', namespace: 'n' },
  spec: { type, ...spec },
});
const requested = withSettings(service(), { type, loadBalancerClass: 'a' });
const byWebhook = service({ loadBalancerClass: 'a' });

test.each([
  ['a new Service', undefined, 'a', 'a', false],
  ['a NodePort Service', service({ type: 'NodePort' }), 'a', 'a', false],
  ['the same class', requested, 'a', 'a', false],
  ['a changed class', requested, 'b', 'a', true],
  ['a class that is removed', requested, undefined, 'a', true],
  ['a class that is added', service(), 'a', undefined, true],
  ["a webhook's class", byWebhook, undefined, undefined, false],
  ["a webhook's class that is then requested", byWebhook, 'a', 'a', false],
  ["a requested class that differs from a webhook's", byWebhook, 'b', undefined, true],
])(
  'keeps loadBalancerClass immutable and reports conflicts for %s',
  (_, live, loadBalancerClass, applied, reported) => {
    const settings = { type, loadBalancerClass };
    expect(withSettings(service(), settings, live).spec!.loadBalancerClass).toBe(applied);
    expect(withClassCondition([], { settings, live }, 1, new Date(0))).toHaveLength(reported ? 1 : 0);
  },
);

test.each([
  [['IPv4', 'IPv6'], '192.0.2.1'],
  [['IPv6', 'IPv4'], '2001:db8::1'],
])('a load balancer with families %s is published as %s', (ipFamilies, host) => {
  expect(withSettings(service(), { type, ipFamilyPolicy: 'PreferDualStack' }).spec!.ipFamilyPolicy).toBe(
    'PreferDualStack',
  );
  const ingress = [{ ip: '2001:db8::1' }, { ip: '192.0.2.1' }];
  const live = { ...service({ ipFamilies }), status: { loadBalancer: { ingress } } };
  expect(endpointOf({ name: 'a', what: 'node', port: 1, exposure: { type }, service: live })).toMatchObject({ host });
});
