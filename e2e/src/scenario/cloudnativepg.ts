import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { cloudNativePgManifest, ensurePrograms, programPath } from '@quorum-operator/common/test/programs/tools.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, installChart, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { parseAllDocuments } from 'yaml';
import { POSTGRES_UID } from './payload-database.ts';

const EXAMPLE = join(REPOSITORY, 'examples', 'tessera-cloudnativepg.yaml');
const NAMESPACE = 'cnpg-system';
const MANAGER = 'cnpg-controller-manager';
const IMAGE = /ghcr\.io\/cloudnative-pg\/cloudnative-pg:[\d.]+/g;

/** The Helm value that examples/tessera-cloudnativepg.yaml requires. */
const WORKLOADS = 'admissionPolicies.workloads.allowedUsers';
const MANAGER_ACCOUNT = `system:serviceaccount:${NAMESPACE}:cnpg-manager`;

/** Whether CloudNativePG is already built, or may be built in this run. The first build takes minutes. */
export function hasCloudNativePg(): boolean {
  return existsSync(programPath('cloudnative-pg')) || process.env.QUORUM_NIGHTLY === '1';
}

/** Installs the released manifest with a local image, and allows it to create workloads in organization namespaces. */
export async function installCloudNativePg(cluster: Cluster, log: (line: string) => void): Promise<void> {
  const { 'cloudnative-pg': program } = await ensurePrograms(['cloudnative-pg'], log);
  const [built] = await buildImages({ targets: ['fixture-cloudnative-pg'], cloudNativePgBinary: program, log });
  await cluster.loadImages([{ name: built!.image, file: built!.file }]);
  const released = await readFile(await cloudNativePgManifest(), 'utf8');
  const input = released
    .replace(IMAGE, built!.image)
    .replace('imagePullPolicy: Always', 'imagePullPolicy: IfNotPresent')
    // A limit of 100m CPU is too little to start while everything else starts too.
    .replace(/(limits:\n\s+cpu: )100m/, '$1"1"');
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], { input });
  await installChart(cluster, ['--reuse-values', '--set', `${WORKLOADS}={${MANAGER_ACCOUNT}}`]);
  await cluster.kubectl(['rollout', 'status', `deployment/${MANAGER}`, '-n', NAMESPACE, '--timeout=180s'], {
    timeoutMs: 200_000,
  });
}

interface ExampleOptions {
  /** Image of the Postgres servers: the distribution's build of major version 15. */
  readonly postgres: string;
  readonly driver: string;
}

export async function applyDatabaseExample(cluster: Cluster, { postgres, driver }: ExampleOptions): Promise<void> {
  const { stdout } = await cluster.kubectl(['get', 'endpoints', 'kubernetes', '-n', 'default', '-o', 'json']);
  const [{ addresses, ports }] = JSON.parse(stdout).subsets;
  const manifests = parseAllDocuments(await readFile(EXAMPLE, 'utf8')).map((document) => document.toJS());
  const of = (kind: string) => manifests.find((manifest) => manifest.kind === kind);
  const [database, role, policy, tessera] = ['Cluster', 'DatabaseRole', 'NetworkPolicy', 'TesseraNode'].map(of);
  const { namespace } = database.metadata;
  const catalog = {
    apiVersion: 'postgresql.cnpg.io/v1',
    kind: 'ImageCatalog',
    metadata: { name: 'distribution', namespace },
    spec: { images: [{ major: 15, image: postgres }] },
  };
  // Use an ImageCatalog, because the local image's tag is not a Postgres version.
  delete database.spec.imageName;
  const imageCatalogRef = { apiGroup: 'postgresql.cnpg.io', kind: 'ImageCatalog', name: 'distribution', major: 15 };
  Object.assign(database.spec, {
    imageCatalogRef,
    instances: 2,
    postgresUID: POSTGRES_UID,
    postgresGID: POSTGRES_UID,
    storage: { size: '1Gi' },
  });
  policy.spec.egress.at(-1).to = [{ ipBlock: { cidr: `${addresses[0].ip}/32` } }];
  policy.spec.egress.at(-1).ports = [{ port: ports[0].port }];
  delete tessera.spec.image;
  Object.assign(tessera.spec, { environment: 'Development', replicas: 1, deletionPolicy: 'Delete' });
  tessera.spec.database.driver = { image: driver };
  await applyManifests(cluster, [catalog, database, role, policy, tessera]);
}

/** Also deletes all its databases. */
export async function removeCloudNativePg(cluster: Cluster): Promise<void> {
  const kinds = ['databaseroles', 'clusters', 'imagecatalogs'].map((kind) => `${kind}.postgresql.cnpg.io`).join(',');
  await kubectlWithin(cluster, 120, ['delete', kinds, '--all', '--all-namespaces']);
  // Postgres pods may take 30 minutes to stop, which would block the deletion of their namespace.
  const pods = ['pods', '--all-namespaces', '-l', 'cnpg.io/cluster'];
  await kubectlWithin(cluster, 120, ['delete', ...pods, '--grace-period=1']);
  await cluster.kubectl(['delete', '--ignore-not-found', '--wait=false', '-f', await cloudNativePgManifest()]);
  await installChart(cluster, ['--reuse-values', '--set', `${WORKLOADS}=null`]);
}
