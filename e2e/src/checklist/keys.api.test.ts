import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { NAMESPACES, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import type { TesseraObservation } from '@quorum-operator/operator/controllers/checklist/observations.ts';
import { observeLeftoverKeys } from '@quorum-operator/operator/controllers/checklist/observe/leftover-keys.ts';
import { Readings } from '@quorum-operator/operator/controllers/checklist/observe/readings.ts';
import { observeTesseraKeys } from '@quorum-operator/operator/controllers/checklist/observe/tessera-keys.ts';
import { observeCredentials } from '@quorum-operator/operator/controllers/checklist/observe/vault-credentials.ts';
import { generateTesseraKey } from '@quorum-operator/operator/domain/tessera/keys.ts';
import { prepareCluster } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, test } from 'vitest';
import { node, observations, pod, reading, waitForVerdict } from './observation-fixture.ts';

const unique = Date.now().toString(36);
const ORGANIZATIONS = ['alpha', 'bravo'] as const;
const namespaceOf = (organization: string) => `keys-${unique}-${organization}`;
const key = generateTesseraKey();
let client: KubeClient;

const vaultKey = (secretName: string) => ({
  name: 'first',
  vault: {
    publicKey: key.publicKey,
    hashicorp: {
      url: 'https://vault.example',
      secretEngine: 'payloads',
      secretName,
      credentialsSecretRef: { name: 'login' },
    },
  },
});
const setVaultPath = (organization: string, secretName: string) =>
  client.patch(
    TESSERANODES,
    { name: 'manager', namespace: namespaceOf(organization) },
    { spec: { keys: [vaultKey(secretName)] } },
  );
const logInAs = async (organization: string, role: string) => {
  const login = { name: 'login', namespace: namespaceOf(organization) };
  await client.patch(SECRETS, login, { stringData: { roleId: role, secretId: `secret of ${role}` } });
};

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `op-keys-${unique}`);
  for (const organization of ORGANIZATIONS) {
    const namespace = namespaceOf(organization);
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login', namespace } });
    await logInAs(organization, organization);
    const tessera: UntypedObject = {
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'TesseraNode',
      metadata: { name: 'manager', namespace },
      spec: {
        consortiumRef: { name: 'demo' },
        organization,
        environment: 'Development',
        keys: [vaultKey(organization)],
        database: { embedded: {} },
      },
    };
    await client.create(TESSERANODES, tessera);
  }
}, 120_000);
afterAll(async () => {
  for (const organization of ORGANIZATIONS) await client.delete(NAMESPACES, { name: namespaceOf(organization) });
  await client.close();
});

async function observe() {
  const deps = { client, informers: { of: () => ({ get: () => undefined }) } } as never;
  const tesseras = ORGANIZATIONS.map(async (organization): Promise<TesseraObservation> => {
    const namespace = namespaceOf(organization);
    const found = await client.get(TESSERANODES, { name: 'manager', namespace });
    const declared = found!;
    const readings = new Readings(() => new Date());
    const keys = await observeTesseraKeys(deps, readings, declared);
    return {
      kind: 'TesseraNode',
      namespace,
      name: 'manager',
      organization,
      declared,
      pods: [{ name: 'manager-0', pod: reading(pod()) }],
      leftKeys: await observeLeftoverKeys(deps, readings, declared, keys),
      ...(await observeCredentials(deps, readings, declared)),
    };
  });
  return observations({ nodes: [node()], tesseras: await Promise.all(tesseras) });
}

test('tessera.keys fails while a Secret contains an unencrypted private key', async () => {
  await waitForVerdict('tessera.keys', observe, 'Pass');
  const metadata = { name: 'copy', namespace: namespaceOf('alpha') };
  const data = { 'old.key': Buffer.from(key.privateKey.toString('base64')).toString('base64') };
  await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata, data });
  await waitForVerdict('tessera.keys', observe, 'Fail', /unencrypted/);
  await client.delete(SECRETS, metadata);
  await waitForVerdict('tessera.keys', observe, 'Pass');
}, 200_000);

test('tessera.single-tenancy fails while two organizations share a vault path or a login', async () => {
  const good = /no vault path, credential or token is shared/;
  await waitForVerdict('tessera.single-tenancy', observe, 'Pass', good);
  await setVaultPath('bravo', 'alpha');
  await waitForVerdict('tessera.single-tenancy', observe, 'Fail', /vault\.example\/payloads\/alpha/);
  await setVaultPath('bravo', 'bravo');
  await waitForVerdict('tessera.single-tenancy', observe, 'Pass', good);
  await logInAs('bravo', 'alpha');
  await waitForVerdict('tessera.single-tenancy', observe, 'Fail', /roleId/);
  await logInAs('bravo', 'bravo');
  await waitForVerdict('tessera.single-tenancy', observe, 'Pass', good);
}, 200_000);
