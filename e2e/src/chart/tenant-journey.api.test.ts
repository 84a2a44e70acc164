/** Applies the Production customer of docs/tenants.md, with the whole operator and its admission policies. Pods stay Pending. */
import { generateKeyPairSync } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { ControlPlane } from '@quorum-operator/operator/test/model/control-plane.ts';
import { randomToken } from '@quorum-operator/operator/test/model/network.ts';
import { DIGEST } from '@quorum-operator/operator/test/model/platform.ts';
import { helmNetwork } from '@quorum-operator/tools/chart/network.ts';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import type { Values } from '../docs/network-values.ts';

const FOUNDERS = ['provider', 'bravo', 'charlie', 'delta'];
const SOON = { timeout: 60_000, interval: 500 };

function network(customers: object): Values {
  const validator = { validators: { validator: {} } };
  const organizations = Object.fromEntries(FOUNDERS.map((name) => [name, validator]));
  return {
    name: 'shared',
    consortium: { chainId: 83219 },
    defaults: { nodes: { image: `test.local/quorum@sha256:${DIGEST}` } },
    organizations: { ...organizations, provider: { ...validator, members: { member: {} } }, ...customers },
  };
}

/** The objects that docs/tenants.md has the provider create, and a stand-in for the token Job's result, because that Job needs a kubelet. */
async function prerequisites(): Promise<Manifest[]> {
  const validity = { now: new Date(), days: 90 };
  const ca = await createCa({ commonName: 'company', ...validity });
  const host = 'acme.provider.example';
  const tls = await issueCertificate({ ca, ...validity, commonName: host, dnsNames: [host], usages: ['server'] });
  const object = (kind: string, name: string, content: object): Manifest => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace: 'shared-acme' },
    ...content,
  });
  return [
    object('Secret', 'hsm-pins', { stringData: { 'account-pin': 'test-pin', 'service-pin': 'test-service-pin' } }),
    object('Secret', 'hsm-client', { stringData: { 'client.conf': '' } }),
    object('Secret', 's3-credentials', { stringData: { accessKeyId: 'test', secretAccessKey: 'test' } }),
    object('ConfigMap', 'database-ca', { data: { 'ca.crt': ca.certificatePem } }),
    object('Secret', 'page-tls', {
      type: 'kubernetes.io/tls',
      stringData: { 'tls.crt': tls.certificatePem, 'tls.key': tls.keyPem },
    }),
    object('Secret', 'signer-token', { stringData: { 'token.json': randomToken('acme')['token.json'] } }),
  ];
}

test('the Production tenant applies as it stands, and gets its gateways, exposure and backup', {
  timeout: 300_000,
}, async () => {
  const plane = new ControlPlane(repository);
  onTestFinished(() => plane.stop());
  plane.operatorEnvironment = { SIDECAR_IMAGE: `test.local/sidecar@sha256:${DIGEST}` };
  await plane.start();
  const programs = await ensurePrograms(['kubectl', 'helm'], () => undefined);
  const kubectl = (command: string) =>
    run(programs.kubectl, [...command.split(' '), '--kubeconfig', plane.kubeconfig], { cwd: repository });
  const get = async (what: string): Promise<Manifest> =>
    JSON.parse((await kubectl(`get ${what} -n shared-acme -o json`)).stdout);
  const apply = async (manifest: Manifest) => expect(await plane.api.apply(manifest)).toMatchObject({ status: 201 });
  const customer = parse(await readFile(join(repository, 'examples/tenants/customer.yaml'), 'utf8'));
  for (const customers of [{}, customer]) {
    const command = ['upgrade', '--install', 'shared', '--kubeconfig', plane.kubeconfig];
    // Helm prints the API server's warnings to stderr.
    expect(await helmNetwork(command, network(customers))).toMatchObject({ code: 0, stderr: '' });
  }
  for (const manifest of await prerequisites()) await apply(manifest);
  const conditions = async (what: string) =>
    Object.fromEntries(((await get(what)).status.conditions ?? []).map(({ type, reason }: Manifest) => [type, reason]));
  await expect.poll(() => conditions('hsmsigner/signer'), SOON).toMatchObject({ Ready: 'JwksHostNotAllowed' });

  // A supplied key stands in for the customer's identity provider.
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' });
  const supply = [
    { op: 'remove', path: '/spec/issuers/0/discovery' },
    { op: 'add', path: '/spec/issuers/0/jwks', value: JSON.stringify({ keys: [key] }) },
  ];
  await kubectl(`patch hsmsigner signer -n shared-acme --type=json -p ${JSON.stringify(supply)}`);
  await expect
    .poll(() => conditions('hsmsigner/signer'), SOON)
    .toMatchObject({ Ready: 'SignersStarting', Exposed: 'ExposurePending', CertificatesValid: 'CertificatesValid' });
  expect(await conditions('hsmsigner/signer')).not.toHaveProperty('PoliciesEffective');
  expect((await get('hsmsigner/signer')).status.externalUrl).toBe('https://acme.provider.example');
  expect((await get('deployment/signer')).spec.replicas).toBe(2);
  await expect.poll(() => conditions('quorumbackup/nightly'), SOON).toMatchObject({ Ready: 'BackupPending' });
  expect(await conditions('consortium/shared')).not.toHaveProperty('TenantsHealthy');
});
