/** The test stands in for the signer: it writes the signer's status and holds the private sealing key. */

import { constants, generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { CONSORTIUMS, HSMSIGNERS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { OAEP_HASH, openKey, type SealedKey } from '@quorum-operator/common/formats/sealed-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  EVENTS,
  NETWORKPOLICIES,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilCached } from '../../../test/kube/cached.ts';
import { objectsIn } from '../../../test/kube/objects.ts';
import { duringRequest } from '../../../test/kube/preconditions.ts';
import { applyDefaultAccount, claimNamespace } from '../../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { tesseraNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `ts${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `ts-operator-${unique}`;
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 3072 });
const sealingKey = publicKey.export({ format: 'pem', type: 'spki' }).toString();

let client: KubeClient;
let operator: TestOperator;

const { get, exists, becomes } = objectsIn(() => client, namespace);
const statusOf = async () => (await get(TESSERANODES, 'vault'))?.status;
const annotate = (value: string) =>
  client.patch(
    TESSERANODES,
    { namespace, name: 'vault' },
    { metadata: { annotations: { 'quorum-operator.io/rotate-key': value } } },
  );

function opened(secret: Secret, name: string): { key: Buffer; sealed: SealedKey } {
  const sealed = JSON.parse(secretText(secret, `${name}.json`)!) as SealedKey;
  const padding = constants.RSA_PKCS1_OAEP_PADDING;
  const wrapped = Buffer.from(sealed.wrappedKey, 'base64');
  const aes = privateDecrypt({ key: privateKey, padding, oaepHash: OAEP_HASH }, wrapped);
  return { key: openKey(sealed, aes), sealed };
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [tesseraNodeController]);
  await claimNamespace(client, namespace, consortium);
  await client.create(CONSORTIUMS, testConsortium(consortium));
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a sealed key', () => {
  it('waits for its signer and names it', async () => {
    const keys = [{ name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } }];
    await client.create(
      TESSERANODES,
      testMember(consortium, 'TesseraNode', 'vault', { keys, database: { embedded: {} } }),
    );
    expect((await becomes(TESSERANODES, 'vault', 'SignerNotFound')).message).toContain('alpha-signer');
    const signer = { keys: [{ name: 'main' }], database: { provision: {} } };
    await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'alpha-signer', signer));
    expect((await becomes(TESSERANODES, 'vault', 'SealingKeyNotReady')).message).toContain('alpha-signer');
    expect(await get(SECRETS, 'vault-default-sealed')).toBeUndefined();
  });

  it('generates the key once the signer can seal, and stores only ciphertext in an immutable, unowned Secret', async () => {
    const service = {
      label: 'service',
      serial: '1',
      address: `0x${'1'.repeat(40)}`,
      publicKey: `0x04${'1'.repeat(128)}`,
      keyId: '01',
      sealingKey,
    };
    await client.patch(
      HSMSIGNERS,
      { namespace, name: 'alpha-signer' },
      { status: { service } },
      { subresource: 'status' },
    );
    const secret = await exists(SECRETS, 'vault-default-sealed');
    expect(secret.immutable).toBe(true);
    expect(secret.metadata.ownerReferences).toBeUndefined();
    const { key, sealed } = opened(secret, 'default');
    expect(sealed).toMatchObject({ organization: 'alpha', tesseraNode: 'vault', name: 'default' });
    await exists(STATEFULSETS, 'vault');
    await until(async () => (await statusOf())?.keys?.length === 1, 'the status lists the key');
    // No object that the operator wrote contains the plaintext key.
    const [one, two] = [key.toString('base64'), key.toString('hex')];
    for (const type of [SECRETS, STATEFULSETS, NETWORKPOLICIES, TESSERANODES, EVENTS]) {
      const { items } = await client.list<UntypedObject>(type, { namespace });
      const texts = items.flatMap((item) => [
        JSON.stringify(item),
        ...Object.values((item.data ?? {}) as Record<string, string>).map((text) =>
          Buffer.from(text, 'base64').toString('latin1'),
        ),
      ]);
      for (const text of texts) for (const form of [one, two, key.toString('latin1')]) expect(text).not.toContain(form);
    }
  });

  it('loads the key in the keys container, in a pod that Pod Security restricted admits', async () => {
    const statefulSet = await exists(STATEFULSETS, 'vault');
    const { initContainers } = statefulSet.spec.template.spec;
    expect(initContainers!.map(({ name }) => name)).toEqual(['keys', 'companion']);
    await applyDefaultAccount(client, namespace);
    await client.apply(PODS, podOf(statefulSet), { fieldManager: 'test', dryRun: true });
    const policy = await exists(NETWORKPOLICIES, 'vault');
    expect(JSON.stringify(policy.spec.egress)).toContain('"quorum-operator.io/signer":"alpha-signer"');
  });
});

describe('rotation of a sealed key', () => {
  it('generates the next key on request, lists it first, and keeps the previous key', async () => {
    const before = (await statusOf())!.publicKeys![0]!;
    const config = await configName();
    await annotate('first');
    const secret = await exists(SECRETS, 'vault-default-sealed-g2');
    const { sealed } = opened(secret, 'default-g2');
    const { publicKeys, keys } = await until(async () => {
      const status = await statusOf();
      return status?.publicKeys?.length === 2 ? status : undefined;
    }, 'the status lists both keys');
    expect(publicKeys).toEqual([sealed.publicKey, before]);
    expect(keys).toMatchObject([
      { name: 'default-g2', current: true, source: 'hsmSealed', createdAt: expect.any(String) },
      { name: 'default', current: false },
    ]);
    await until(async () => (await configName()) !== config, 'the pod template has a new configuration');
    const { items } = await client.list(EVENTS, { namespace });
    expect(items.some(({ reason }) => reason === 'KeyRotated')).toBe(true);
  });

  it('generates one key per annotation value, even after an operator restart', async () => {
    await operator.stop();
    operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [tesseraNodeController]);
    await until(() => operator.deps.informers.isFollowing(namespace), 'the namespace is followed');
    await annotate('second');
    await exists(SECRETS, 'vault-default-sealed-g3');
    await until(async () => (await statusOf())?.keys?.length === 3, 'the status lists three keys');
    expect(await get(SECRETS, 'vault-default-sealed-g4')).toBeUndefined();
  });

  it('reports a deleted key as lost, and neither regenerates nor rotates it until it is restored', async () => {
    const secret = (await get(SECRETS, 'vault-default-sealed'))!;
    await client.delete(SECRETS, { namespace, name: secret.metadata.name });
    expect((await becomes(TESSERANODES, 'vault', 'KeyLost')).message).toContain('vault-default-sealed');
    await annotate('third');
    await becomes(TESSERANODES, 'vault', 'KeyLost');
    expect(await get(SECRETS, 'vault-default-sealed')).toBeUndefined();
    expect(await get(SECRETS, 'vault-default-sealed-g4')).toBeUndefined();
    const { name, labels: kept } = secret.metadata;
    await client.create(SECRETS, { ...secret, metadata: { name, namespace, ...(kept ? { labels: kept } : {}) } });
    await exists(SECRETS, 'vault-default-sealed-g4');
  });
});

it('starts with its key if the signer can seal from the middle of a reconcile', async () => {
  const signer = { namespace, name: 'late-signer' };
  await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', signer.name, { database: { provision: {} } }));
  await untilCached(operator, HSMSIGNERS, signer);
  const keys = [{ name: 'default', hsmSealed: { signerRef: { name: signer.name } } }];
  await client.create(
    TESSERANODES,
    testMember(consortium, 'TesseraNode', 'late', { keys, database: { embedded: {} } }),
  );
  await exists(SECRETS, 'late-database');
  const members = { namespace, name: objectNames.members(consortium) };
  await until(() => JSON.stringify(operator.deps.informers.of(CONFIGMAPS).get(members)?.data).includes('//late.'));
  const { service } = (await get(HSMSIGNERS, 'alpha-signer'))!.status!;
  const changed = duringRequest(
    operator.deps.client,
    ({ method, body }) => method === 'POST' && (body as Secret).metadata?.name === 'late-database',
    async () => {
      await client.patch(HSMSIGNERS, signer, { status: { service } }, { subresource: 'status' });
      await until(() => operator.deps.informers.of(HSMSIGNERS).get(signer)?.status?.service !== undefined);
    },
  );
  // Creating this Secret again makes the reconcile gather a second time.
  await client.delete(SECRETS, { namespace, name: 'late-database' });
  await changed;
  await exists(STATEFULSETS, 'late');
  const { items } = await client.list(SECRETS, { namespace });
  const configurations = items.filter(({ metadata, data }) => metadata.name.startsWith('late-') && data?.['keys.json']);
  expect(configurations.map((secret) => JSON.parse(secretText(secret, 'keys.json')!).keys.length)).toEqual([1]);
});

async function configName(): Promise<string> {
  const volumes = (await get(STATEFULSETS, 'vault'))?.spec.template.spec.volumes as {
    name: string;
    secret: { secretName: string };
  }[];
  return volumes.find(({ name }) => name === 'config')!.secret.secretName;
}
