import { expect, test } from 'vitest';
import { labels } from '../base/names.ts';
import { podSettings } from './pod.ts';

const problem = (settings: object): string | undefined => podSettings.safeParse(settings).error?.issues[0]?.message;

test.each([
  ...Object.values(labels),
  'quorum-operator.io/client',
  'cnpg.io/cluster',
  'controller-revision-hash',
  'batch.kubernetes.io/job-name',
  'io.kubernetes.pod.namespace',
  'io.cilium.k8s.policy.serviceaccount',
])('label %s is reserved', (key) => {
  expect(problem({ labels: { [key]: 'x' } })).toContain('reserved');
});

test.each([
  'quorum-operator.io/genesis-sha256',
  'container.apparmor.security.beta.kubernetes.io/geth',
  'seccomp.security.alpha.kubernetes.io/pod',
  'container.seccomp.security.alpha.kubernetes.io/geth',
  'k8s.v1.cni.cncf.io/networks',
  'v1.multus-cni.io/default-network',
  'networking.gke.io/interfaces',
  'openshift.io/required-scc',
  'io.kubernetes.cri-o.Devices',
  'cni.projectcalico.org/allowedSourcePrefixes',
])('annotation %s is reserved', (key) => {
  expect(problem({ annotations: { [key]: 'x' } })).toContain('reserved');
});

test('keys that platforms commonly require are accepted', () => {
  const keys = [
    'app',
    'app.kubernetes.io/part-of',
    'app.kubernetes.io/component',
    'karpenter.sh/do-not-disrupt',
    'cluster-autoscaler.kubernetes.io/safe-to-evict',
    'sidecar.istio.io/inject',
    'my-job-name',
  ];
  const map = Object.fromEntries(keys.map((key) => [key, 'true']));
  expect(problem({ labels: map, annotations: map })).toBeUndefined();
});

const zone = { topologyKey: 'zone', maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' };

test.each([
  [{ labels: { 'cost center': 'a' } }, 'label keys'],
  [{ nodeSelector: { pool: 'a b' } }, 'pattern'],
  [{ tolerations: [{ value: 'a' }] }, 'Exists'],
  [{ tolerations: [{ key: 'a', operator: 'Exists', value: 'a' }] }, 'Exists'],
  [{ tolerations: [{ key: 'a', effect: 'NoSchedule', tolerationSeconds: 1 }] }, 'NoExecute'],
  [{ topologySpreadConstraints: [zone, zone] }, 'topologyKey'],
  [{ topologySpreadConstraints: [{ ...zone, minDomains: 2 }] }, 'DoNotSchedule'],
  [{ affinity: {} }, 'affinity'],
])('the pod settings %j are refused', (settings, message) => {
  expect(problem(settings)).toContain(message);
});
