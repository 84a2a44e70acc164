import { expect, test } from 'vitest';
import { readConfig } from './config.ts';

const required = { OPERATOR_NAMESPACE: 'ledger', SIDECAR_IMAGE: 'sidecar' };
const inPod = 'search ledger.svc.corp.example svc.corp.example corp.example ec2.internal\nnameserver 10.0.0.10\n';

test.each([
  ['the search path of a pod', '', inPod, 'corp.example'],
  ['a search path with trailing dots', '', 'search\tledger.svc.k8s. svc.k8s. k8s.\n', 'k8s'],
  ['CLUSTER_DOMAIN in preference to the search path', 'other.example.', inPod, 'other.example'],
  ['the default when a host has its own svc. search entry', '', 'search svc.office.example\n', 'cluster.local'],
  ['the default when there is no resolv.conf', '', '', 'cluster.local'],
])('the cluster domain is taken from %s', (_, CLUSTER_DOMAIN, resolvConf, expected) => {
  expect(readConfig({ ...required, CLUSTER_DOMAIN }, resolvConf).clusterDomain).toBe(expected);
});

test('reads the optional pod defaults, DNS rules and OpenShift flag', () => {
  const podDefaults = { labels: { team: 'ledger' }, tolerations: [{ key: 'ledger', operator: 'Exists' }] };
  const dnsRules = [{ to: [{ ipBlock: { cidr: '10.0.0.53/32' } }], ports: [{ port: 5353, protocol: 'UDP' }] }];
  const set = { POD_DEFAULTS: JSON.stringify(podDefaults), DNS_RULES: JSON.stringify(dnsRules), OPENSHIFT: 'true' };
  expect(readConfig({ ...required, ...set })).toMatchObject({ podDefaults, dnsRules, openshift: true });
  expect(readConfig(required)).toMatchObject({ podDefaults: {}, dnsRules: [], openshift: false });
});

test.each([
  ['POD_DEFAULTS', '{labels', /POD_DEFAULTS: .*JSON/],
  ['POD_DEFAULTS', '{"labels":{"quorum-operator.io/role":"x"}}', /POD_DEFAULTS\.labels: .*reserved/],
  ['POD_DEFAULTS', '{"hostNetwork":true}', 'hostNetwork'],
  ['DNS_RULES', '[{"to":[]}]', 'DNS_RULES.0.to'],
  ['CLUSTER_DOMAIN', 'a..b', /CLUSTER_DOMAIN: .*DNS/],
])('%s=%s is refused', (name, value, message) => {
  expect(() => readConfig({ ...required, [name]: value })).toThrow(message);
});
