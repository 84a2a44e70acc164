import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PERSISTENTVOLUMECLAIMS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { beforeEach, describe, expect, it } from 'vitest';
import { NOW } from '../../../../test/checklist/testing.ts';
import { inSegment, observe, PUBLIC_KEY, segmented, tesseraNode } from '../../../../test/tessera-node/testing.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { tesseraStatefulSet } from '../../tessera-node/build/stateful-set.ts';
import { parentOf, planOf, podPlanOf } from '../../tessera-node/plan.ts';
import { observeDatabase } from './database.ts';
import { podObservation } from './pods.ts';
import { Readings } from './readings.ts';
import { observeCredentials } from './vault-credentials.ts';

const informers = { of: () => ({ get: () => undefined }) };
const readings = () => new Readings(() => NOW);

it("observes a Tessera pod's plaintext keys from its volumes", () => {
  const podOf = (keys: ReturnType<typeof observe>['keys'], key: object) => {
    const observation = observe({ keys, tessera: tesseraNode({ keys: [key] }) });
    const plan = podPlanOf(observation, planOf(observation), { name: 'config', files: [] }, 'f');
    return podObservation(partial<Pod>(tesseraStatefulSet(parentOf(observation), plan).spec.template));
  };
  const [plain] = observe().keys;
  const sealed = { ...plain!, source: 'hsmSealed', secretName: 'sealed' } as const;
  const hsmSealed = { signerRef: { name: 'alpha-signer' } };
  expect(podOf([plain!], { name: 'default', secretRef: { name: 's' } }).plainKeys).toEqual(['alpha-tessera-key']);
  expect(podOf([sealed], { name: 'default', hsmSealed }).plainKeys).toEqual([]);
});

describe('the payload database', () => {
  const pod = (name: string, phase: string): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'ns', uid: name },
    spec: {
      containers: [],
      nodeName: `machine-of-${name}`,
      volumes: [{ name: 'd', persistentVolumeClaim: { claimName: name } }],
    },
    status: { phase },
  });
  const volume = { metadata: { name: 'v', labels: { 'topology.kubernetes.io/region': 'us' } } };
  const requests: unknown[] = [];
  beforeEach(() => void requests.splice(0));
  const client = {
    list: async (type: ResourceType, options: object) => {
      requests.push([type, options]);
      return { items: [pod('payloads-1', 'Running'), pod('payloads-1-initdb', 'Succeeded')] };
    },
    get: async (type: ResourceType) => (type === PERSISTENTVOLUMECLAIMS ? { spec: { volumeName: 'v' } } : volume),
  };

  const read = (database: object) =>
    observeDatabase({ client, informers } as never, readings(), segmented, inSegment({ database }));
  const server = (host: string, podLabels?: object) =>
    read({ postgres: { host, name: 'd', user: 'u', certificate: {}, podLabels } });

  it('observes the database through the running pods and volumes of its CloudNativePG Cluster', async () => {
    const observed = await read({ clusterRef: { name: 'payloads' } });
    expect(requests).toEqual([[PODS, { namespace: 'demo-alpha-tessera', labelSelector: 'cnpg.io/cluster=payloads' }]]);
    expect(observed.database).toMatchObject({
      value: [{ pod: { kubeNode: 'machine-of-payloads-1' }, volumes: [{ claim: 'payloads-1', regions: ['us'] }] }],
    });
  });

  it('observes the database through its declared labels in a namespace of the organization', async () => {
    const observed = await server('db.demo-alpha.svc', { app: 'postgres', tier: 'data' });
    expect(requests).toEqual([[PODS, { namespace: 'demo-alpha', labelSelector: 'app=postgres,tier=data' }]]);
    expect(observed.database).toMatchObject({ value: [{ pod: { kubeNode: 'machine-of-payloads-1' } }] });
  });

  it('does not observe a database in a foreign namespace or without labels', async () => {
    expect(await server('db.data.svc', { app: 'postgres' })).toEqual({});
    expect(await server('db.demo-bravo.svc', { app: 'postgres' })).toEqual({});
    expect(await server('db.demo-alpha.svc')).toEqual({});
    expect(requests).toEqual([]);
  });
});

describe('vault credentials', () => {
  const read = async (data: Record<string, string> | undefined, url = 'https://vault.example') => {
    const credentialsSecretRef = { name: 'login' };
    const hashicorp = { url, secretEngine: 'kv', secretName: 's', credentialsSecretRef };
    const vault = { publicKey: PUBLIC_KEY, hashicorp };
    const client = { get: async () => data && { data: secretData(data) } };
    const tessera = tesseraNode({ keys: [{ name: 'k', vault }] });
    return (await observeCredentials({ client, informers } as never, readings(), tessera)).credentials;
  };
  const fingerprints = async (...of: Parameters<typeof read>) => {
    const observed = await read(...of);
    return observed && 'value' in observed ? observed.value.map(({ fingerprint }) => fingerprint) : [];
  };

  it('fingerprints each credential field and never exposes it', async () => {
    const [role, secret] = await fingerprints({ roleId: 'a-role', secretId: 'a-secret' });
    expect(await fingerprints({ roleId: 'a-role\n', secretId: 'another' })).toEqual([
      role,
      expect.not.stringMatching(secret!),
    ]);
    const otherVault = await fingerprints({ roleId: 'a-role', secretId: 'a-secret' }, 'https://other.example');
    expect(otherVault).toEqual([expect.not.stringMatching(role!), secret]);
    const json = JSON.stringify(await read({ roleId: 'a-role', secretId: 'a-secret' }));
    expect(json).toMatch(/roleId[^"]*demo-alpha\/login/);
    expect(json).not.toMatch(/a-role|a-secret/);
  });

  it('give an error when the Secret or a key is missing', async () => {
    expect(await read(undefined)).toMatchObject({ error: expect.stringMatching(/demo-alpha\/login.*roleId/) });
    expect(await read({ roleId: 'a-role' })).toMatchObject({
      error: expect.stringMatching(/demo-alpha\/login.*secretId/),
    });
  });
});
