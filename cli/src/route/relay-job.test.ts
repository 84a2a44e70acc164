import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, test } from 'vitest';
import { gatewayPod } from '../../test/route/organization.ts';
import { relayJob, relayState } from './relay-job.ts';

const node = gatewayPod({ apiVersion: '', kind: 'QuorumNode', metadata: { name: 'a', namespace: 'org' }, spec: {} });
const scheduling = {
  nodeSelector: { pool: 'ledger' },
  tolerations: [{ key: 'ledger', operator: 'Exists' }],
  imagePullSecrets: [{ name: 'registry' }],
};
const gateway = {
  ...node,
  metadata: { ...node.metadata, labels: { ...node.metadata.labels, team: 'ledger' }, annotations: { role: 'hsm' } },
  spec: { ...node.spec, ...scheduling, priorityClassName: 'ledger', serviceAccountName: 'node' },
};
const templateOf = (labels: Record<string, string>, image?: string) =>
  relayJob('r', { host: 'a.org.svc', namespace: 'x', labels, gatewayPod: gateway }, image).spec.template;

test("the relay inherits the gateway's image and scheduling, but not its identity", () => {
  const { metadata, spec } = templateOf({});
  expect(spec).toMatchObject({ ...scheduling, automountServiceAccountToken: false });
  expect(spec.containers).toMatchObject([{ image: 'registry.example/sidecar:1' }]);
  expect(metadata!.labels).toMatchObject({ team: 'ledger', 'app.kubernetes.io/managed-by': 'kubectl-quorum' });
  expect(Object.keys(metadata!.labels!).filter((key) => key.startsWith('quorum-operator.io/'))).toEqual([]);
  expect(metadata!.annotations).not.toHaveProperty('role');
  for (const field of ['priorityClassName', 'serviceAccountName', 'volumes', 'readinessGates'])
    expect(Reflect.get(spec, field), field).toBeUndefined();
  expect(templateOf({}, 'node:24').spec.containers[0]!.image).toBe('node:24');
});

test('podSelector labels take precedence, and a readiness gate keeps the relay out of Services', () => {
  const labels = { 'app.kubernetes.io/name': 'payments', team: 'payments' };
  expect(templateOf(labels)).toMatchObject({ metadata: { labels }, spec: { readinessGates: [expect.anything()] } });
});

const container = (state: object) => ({ containerStatuses: [{ state }] });

test.each([
  [container({ running: {} }), 'running', undefined],
  [{}, 'starting', 'pending'],
  [{ conditions: [{ reason: 'Unschedulable', message: '0/3 nodes' }] }, 'starting', '0/3 nodes'],
  [container({ waiting: { reason: 'ErrImagePull' } }), 'starting', 'ErrImagePull'],
  [container({ waiting: { reason: 'ImagePullBackOff' } }), 'failed', 'pull Secret registry in namespace x'],
  [container({ waiting: { reason: 'CreateContainerConfigError', message: 'runs as root' } }), 'failed', 'runs as root'],
  [container({ terminated: { exitCode: 128, message: 'no such file' } }), 'failed', 'code 128: no such file'],
  [{ phase: 'Failed', reason: 'Evicted' }, 'failed', 'Evicted'],
])('a relay pod with status %j is %s', (status, kind, reason) => {
  const pod = partial<Pod>({ metadata: { namespace: 'x' }, spec: templateOf({}).spec, status });
  expect(relayState(pod)).toEqual({ kind, reason: reason && expect.stringContaining(reason) });
});
