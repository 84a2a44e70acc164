import type { PersistentVolume, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../../test/checklist/testing.ts';
import { findingsByPod, targetsOf, vaultsOf } from '../probes/ingress-probe.ts';
import { ingressProbeJob, PROBED_CONSORTIUM_LABEL } from '../probes/ingress-probe-job.ts';
import { parseMetrics } from './metrics-text.ts';
import { podObservation } from './pods.ts';
import { forbidden, permitted } from './probe-results.ts';
import { volumeObservation } from './volumes.ts';

const metadata = { name: 'x', namespace: 'ns' };

describe('a pod observation', () => {
  const digest = `sha256:${'a'.repeat(64)}`;
  const pod = partial<Pod>({
    metadata,
    spec: {
      nodeName: 'machine',
      initContainers: [
        { name: 'door', image: 'sidecar', restartPolicy: 'Always' },
        { name: 'genesis-init', image: 'geth', env: [{ valueFrom: { secretKeyRef: { name: 'of-variable' } } }] },
      ],
      containers: [
        {
          name: 'geth',
          image: 'geth',
          volumeMounts: [
            { name: 'k', mountPath: '/keystore', readOnly: true },
            { name: 'm', mountPath: '/run/keys' },
          ],
        },
      ],
      ephemeralContainers: [{ name: 'debugger', image: 'busybox' }],
      volumes: [
        { name: 'k', emptyDir: {} },
        { name: 'm', emptyDir: { medium: 'Memory' } },
        { name: 's', secret: { secretName: 'mounted' } },
        { name: 'd', persistentVolumeClaim: { claimName: 'data-x-0' } },
        { name: 't', projected: { sources: [{ serviceAccountToken: {} }] } },
      ],
    },
    status: {
      podIP: '10.0.0.1',
      qosClass: 'Guaranteed',
      containerStatuses: [{ name: 'geth', imageID: `r/geth@${digest}`, state: { running: { startedAt: 't' } } }],
      initContainerStatuses: [{ name: 'door', imageID: '' }],
    },
  });

  it('has the times of creation, readiness and deletion', () => {
    const [createdAt, readyAt, endsAt] = [1, 2, 3].map((minute) => `2026-06-01T12:0${minute}:00.000Z`);
    const times = { name: 'x', creationTimestamp: createdAt!, deletionTimestamp: endsAt! };
    const summarize = (status: string) => {
      const conditions = [{ type: 'Ready', status, lastTransitionTime: readyAt }];
      return podObservation({ ...pod, metadata: times, status: { conditions } });
    };
    expect(summarize('True')).toMatchObject({ createdAt, readyAt, endsAt });
    expect(summarize('False').readyAt).toBeUndefined();
  });

  it('includes sidecars, debug containers, Secrets, PVCs and mounts', () => {
    expect(podObservation(pod)).toMatchObject({
      kubeNode: 'machine',
      address: '10.0.0.1',
      qosClass: 'Guaranteed',
      ephemeral: ['debugger'],
      secrets: ['mounted', 'of-variable'],
      claims: ['data-x-0'],
      serviceAccountToken: true,
      containers: [
        { name: 'geth', digest, running: true },
        { name: 'door', running: false },
      ],
      mounts: [
        { path: '/keystore', from: 'emptyDir', readOnly: true },
        { path: '/run/keys', from: 'Memory', readOnly: false },
      ],
    });
  });
});

it('keeps only the metric series that controls use', () => {
  const text =
    '# HELP x y\nquorum_node_block 7\nquorum_ledger_blocks_total{validator="a b"} 3\nquorum_door_in_flight 1\nchain_head_block 7\nquorum_node_blocks NaN\n';
  expect([...parseMetrics(text)]).toEqual([
    ['quorum_node_block', 7],
    ['quorum_ledger_blocks_total{validator="a b"}', 3],
  ]);
});

it("reads a volume's region, host or zone from its node affinity", () => {
  const affinity = (key: string) =>
    partial<PersistentVolume>({
      metadata,
      spec: {
        nodeAffinity: {
          required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: ['v'] }] }] },
        },
      },
    });
  expect(volumeObservation('c', affinity('topology.kubernetes.io/region'))).toMatchObject({
    regions: ['v'],
    kubeNodes: [],
  });
  expect(volumeObservation('c', affinity('kubernetes.io/hostname'))).toMatchObject({
    regions: [],
    kubeNodes: ['v'],
  });
  // Cloud drivers use their own zone label.
  expect(volumeObservation('c', affinity('topology.gke.io/zone'))).toMatchObject({
    regions: [],
    kubeNodes: [],
    zones: ['v'],
  });
  expect(volumeObservation('c', undefined)).toEqual({ claim: 'c', regions: [], kubeNodes: [] });
});

describe('connection probes', () => {
  it("forbid the API server, the cloud metadata service and other organizations' gateways", () => {
    const observations = passingObservations();
    expect(forbidden(observations.tesseras[0]!, observations, '10.96.0.1').map(({ what }) => what)).toEqual([
      'API server',
      'cloud metadata service',
      'gateway of bravo-validator',
      'gateway of charlie-validator',
    ]);
  });

  it('allow a node to reach its Tessera, and Tessera to reach the gateways that unseal its keys', () => {
    const observations = passingObservations();
    const summarize = (subject: Parameters<typeof permitted>[0]) =>
      permitted(subject, observations).map(({ what, port, listed }) => `${what} ${port} ${listed}`);
    expect(summarize(observations.nodes[0]!)).toEqual(['Q2T of alpha-tessera 9101 true']);
    expect(summarize(observations.tesseras[0]!)).toEqual(['ops of alpha-validator 9443 true']);
    expect(summarize(observations.nodes[1]!)).toEqual([]);
  });

  it('test ingress to both pods of a Tessera, but egress to only one', () => {
    const observations = passingObservations();
    const [tessera] = observations.tesseras;
    const second = structuredClone(tessera!.pods[0]!);
    Object.assign((second.pod as unknown as { value: object }).value, { uid: 'second', address: '10.0.0.2' });
    const twice = { ...observations, tesseras: [{ ...tessera!, pods: [...tessera!.pods, second] }] };
    expect(targetsOf(twice).filter(({ pod }) => pod === 'second')).toHaveLength(2);
    const tesseras = forbidden(observations.nodes[1]!, twice, undefined).filter(({ what }) => what.startsWith('Q2T'));
    expect(tesseras).toHaveLength(1);
  });

  it('skip the ingress of a pod that is starting', () => {
    const observations = structuredClone(passingObservations());
    const [{ pod }] = observations.tesseras[0]!.pods as unknown as [{ pod: { value: object } }];
    const tried = () => targetsOf(observations).some((target) => target.pod === 'uid-alpha-tessera');
    expect(tried()).toBe(true);
    Object.assign(pod.value, { createdAt: NOW.toISOString() });
    expect(tried()).toBe(false);
  });

  it('test every port of every pod, after a control connection', () => {
    const targets = targetsOf(passingObservations());
    expect(targets.filter(({ pod }) => pod === 'uid-alpha-tessera').map(({ port }) => port)).toEqual([9000, 9101]);
    const all = [{ what: 'API server', address: '10.96.0.1', port: 443 }, ...targets];
    const found = findingsByPod(all, { open: [0, 1], closed: [2] }, 'a pod', NOW).get('uid-alpha-validator');
    expect(found).toMatchObject({
      value: {
        control: { outcome: 'open' },
        tries: [{ port: 8443, outcome: 'open' }, { outcome: 'closed' }, { outcome: 'filtered' }],
      },
    });
  });

  it('test a vault at its resolved addresses and report it by name', async () => {
    const observations = structuredClone(passingObservations());
    const vault = (url: string) => ({ name: 'k', vault: { hashicorp: { url, secretEngine: 'e', secretName: 's' } } });
    const urls = ['https://vault.example:8200', 'https://10.9.9.9', 'https://[fd00::1]:8200', 'https://nobody.example'];
    Object.assign(observations.tesseras[0]!.declared.spec, { keys: urls.map(vault) });
    const targets = await vaultsOf(observations, async (name) => {
      if (name !== 'vault.example') throw new Error('ENOTFOUND');
      return ['10.1.1.1', '10.1.1.2', '10.1.1.3'].map((address) => ({ address }));
    });
    expect(targets.map(({ name, address, port }) => `${name} ${address} ${port}`)).toEqual([
      'vault.example 10.1.1.1 8200',
      'vault.example 10.1.1.2 8200',
      '10.9.9.9 10.9.9.9 443',
      '[fd00::1] fd00::1 8200',
    ]);
    const all = [{ what: 'API server', address: '10.96.0.1', port: 443 }, ...targets];
    expect(findingsByPod(all, { open: [0, 2], closed: [] }, 'a pod', NOW).get('uid-alpha-tessera')).toMatchObject({
      value: {
        tries: [{ target: 'vault.example', outcome: 'filtered' }, { target: 'vault.example', outcome: 'open' }, {}, {}],
      },
    });
  });

  it('run in a restricted, time-limited pod without the consortium label', () => {
    const job = ingressProbeJob({
      name: 'j',
      namespace: 'system',
      image: 'i',
      consortium: 'demo',
      targets: [{ address: '10.0.0.1', port: 8443 }],
    });
    const { spec, metadata: template } = job.spec.template;
    expect(template!.labels).toMatchObject({ [PROBED_CONSORTIUM_LABEL]: 'demo' });
    expect(template!.labels).not.toHaveProperty('quorum-operator.io/consortium');
    expect(job.spec).toMatchObject({ backoffLimit: 0, activeDeadlineSeconds: 240, ttlSecondsAfterFinished: 120 });
    expect(spec).toMatchObject({ automountServiceAccountToken: false, restartPolicy: 'Never' });
    expect(spec.containers[0]!.securityContext).toMatchObject({
      runAsNonRoot: true,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
    });
  });
});
