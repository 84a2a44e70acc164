import type * as k8s from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject, Namespaced } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { readConfig } from '@quorum-operator/operator/base/config.ts';
import { describe, expect, test } from 'vitest';
import { checkDns } from './dns.ts';
import { checkNetwork } from './network.ts';
import type { Installation, Observation } from './observe.ts';
import { checkOperator, checkPlatform, checkVersion, platformsOf } from './platform.ts';
import type { Result } from './result.ts';
import { checkStorage } from './storage.ts';

type Facts = Partial<Observation>;
type Labels = Record<string, string>;
type Row = [title: string, facts: Facts[], expected: string[]];

const DENIED = { failure: 'You lack permission.' };
const NONE = { value: [] };

const node = (labels: Labels = {}, name = 'host', providerID = ''): Facts => ({
  nodes: { value: [partial<k8s.KubeNode>({ metadata: { name, labels }, spec: { providerID } })] },
});

const apiService = (clusterIP: string, targetPort = 443): Facts => ({
  apiService: { value: partial<k8s.Service>({ spec: { clusterIP, ports: [{ targetPort }] } }) },
});

const agent = (name: string, args: string[] = [], desiredNumberScheduled = 2, numberReady = 2): k8s.DaemonSet =>
  partial({
    metadata: { name },
    spec: { template: { spec: { hostNetwork: true, containers: [{ args }] } } },
    status: { desiredNumberScheduled, numberReady },
  });

const running = (...value: k8s.DaemonSet[]): Facts => ({ daemonSets: { value } });

function egress(port: number, cidr?: string): Pick<Installation, 'policy'> {
  const rule = { ports: [{ port }], to: cidr ? [{ ipBlock: { cidr } }] : undefined };
  return { policy: { value: partial<k8s.NetworkPolicy>({ spec: { egress: [rule] } }) } };
}

function installed(env: Labels = {}, change: Partial<Installation> = {}): Facts {
  const config = readConfig({ OPERATOR_NAMESPACE: 'ops', SIDECAR_IMAGE: 'sidecar', ...env });
  return { installation: { value: { config, availableReplicas: 1, roles: NONE, ...egress(443), ...change } } };
}

function cluster(...facts: Facts[]): Observation {
  const absent = { value: undefined };
  const lists = { daemonSets: NONE, storageClasses: NONE, csiDrivers: NONE, claims: NONE, budgets: NONE };
  const base = { version: 'v1.34.1', apiGroups: [], installation: absent, dns: absent, vpcCni: absent, ...lists };
  return Object.assign(base, node(), apiService('10.100.0.1'), ...facts);
}

const verdicts = (results: Result[]): string[] => results.map(({ status, reason }) => `${status} ${reason}`);
const suggested = (results: Result[]): unknown => results.flatMap(({ settings = [] }) => settings)[0]?.value;

const EKS = { version: 'v1.33.5-eks-113cf36' };
const AUTO_MODE = { ...EKS, ...node({ 'eks.amazonaws.com/compute-type': 'auto' }) };
const GKE = { version: 'v1.33.4-gke.1245000' };
const AKS = node({ 'kubernetes.azure.com/cluster': 'MC_ledger' });
const RANCHER = { apiGroups: ['management.cattle.io'] };
const OPENSHIFT = { apiGroups: ['security.openshift.io'] };

test.each([
  ['v1.31.9-eks-1', 'Problem'],
  ['v1.4.0', 'Problem'],
  ['v1.32.0-rc.1', 'OK'],
  ['v1.100.2+rke2r1', 'OK'],
  ['v0.0.0-master', 'Unknown'],
])('version %s is %s', (version, status) => {
  expect(checkVersion(cluster({ version }))).toMatchObject([{ status }]);
});

test('no check says OK or reports a finding about what it cannot read', () => {
  const { version, apiGroups, ...readings } = cluster();
  const blind = cluster(...Object.keys(readings).map((key) => ({ [key]: DENIED })));
  for (const check of [checkOperator, checkPlatform, checkStorage, checkNetwork, checkDns])
    expect(new Set(check(blind).map(({ status }) => status)), check.name).toEqual(new Set(['Unknown']));
});

describe('platform', () => {
  test.each<Row>([
    ['upstream', [], []],
    ['Auto Mode', [AUTO_MODE], ['EKS', 'EKS Auto Mode']],
    ['idle Auto Mode', [EKS, { nodes: NONE, apiGroups: ['eks.amazonaws.com'] }], ['EKS', 'EKS Auto Mode']],
    ['EKS with leftover CRDs', [EKS, { apiGroups: ['eks.amazonaws.com'] }], ['EKS']],
    ['GKE Standard', [GKE, { apiGroups: ['auto.gke.io'] }], ['GKE']],
    ['Autopilot', [GKE, node({}, 'gk3-ledger-pool-1')], ['GKE', 'GKE Autopilot']],
    ['AKS under Rancher', [AKS, RANCHER], ['AKS', 'Rancher']],
    ['OpenShift on Azure', [OPENSHIFT, node({}, 'a', 'azure:///a')], ['OpenShift']],
    ['kind', [node({}, 'a', 'kind://docker/kind/a')], ['kind']],
  ])('detects %s', (_, facts, expected) => expect(platformsOf(cluster(...facts))).toEqual(expected));

  const omitZero = installed({ OMIT_ZERO_BUDGETS: 'true' });
  const budget = (maxUnavailable: number | undefined, disruptionsAllowed: number, observedGeneration = 2): Facts => ({
    budgets: {
      value: [
        partial<k8s.PodDisruptionBudget>({
          metadata: { generation: 2 },
          spec: { maxUnavailable },
          status: { disruptionsAllowed, observedGeneration },
        }),
      ],
    },
  });

  test.each<Row>([
    ['Rancher before installation', [RANCHER], ['Warning RancherPermissionMissing']],
    ['Rancher without its value', [RANCHER, installed()], ['Problem RancherPermissionMissing']],
    ['Rancher with unreadable roles', [RANCHER, installed({}, { roles: DENIED })], ['Unknown NotReadable']],
    ['OpenShift without its value', [OPENSHIFT, installed()], ['Problem SccMissing']],
    ['OpenShift with its value', [OPENSHIFT, installed({ OPENSHIFT: 'true' })], []],
    ['OpenShift with unreadable values', [OPENSHIFT, { installation: DENIED }], ['Unknown NotReadable']],
    ['GKE before installation', [GKE], ['Warning AuthenticatedGroupBinding']],
    ['GKE after installation', [GKE, installed()], []],
    ['AKS without its value', [AKS, installed()], ['Problem UpgradesBlocked']],
    ['AKS with its value', [AKS, omitZero, budget(undefined, 0)], []],
    ['AKS with a suspended node', [AKS, omitZero, budget(0, 0)], ['Warning ZeroBudgetRemains']],
    ['a closed budget that allows evictions', [AKS, omitZero, budget(undefined, 1)], ['Problem BudgetOpen']],
    ['a budget that has just closed', [AKS, omitZero, budget(undefined, 1, 1)], []],
  ])('judges %s', (_, facts, expected) => {
    expect(verdicts(checkPlatform(cluster(...facts)))).toEqual(['OK PlatformDetected', ...expected]);
  });
});

describe('storage', () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const good = {
    metadata: { name: 'fast', annotations },
    provisioner: 'csi.example',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  };
  const classes = (...changes: Partial<k8s.StorageClass>[]): Facts => ({
    storageClasses: { value: changes.map((change) => partial<k8s.StorageClass>({ ...good, ...change })) },
  });
  const claim = (storageClassName?: string): Facts => ({
    claims: { value: [partial<k8s.PersistentVolumeClaim>({ spec: { storageClassName } })] },
  });
  const noDefault = classes({ metadata: { name: 'fast' } });
  const gp2 = classes({ provisioner: 'kubernetes.io/aws-ebs' });
  const ebs = { csiDrivers: { value: [partial<KubeObject>({ metadata: { name: 'ebs.csi.aws.com' } })] } };
  const newer = { metadata: { name: 'new', annotations, creationTimestamp: '2026-01-01T00:00:00Z' } };

  test.each<Row>([
    ['a suitable default', [classes({})], ['OK StorageClassSuitable']],
    ['no default', [noDefault], ['Problem NoDefaultStorageClass']],
    ['no default, if the networks name a class', [noDefault, claim('fast')], ['OK StorageClassSuitable']],
    ['no default, and a claim that waits for one', [noDefault, claim()], ['Problem NoDefaultStorageClass']],
    ['no default, and unreadable claims', [noDefault, installed(), { claims: DENIED }], ['Unknown NotReadable']],
    ['a misspelt class', [classes({}), claim('fats')], ['Problem StorageClassMissing']],
    ['the newer default', [classes({}, { ...newer, volumeBindingMode: 'Immediate' })], ['Warning ImmediateBinding']],
    ['fixed sizes', [classes({ allowVolumeExpansion: false })], ['Warning NoVolumeExpansion']],
    ['local volumes', [classes({ provisioner: 'kubernetes.io/no-provisioner' })], ['Warning NoProvisioner']],
    ['gp2 without its driver', [gp2], ['Problem CsiDriverMissing']],
    ['gp2 with its driver', [gp2, ebs], ['OK StorageClassSuitable']],
    ['gp2 with unreadable drivers', [gp2, { csiDrivers: DENIED }], ['Unknown NotReadable']],
  ])('judges %s', (_, facts, expected) => expect(verdicts(checkStorage(cluster(...facts)))).toEqual(expected));

  test('checks only the class that the user chose', () => {
    expect(verdicts(checkStorage(cluster(noDefault, claim('other')), 'fast'))).toEqual(['OK StorageClassSuitable']);
  });
});

describe('network', () => {
  const controller = {
    vpcCni: { value: partial<k8s.ConfigMap>({ data: { 'enable-network-policy-controller': 'true' } }) },
  };
  const awsNode = (enabled: boolean): k8s.DaemonSet => agent('aws-node', [`--enable-network-policy=${enabled}`]);
  const [ON, OFF] = ['OK PluginDetected', 'Problem PoliciesDisabled'] as const;
  const ranges = (cidr: string): Facts => installed({}, egress(443, cidr));

  test.each<Row>([
    ['an unknown plugin', [running(agent('constructor'))], ['Unknown PluginUnknown']],
    ['Flannel', [running(agent('kube-flannel-ds'))], [OFF]],
    ['Cilium with a failing pod', [running(agent('cilium', [], 2, 1))], ['Warning PluginNotReady']],
    ['the VPC CNI by default', [EKS, running(awsNode(false))], [OFF]],
    ['the VPC CNI without the controller', [EKS, running(awsNode(true))], [OFF]],
    ['the VPC CNI with policies', [EKS, controller, running(awsNode(true))], [ON]],
    ['the VPC CNI with Calico', [EKS, running(awsNode(false), agent('calico-node'))], [ON]],
    ['Auto Mode by default', [AUTO_MODE], [OFF]],
    ['Auto Mode with an unreadable ConfigMap', [AUTO_MODE, { vpcCni: DENIED }], ['Unknown NotReadable']],
    ['Auto Mode beside an open node group', [AUTO_MODE, controller, running(awsNode(false))], [ON, OFF]],
    ['AKS without an engine', [node({ 'kubernetes.azure.com/network-policy': 'none' })], [OFF]],
    ['GKE with Calico on no node', [GKE, running(agent('calico-node', [], 0, 0))], [OFF]],
    ['GKE without nodes', [GKE, { nodes: NONE }], ['Unknown PluginUnknown']],
    ['Dataplane V2', [GKE, running(agent('anetd')), installed()], [ON]],
    ['Dataplane V2 with ranges', [GKE, running(agent('anetd')), ranges('10.0.0.0/8')], [ON, 'Warning ApiServerRanges']],
    ['EKS with ranges that have the cluster IP', [AUTO_MODE, controller, ranges('10.0.0.0/8')], [ON]],
    ['EKS with other ranges', [AUTO_MODE, controller, ranges('10.0.0.0/16')], [ON, 'Problem ApiServerAddressBlocked']],
  ])('judges %s, and never claims enforcement', (_, facts, expected) => {
    expect(verdicts(checkNetwork(cluster(...facts)))).toEqual([...expected, 'Unknown EnforcementNotTested']);
  });

  test("names the API server's port until the operator's policy allows it", () => {
    const states = [{}, installed(), installed({}, egress(8443)), installed({}, { policy: { value: undefined } })];
    const values = states.map((state) => suggested(checkNetwork(cluster(apiService('10.96.0.1', 8443), state))));
    expect(values).toEqual([[443, 8443], [443, 8443], undefined, undefined]);
  });
});

describe('DNS', () => {
  function dns(labels: Labels, containerPort = 53, namespace = 'kube-system', status = 'True'): Facts {
    const service = partial<Namespaced<k8s.Service>>({
      metadata: { namespace },
      spec: { selector: labels, ports: [{ port: 53, targetPort: 'dns' }] },
    });
    const pod = partial<k8s.Pod>({
      metadata: { labels: { ...labels, 'pod-template-hash': 'a' } },
      spec: { containers: [{ ports: [{ name: 'dns', containerPort }] }] },
      status: { conditions: [{ type: 'Ready', status }] },
    });
    return { dns: { value: { service, pods: [pod] } } };
  }
  const kubeDns = { 'k8s-app': 'kube-dns' };
  const cache = (addresses: string): k8s.DaemonSet => agent('node-local-dns', ['-localip', addresses]);

  test.each<Row>([
    ['CoreDNS', [dns(kubeDns)], ['OK DnsAllowed']],
    [
      'OpenShift',
      [dns({ 'dns.operator.openshift.io/daemonset-dns': 'default' }, 5353, 'openshift-dns')],
      ['OK DnsAllowed'],
    ],
    ['pods that are not ready', [dns(kubeDns, 53, 'kube-system', 'False')], ['Problem DnsNotReady']],
    ['no Service', [], ['Unknown DnsUnknown']],
    ['other labels', [dns({ app: 'dns' }), installed()], ['Problem DnsBlocked']],
    ['other labels and unreadable values', [dns({ app: 'dns' }), { installation: DENIED }], ['Unknown NotReadable']],
    ['a cache at its default address', [running(cache('169.254.20.10'))], ['OK DnsAllowed']],
    ['a cache under Cilium', [running(cache('169.254.20.10'), agent('cilium'))], ['Unknown HostDnsWithCilium']],
  ])('judges %s', (_, facts, expected) => expect(verdicts(checkDns(cluster(...facts)))).toEqual(expected));

  const to = (cidr: string): object => ({ to: [{ ipBlock: { cidr } }] });

  test.each<[string, Facts, object]>([
    ['other labels', dns({ app: 'dns' }), { to: [{ podSelector: { matchLabels: { app: 'dns' } } }] }],
    ['another port', dns(kubeDns, 8053), { ports: [{ port: 8053 }, { port: 8053 }] }],
    ['Auto Mode', AUTO_MODE, to('10.100.0.10/32')],
    ['Auto Mode with IPv6', { ...AUTO_MODE, ...apiService('fd12::1') }, to('fd12::a/128')],
    ['AKS LocalDNS', node({ 'kubernetes.azure.com/localdns-state': 'enabled' }), to('169.254.10.11/32')],
    ['a cache on the Service IP', running(cache('169.254.20.10,10.96.0.10')), to('10.96.0.10/32')],
  ])('for %s, suggests a value that keeps existing rules and ends the finding', (_, facts, rule) => {
    const check = (rules: unknown): Result[] =>
      checkDns(cluster(facts, installed({ DNS_RULES: JSON.stringify(rules) })));
    const value = suggested(check([to('192.0.2.1/32')]));
    expect(value).toMatchObject([to('192.0.2.1/32'), rule]);
    expect(verdicts(check(value))).toEqual(['OK DnsAllowed']);
  });
});
