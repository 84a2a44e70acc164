/** Manifests of a hosted platform in Production: four organizations with validators, and alpha as the tenants' host. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { API_VERSION, randomToken } from './network.ts';

export const PLATFORM = 'platform';
export const FOUNDERS: readonly string[] = ['alpha', 'bravo', 'charlie', 'delta'];

export const DIGEST = 'ab'.repeat(32);
const ATTESTED = ['consortium.privacy', 'consortium.geography', 'logs.centralized', 'hsm.redundancy'];

export function namespaceOf(organization: string): string {
  return `${PLATFORM}-${organization}`;
}

export function platformConsortium(tenants: readonly string[]): Manifest {
  const names = [...FOUNDERS, ...tenants];
  const evidence = { by: 'Audit Ltd', sha256: DIGEST, date: '2026-01-01', expires: '2099-01-01' };
  return {
    apiVersion: API_VERSION,
    kind: 'Consortium',
    metadata: { name: PLATFORM },
    spec: {
      chainId: 83210,
      genesis: { create: {} },
      validators: FOUNDERS.map((organization) => ({ organization, node: 'validator' })),
      organizations: names.map((name) => ({
        name,
        namespace: namespaceOf(name),
        jurisdictions: ['eu-west-1'],
        privacyPolicy: `https://${name}.example/privacy`,
      })),
      attestations: names.flatMap((subject) =>
        ATTESTED.map((control) => ({ control, subject, url: `https://${subject}.example/audit.pdf`, ...evidence })),
      ),
    },
  };
}

function resource(kind: string, organization: string, name: string, spec: object): Manifest {
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace: namespaceOf(organization) },
    spec: { consortiumRef: { name: PLATFORM }, organization, ...spec },
  };
}

export function member(organization: string, tenants?: readonly string[]): Manifest {
  return resource('QuorumNode', organization, 'member', {
    role: 'Member',
    image: `test.local/quorum@sha256:${DIGEST}`,
    tenants: tenants && { organizations: tenants },
  });
}

/** Includes the result of the token Job, which cannot run without a kubelet. */
export function tenantObjects(organization: string): Manifest[] {
  const object = (kind: string, name: string, content: object): Manifest => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace: namespaceOf(organization) },
    ...content,
  });
  return [
    object('Secret', 'hsm-pins', { stringData: { 'account-pin': 'test-pin', 'service-pin': 'test-service-pin' } }),
    object('Secret', 'signer-token', { stringData: { 'token.json': randomToken('signer')['token.json'] } }),
    resource('HsmSigner', organization, 'signer', {
      placement: 'Deployment',
      host: { organization: 'alpha' },
      rpc: { clients: [{ namespace: `${organization}-apps` }] },
      module: { image: `test.local/hsm@sha256:${DIGEST}`, path: '/opt/hsm/libpkcs11.so' },
      token: { label: 'signer', service: { label: 'signer-service' }, pinSecretRef: { name: 'hsm-pins' } },
      policyDefault: 'Deny',
      database: {
        postgres: {
          host: 'postgres.example',
          cidrs: ['192.0.2.0/28'],
          name: 'signer',
          user: 'signer',
          certificate: {},
        },
      },
    }),
  ];
}

/** An organization's namespace whose quota rejects its CA. */
export function namespaceWithoutSecrets(organization: string): Manifest[] {
  const namespace = namespaceOf(organization);
  const labels = { 'quorum-operator.io/consortium': PLATFORM, 'quorum-operator.io/organization': organization };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'none', namespace },
      spec: { hard: { secrets: '0' } },
    },
  ];
}
