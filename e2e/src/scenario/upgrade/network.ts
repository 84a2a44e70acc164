/** The network that is upgraded: the release's example, with a signer of each placement and a tenant. */
import { readFile } from 'node:fs/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import {
  applyExample,
  CLIENT_NAMESPACE,
  CONSORTIUM,
  jwksConfigMap,
  organizationCa,
  organizationNamespace,
} from '@quorum-operator/tools/demo/network.ts';
import { createIssuer, createLoginKey, type Issuer } from '@quorum-operator/tools/demo/users.ts';
import { parseAllDocuments } from 'yaml';
import { addDatabase, labelledSpec, resizeDatabase, startPayloadDatabase, trustClients } from '../payload-database.ts';

/** The organizations whose signers have two gateways and an external Postgres. Each also has a sealed Tessera key. */
export const PLACEMENTS = [
  { organization: 'alpha', placement: 'Sidecar' },
  { organization: 'bravo', placement: 'Deployment' },
] as const;

/** Bravo's tenant. Its signer has one gateway and a provisioned database. */
export const TENANT = 'acme';

/** Name of each TesseraNode's key. */
export const TESSERA_KEY = 'payloads';

export const signerOf = (organization: string): string => `${organization}-signer`;

/** kubectl's arguments for an organization's HsmSigner. */
export function signerTarget(organization: string): string[] {
  return [`hsmsigner/${signerOf(organization)}`, '-n', organizationNamespace(organization)];
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly organizations?: readonly object[] };
}

const clients = [{ namespace: CLIENT_NAMESPACE }];
const issuersOf = (organization: string) => [
  { issuer: `https://login.${organization}.example`, jwksConfigMapRef: { name: 'users-jwks', key: 'jwks.json' } },
];
const externalDatabase = (name: string) => ({ postgres: { ...labelledSpec, name, user: name } });
const sealedKeys = (organization: string) => [
  { name: TESSERA_KEY, hsmSealed: { signerRef: { name: signerOf(organization) } } },
];
const withoutSigner = { signerRef: undefined, rpc: { clients, issuers: issuersOf('bravo') } };

/** Changes to the specs of the example, by resource name. A node that serves tenants cannot use Tessera. */
const CHANGES: Readonly<Record<string, object>> = {
  'alpha-signer': { database: externalDatabase('alpha') },
  'alpha-tessera': { keys: sealedKeys('alpha') },
  'bravo-signer': { database: externalDatabase('bravo'), placement: 'Deployment', rpc: { clients } },
  'bravo-tessera': { keys: sealedKeys('bravo') },
  'bravo-validator': withoutSigner,
  'bravo-member': { ...withoutSigner, tesseraRef: undefined, tenants: { organizations: [TENANT] } },
};

const requesting = (cpu: string) => ({ resources: { requests: { cpu } } });
const nodeWith = (gatewayCpu: string) => ({ ...requesting('25m'), gateway: requesting(gatewayCpu) });
const smallTessera = { ...requesting('5m'), sidecar: requesting('5m') };

/**
 * CPU requests by resource name. The upgrade saturates a host with two cores, whose time is then divided by request.
 * A new gateway needs up to 3 s of CPU to take over, so with the default request its pause measures the host. These
 * requests give bravo's signer about the half core that it has in Production, and leave room for its third pod.
 */
const CPU: Readonly<Record<string, object>> = {
  'alpha-validator': nodeWith('60m'),
  'alpha-member': nodeWith('60m'),
  'alpha-tessera': smallTessera,
  'bravo-signer': { gateway: requesting('270m') },
  'bravo-validator': nodeWith('30m'),
  'bravo-member': nodeWith('30m'),
  'bravo-tessera': smallTessera,
  'charlie-validator': nodeWith('10m'),
  'delta-validator': nodeWith('10m'),
};

const tenantNamespace = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: {
    name: organizationNamespace(TENANT),
    labels: { 'quorum-operator.io/consortium': CONSORTIUM, 'quorum-operator.io/organization': TENANT },
  },
};

const tenantSigner = {
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'HsmSigner',
  metadata: { name: signerOf(TENANT), namespace: organizationNamespace(TENANT) },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: TENANT,
    environment: 'Development',
    placement: 'Deployment',
    replicas: 1,
    gateway: requesting('25m'),
    host: { organization: 'bravo' },
    database: { provision: { storage: { size: '1Gi' } } },
    rpc: { clients },
    issuers: issuersOf(TENANT),
    policyDefault: 'Deny',
    policies: [{ name: 'developers', roles: ['developer'], contractCreation: true }],
  },
};

function changed(manifest: Manifest): Manifest {
  const { kind, metadata, spec } = manifest;
  if (spec === undefined) return manifest;
  const change =
    kind === 'Consortium' ? { organizations: [...spec.organizations!, { name: TENANT }] } : CHANGES[metadata.name];
  return { ...manifest, spec: { ...spec, ...change, ...CPU[metadata.name] } };
}

/** Applies the network and starts its Postgres server. Returns each organization's token issuer. */
export async function applyNetwork(cluster: Cluster, images: Images, example: string): Promise<Map<string, Issuer>> {
  const documents = parseAllDocuments(await readFile(example, 'utf8'));
  const manifests = documents.flatMap((document): Manifest | [] => document.toJS() ?? []).map(changed);
  const tesseras = manifests.filter(({ kind }) => kind === 'TesseraNode');
  const others = manifests.filter((manifest) => !tesseras.includes(manifest));
  const issuers = await applyExample(cluster, [tenantNamespace, ...others, tenantSigner]);
  const tenant = await createIssuer(CONSORTIUM, TENANT, await createLoginKey());
  await applyManifests(cluster, [jwksConfigMap(tenant)]);
  await startDatabases(cluster, images);
  // The released operator can start a Tessera without its key if the sealing key appears during a reconcile.
  const hasSealingKey = '--for=jsonpath={.status.service.sealingKey}';
  for (const { organization } of PLACEMENTS)
    await kubectlWithin(cluster, 300, ['wait', ...signerTarget(organization), hasSealingKey]);
  await applyManifests(cluster, tesseras);
  return issuers.set(TENANT, tenant);
}

/** Each signer logs in to its database with a certificate from its organization's CA. */
async function startDatabases(cluster: Cluster, images: Images): Promise<void> {
  const beside = PLACEMENTS.map(({ organization }) => organizationNamespace(organization));
  await startPayloadDatabase(cluster, { image: imageOf(images, 'fixture-postgres'), beside });
  // An external server has its own cores. With its small default request, it would starve while pods start.
  await resizeDatabase(cluster, '120m');
  for (const { organization } of PLACEMENTS) {
    const ca = ['configmap/organization-ca', '-n', organizationNamespace(organization)];
    await kubectlWithin(cluster, 120, ['wait', ...ca, '--for=create']);
    await trustClients(cluster, await organizationCa(cluster, organization));
    await addDatabase(cluster, organization);
  }
}
