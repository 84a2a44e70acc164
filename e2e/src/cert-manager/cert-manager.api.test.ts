import type { AddressInfo } from 'node:net';
import { connect as connectTls, createServer } from 'node:tls';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { type Ca, createCa } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, CUSTOMRESOURCEDEFINITIONS, NAMESPACES, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { isEstablished } from '@quorum-operator/common/test/established-crds.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { findCertManager } from '@quorum-operator/common/test/programs/cert-manager.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { CERTIFICATES } from '@quorum-operator/operator/domain/pki/cert-manager/issuer.ts';
import { certificatesOf, inspect, issuedBy } from '@quorum-operator/operator/domain/pki/inspect.ts';
import { secretData, secretText } from '@quorum-operator/operator/domain/pki/secrets.ts';
import { shortenRequeues } from '@quorum-operator/operator/test/kube/requeues.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';

const certManager = await findCertManager((line) => process.stderr.write(`${line}\n`));
const missing = 'missing' in certManager ? certManager.missing : undefined;

const ISSUERS: ResourceType<UntypedObject> = {
  group: 'cert-manager.io',
  version: 'v1',
  plural: 'issuers',
  kind: 'Issuer',
  namespaced: true,
};
const name = 'managed';
const organizations = ['alpha', 'bravo'] as const;
const namespaceOf = (organization: string) => `${name}-${organization}`;

shortenRequeues();

describe.skipIf(missing !== undefined)(`a real cert-manager${missing ? ` (skipped: ${missing})` : ''}`, () => {
  let server: ApiServer;
  let client: KubeClient;
  let operator: TestOperator;
  let controller: { stop(): Promise<void>; log(): string } | undefined;
  const cas = new Map<string, Ca>();

  const get = <T extends KubeObject>(type: ResourceType<T>, namespace: string, object: string) =>
    client.get(type, { namespace, name: object });

  async function createIssuer(organization: string, ca: Ca): Promise<void> {
    const namespace = namespaceOf(organization);
    const data = secretData({ 'tls.crt': ca.certificatePem, 'tls.key': ca.keyPem });
    const metadata = { name: 'own-authority', namespace };
    const force = { fieldManager: 'administrator' };
    await client.apply(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/tls', data }, force);
    const spec = { ca: { secretName: 'own-authority' } };
    await client.apply(
      ISSUERS,
      { apiVersion: 'cert-manager.io/v1', kind: 'Issuer', metadata: { name: 'organization', namespace }, spec },
      force,
    );
  }

  async function installCrds(): Promise<void> {
    if ('missing' in certManager) return;
    for (const text of certManager.crds) await client.create(CUSTOMRESOURCEDEFINITIONS, parse(text));
    await until(async () => {
      const { items } = await client.list(CUSTOMRESOURCEDEFINITIONS);
      const certManagerCrds = items.filter(({ spec }) => spec!.group === 'cert-manager.io');
      return certManagerCrds.length === 4 && certManagerCrds.every(isEstablished);
    }, "cert-manager's resources are served");
  }

  beforeAll(async () => {
    server = await startApiServer({ name: 'cert-manager', auditReads: false });
    client = await prepareCluster(server.kubeconfig, 'operator');
    for (const organization of organizations) {
      const held = { 'quorum-operator.io/consortium': name, 'quorum-operator.io/organization': organization };
      await client.create(NAMESPACES, {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: namespaceOf(organization), labels: held },
      });
      cas.set(organization, await createCa({ commonName: organization, now: new Date(), days: 3650 }));
    }
    operator = await startOperator(server.kubeconfig, 'operator', [quorumNodeController]);
  });

  afterAll(async () => {
    await operator?.stop();
    await controller?.stop();
    await client?.close();
    await server?.stop();
  });

  const certificatesValid = async () => {
    const consortium = await client.get(CONSORTIUMS, { name });
    return consortium?.status?.conditions?.find(({ type }) => type === 'CertificatesValid');
  };

  it('reports IssuerNotReady while cert-manager is not installed', async () => {
    const consortium = testConsortium(name);
    consortium.spec.issuerRef = { name: 'organization' };
    await client.create(CONSORTIUMS, consortium);
    await until(async () => (await certificatesValid())?.reason === 'IssuerNotReady', 'the reason is reported');
    expect((await certificatesValid())?.message).toMatch(/cert-manager.*installed/);
    for (const organization of organizations)
      expect(await get(SECRETS, namespaceOf(organization), 'organization-ca')).toBeUndefined();
  });

  it("publishes the CA of each organization's own Issuer", async () => {
    await installCrds();
    for (const organization of organizations) await createIssuer(organization, cas.get(organization)!);
    if (!('missing' in certManager)) controller = await certManager.start(server.kubeconfig);
    const bundle = async (organization: string, configMap: string) =>
      certificatesOf(String((await get(CONFIGMAPS, namespaceOf(organization), configMap))?.data?.['ca.crt'] ?? ''));
    // The operator requeues every 30 s while it waits for an object that it does not watch.
    for (const organization of organizations) {
      const complete = async () => (await bundle(organization, 'members-ca')).length === 2;
      await until(complete, `the bundle of ${organization} is published`, 90_000);
      const own = cas.get(organization)!.certificatePem;
      expect(await bundle(organization, 'organization-ca')).toEqual([own]);
      expect(await bundle(organization, 'members-ca')).toContain(own);
      expect(await get(SECRETS, namespaceOf(organization), 'organization-ca')).toBeUndefined();
    }
    await until(
      async () => (await certificatesValid())?.reason === 'CertificatesValid',
      'the certificates are valid',
      60_000,
    );
  }, 180_000);

  it('issues a node certificate with the right names, and reports its expiry', async () => {
    await client.create(QUORUMNODES, testMember(name, 'QuorumNode', 'alpha-validator', { role: 'Validator' }));
    const secret = async () => get(SECRETS, namespaceOf('alpha'), 'alpha-validator-tls');
    await until(async () => secretText(await secret(), 'tls.crt') !== undefined, 'the certificate is issued', 60_000);
    const held = (await secret())!;
    const own = cas.get('alpha')!.certificatePem;
    expect(issuedBy(secretText(held, 'tls.crt')!, own)).toBe(true);
    expect(secretText(held, 'ca.crt')).toBe(own);
    expect(secretText(held, 'tls.key')).toContain('BEGIN PRIVATE KEY');
    const facts = inspect(secretText(held, 'tls.crt')!);
    expect(facts).toMatchObject({
      commonName: 'alpha-validator',
      uris: [`quorum-operator://${name}/alpha/node/alpha-validator`],
      usages: ['server', 'client'],
    });
    expect(facts.dnsNames).toEqual([
      `alpha-validator.${namespaceOf('alpha')}.svc`,
      `alpha-validator.${namespaceOf('alpha')}.svc.cluster.local`,
    ]);
    await until(
      async () => {
        const node = await get(QUORUMNODES, namespaceOf('alpha'), 'alpha-validator');
        return node?.status?.certificates?.[0]?.name === 'alpha-validator-tls';
      },
      'the expiry is in the status',
      60_000,
    );
    expect(await handshake(held, own)).toBe(true);
    expect(await handshake(held, cas.get('bravo')!.certificatePem)).toBe(false);
  }, 120_000);

  it('creates a Certificate with the expected spec and does not update it again', async () => {
    const certificate: UntypedObject = (await get(CERTIFICATES, namespaceOf('alpha'), 'alpha-validator-tls'))!;
    expect(certificate.spec).toMatchObject({
      duration: '2160h0m0s',
      renewBefore: '864h0m0s',
      privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy: 'Always', encoding: 'PKCS8' },
      issuerRef: { name: 'organization', kind: 'Issuer', group: 'cert-manager.io' },
    });
    expect(certificate.metadata.generation).toBe(1);
    expect(certificate.status?.revision).toBe(1);
  });

  it('issues the certificate of an exposed gateway, and deletes it with the exposure', async () => {
    const namespace = namespaceOf('alpha');
    const expose = (exposure: object | null) =>
      client.patch(QUORUMNODES, { namespace, name: 'alpha-validator' }, { spec: { rpc: { exposure } } });
    const served = async () => secretText(await get(SECRETS, namespace, 'alpha-validator-rpc-external-tls'), 'tls.crt');
    await expose({ type: 'NodePort', hosts: ['node.example.com'], sourceRanges: ['203.0.113.0/24'] });
    const pem = await until(served, 'the certificate is served');
    expect(issuedBy(pem, cas.get('alpha')!.certificatePem)).toBe(true);
    expect(inspect(pem)).toMatchObject({ dnsNames: ['node.example.com'], uris: [], usages: ['server'] });
    await expose(null);
    const issued = 'alpha-validator-rpc-issued-tls';
    await until(
      async () =>
        !((await served()) ?? (await get(CERTIFICATES, namespace, issued)) ?? (await get(SECRETS, namespace, issued))),
      'the Certificate and both Secrets are deleted',
    );
  }, 120_000);

  it('reissues the certificate with a new key on request', async () => {
    const before = (await get(SECRETS, namespaceOf('alpha'), 'alpha-validator-tls'))!;
    const annotations = { 'quorum-operator.io/renew-certificates': 'now' };
    await client.patch(
      QUORUMNODES,
      { namespace: namespaceOf('alpha'), name: 'alpha-validator' },
      { metadata: { annotations } },
    );
    await until(
      async () => {
        const after = await get(SECRETS, namespaceOf('alpha'), 'alpha-validator-tls');
        return (
          after?.data?.['tls.crt'] !== before.data!['tls.crt'] && after?.data?.['tls.key'] !== before.data!['tls.key']
        );
      },
      'a new certificate is issued',
      60_000,
    );
  }, 90_000);
});

async function handshake(secret: Secret, ca: string): Promise<boolean> {
  const [cert, key] = [secretText(secret, 'tls.crt')!, secretText(secret, 'tls.key')!];
  const listener = createServer({ cert, key }, (socket) => socket.end());
  listener.on('tlsClientError', () => undefined);
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const { port } = listener.address() as AddressInfo;
  const servername = inspect(cert).dnsNames[0]!;
  try {
    return await new Promise<boolean>((resolve) => {
      const socket = connectTls({ host: '127.0.0.1', port, servername, ca }, () => {
        resolve(true);
        socket.destroy();
      });
      socket.on('error', () => resolve(false));
    });
  } finally {
    listener.close();
  }
}
