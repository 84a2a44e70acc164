import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilCached } from '../../test/kube/cached.ts';
import { claimNamespace } from '../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { secretData, secretText } from '../domain/pki/secrets.ts';
import { hsmSignerController } from './hsm-signer/controller.ts';
import { quorumNodeController } from './quorum-node/controller.ts';
import { tesseraNodeController } from './tessera-node/controller.ts';

const unique = Date.now().toString(36);
const consortium = `cv${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `cv-operator-${unique}`;
const day = 86_400_000;

let client: KubeClient;
let operator: TestOperator;

const get = <T extends KubeObject>(type: ResourceType<T>, name: string) =>
  client.get(type, type.namespaced ? { namespace, name } : { name });
const valid = async (type: ResourceType<ResourceWithStatus>, name: string) =>
  (await get(type, name))?.status?.conditions?.find((one) => one.type === 'CertificatesValid');
const waitForReason = (type: ResourceType<ResourceWithStatus>, name: string, reason: string) =>
  until(async () => {
    const condition = await valid(type, name);
    return condition?.reason === reason ? condition : undefined;
  }, `${type.kind} ${name} reports ${reason}`);
const annotate = (type: ResourceType, name: string, annotations: object) =>
  client.patch(type, { namespace, name }, { metadata: { annotations } });
/** Reads a certificate's expiry gauge, in seconds since the epoch. */
async function metric(secretNamespace: string, name: string): Promise<number | undefined> {
  const text = await operator.deps.client.metrics.registry.metrics();
  const line = `quorum_certificate_not_after_seconds{namespace="${secretNamespace}",name="${name}"} `;
  const found = text.split('\n').find((candidate) => candidate.startsWith(line));
  return found === undefined ? undefined : Number(found.slice(line.length));
}
const seconds = (text: string) => Date.parse(text) / 1000;

async function provideCertificate(name: string, end: Date): Promise<void> {
  const ca = await createCa({
    commonName: 'platform',
    now: new Date(end.getTime() - 40 * day),
    days: 365,
  });
  const request = {
    commonName: 'tessera',
    usages: ['client'] as const,
    now: new Date(end.getTime() - 30 * day),
    days: 30,
  };
  const { certificatePem, keyPem } = await issueCertificate({ ...request, ca });
  const data = secretData({ 'tls.crt': certificatePem, 'tls.key': keyPem });
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, type: 'kubernetes.io/tls', data };
  await client.apply(SECRETS, secret, { fieldManager: 'platform' });
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  const controllers = [quorumNodeController, tesseraNodeController, hsmSignerController];
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, controllers);
  await claimNamespace(client, namespace, consortium);
  const remoteCa = await createCa({ commonName: 'elsewhere', now: new Date(), days: 500 });
  const network = testConsortium(consortium);
  const remote = {
    tesseraUrls: ['https://echo.example/'],
    cidrs: ['192.0.2.0/24'],
    caBundle: remoteCa.certificatePem,
  };
  network.spec.organizations.push({ name: 'echo', hosted: false, remote });
  await client.create(CONSORTIUMS, network);
  await provideCertificate('own-tls', new Date(Date.now() + 10 * day));
  const postgres = { host: 'db.data.svc', name: 'd', user: 'tessera', certificate: { secretRef: { name: 'own-tls' } } };
  const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
  const member = (kind: string, name: string, spec: object) => testMember(consortium, kind, name, spec);
  await client.create(QUORUMNODES, member('QuorumNode', 'alpha-validator', { role: 'Validator' }));
  await client.create(TESSERANODES, member('TesseraNode', 'box', { keys, database: { postgres } }));
  await client.create(HSMSIGNERS, member('HsmSigner', 'signer', { database: { postgres } }));
}, 120_000);

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('certificates on a real API server', () => {
  it('each resource reports the expiry of its certificates in status and metrics', async () => {
    await waitForReason(QUORUMNODES, 'alpha-validator', 'CertificatesValid');
    const node = (await get(QUORUMNODES, 'alpha-validator'))!;
    const certificate = node.status!.certificates![0]!;
    expect(certificate).toMatchObject({ name: 'alpha-validator-tls', renewAt: expect.any(String) });
    expect(await metric(namespace, 'alpha-validator-tls')).toBe(seconds(certificate.notAfter));
    for (const type of [TESSERANODES, HSMSIGNERS]) {
      const name = type === TESSERANODES ? 'box' : 'signer';
      const condition = await waitForReason(type, name, 'CertificateExpiring');
      expect(condition).toMatchObject({
        status: 'True',
        message: expect.stringContaining(`Secret ${namespace}/own-tls`),
      });
      const owner = await get<TesseraNode | HsmSigner>(type, name);
      const reported = owner!.status!.certificates!.find((one) => one.name === 'own-tls')!;
      expect(reported).not.toHaveProperty('renewAt');
      expect(await metric(namespace, 'own-tls')).toBe(seconds(reported.notAfter));
    }
    await waitForReason(CONSORTIUMS, consortium, 'CertificatesValid');
    const { organizations, certificates } = (await get(CONSORTIUMS, consortium))!.status!;
    const remote = organizations!.find(({ name }) => name === 'echo')!;
    expect(await metric('', `${consortium}/echo`)).toBe(seconds(remote.caNotAfter!));
    for (const { name, notAfter } of certificates!) {
      const [secretNamespace, secretName] = name.split('/');
      expect(await metric(secretNamespace!, secretName!), name).toBe(seconds(notAfter));
    }
  });

  it('reports a user-provided certificate that is expired or unreadable', async () => {
    await provideCertificate('own-tls', new Date(Date.now() - day));
    await annotate(HSMSIGNERS, 'signer', { look: 'again' });
    await annotate(TESSERANODES, 'box', { look: 'again' });
    for (const [type, name] of [
      [HSMSIGNERS, 'signer'],
      [TESSERANODES, 'box'],
    ] as const) {
      const condition = await waitForReason(type, name, 'CertificateExpired');
      expect(condition).toMatchObject({
        status: 'False',
        message: expect.stringContaining(`Secret ${namespace}/own-tls`),
      });
    }
    const broken = { data: secretData({ 'tls.crt': 'none at all' }) };
    await client.patch(SECRETS, { namespace, name: 'own-tls' }, broken);
    await annotate(HSMSIGNERS, 'signer', { look: 'once more' });
    await annotate(TESSERANODES, 'box', { look: 'once more' });
    await waitForReason(HSMSIGNERS, 'signer', 'CertificateInvalid');
    const condition = await waitForReason(TESSERANODES, 'box', 'CertificateInvalid');
    expect(condition.message).toMatch(/tls\.crt.*PEM certificate/);
  });

  it('reports a certificate that a damaged CA cannot renew, and recovers once the CA is repaired', async () => {
    const key = { namespace, name: 'organization-ca' };
    const good = (await get(SECRETS, key.name))!.data!['tls.key']!;
    const before = secretText(await get(SECRETS, 'alpha-validator-tls'), 'tls.crt');
    await client.patch(SECRETS, key, { data: secretData({ 'tls.key': 'damaged' }) });
    await untilCached(operator, SECRETS, key);
    await annotate(QUORUMNODES, 'alpha-validator', { 'quorum-operator.io/renew-certificates': 'now' });
    const condition = await waitForReason(QUORUMNODES, 'alpha-validator', 'CertificateNotReady');
    expect(condition).toMatchObject({ status: 'False' });
    expect(condition.message).toMatch(new RegExp(`Secret ${namespace}/alpha-validator-tls .*tls\\.key`));
    expect(condition.message).not.toContain('damaged');
    expect(secretText(await get(SECRETS, 'alpha-validator-tls'), 'tls.crt')).toBe(before);
    await waitForReason(CONSORTIUMS, consortium, 'AuthorityInvalid');
    await client.patch(SECRETS, key, { data: { 'tls.key': good } });
    await untilCached(operator, SECRETS, key);
    await annotate(QUORUMNODES, 'alpha-validator', { 'quorum-operator.io/renew-certificates': 'again' });
    await waitForReason(QUORUMNODES, 'alpha-validator', 'CertificatesValid');
    expect(secretText(await get(SECRETS, 'alpha-validator-tls'), 'tls.crt')).not.toBe(before);
  });
});
