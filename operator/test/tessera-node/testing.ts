import { type TesseraNode, tesseraNodeSpec } from '@quorum-operator/common/api/tessera-node.ts';
import type { DatabaseState, TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { PostgresReading, TesseraObservation } from '../../src/controllers/tessera-node/observation.ts';
import type { KeyInUse } from '../../src/domain/tessera/gather-keys.ts';
import { demoConsortium, directory } from '../quorum-node/testing.ts';

/** Test fixtures for a TesseraNode of organization alpha in consortium `demo`. */

export function tesseraNode(spec: Record<string, unknown> = {}): TesseraNode {
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'TesseraNode',
    metadata: { name: 'alpha-tessera', namespace: 'demo-alpha', uid: 'uid-tessera', generation: 1 },
    spec: tesseraNodeSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      keys: [{ name: 'default', secretRef: { name: 'alpha-tessera-key', generate: true } }],
      database: { embedded: {} },
      ...spec,
    }),
  };
}

/** The demo consortium with a dedicated Tessera namespace for organization alpha. */
export const segmented = demoConsortium({
  organizations: ['alpha', 'bravo', 'charlie', 'delta'].map((name) =>
    name === 'alpha' ? { name, transactionManagers: 'Namespace' } : { name },
  ),
});

export function inSegment(spec: Record<string, unknown> = {}): TesseraNode {
  const tessera = tesseraNode({ segment: 'Namespace', ...spec });
  return { ...tessera, metadata: { ...tessera.metadata, namespace: 'demo-alpha-tessera' } };
}

export const PUBLIC_KEY = 'BULeR8JyUWhiuuCMU/HLA0Q5pzkYT+cHII3ZKBey3Bo=';

export const keyReading: KeyInUse = {
  kind: 'ok',
  name: 'default',
  lineage: 'default',
  generation: 1,
  source: 'secretRef',
  secretName: 'alpha-tessera-key',
  publicKey: PUBLIC_KEY,
};

export function postgresReading(change: Partial<PostgresReading> = {}): PostgresReading {
  return {
    kind: 'postgres',
    cloudNativePg: false,
    host: 'db.data.svc',
    port: 5432,
    name: 'tessera',
    user: 'tessera',
    secretName: 'alpha-tessera-database-tls',
    authentication: { kind: 'certificate', issued: true },
    caBundle: 'CA',
    caSource: 'ConfigMap organization-ca, key ca.crt',
    ...change,
  };
}

const certificate = (name: string) => `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`;

/** Returns the observation of a TesseraNode with all prerequisites and no pod yet. */
export function observe(change: Partial<TesseraObservation> = {}): TesseraObservation {
  const members = directory();
  const tessera = (name: string) => ({
    name: `${name}-tessera`,
    namespace: `demo-${name}`,
    url: `https://${name}-tessera.demo-${name}.svc.cluster.local:9000/`,
  });
  return {
    now: new Date('2026-03-01T12:00:00Z'),
    tessera: tesseraNode(),
    consortium: demoConsortium(),
    operator: {
      namespace: 'quorum-operator',
      clusterDomain: 'cluster.local',
      sidecarImage: 'quorum-operator.local/signer-sidecar:1',
      defaultTesseraImage: 'quorum-operator.local/tessera:1',
    },
    directory: {
      ...members,
      organizations: members.organizations.map((organization) => ({
        ...organization,
        tesseras: ['alpha', 'bravo'].includes(organization.name) ? [tessera(organization.name)] : [],
      })),
    },
    caBundles: {
      organization: 'PEM',
      operator: 'PEM',
      nodes: 'NODES',
      members: certificate('ALPHA') + certificate('BRAVO'),
    },
    keys: [keyReading],
    signers: {},
    pods: [],
    database: { kind: 'embedded', hasPassword: true },
    tesseras: ['demo-alpha/alpha-tessera', 'demo-bravo/bravo-tessera'],
    ...change,
  };
}

export function tesseraSidecarStatus(database: DatabaseState): TesseraStatus {
  return {
    time: new Date().toISOString(),
    reachable: true,
    ready: true,
    missingKeys: [],
    database,
    peers: [],
    certificate: { file: { notAfter: '2100-01-01T00:00:00Z', sha256: 'ab' } },
    jvm: {
      runtime: 'other',
      heapDumpOnOutOfMemory: 'unsaid',
      coreDumpOnCrash: 'unsaid',
      attachDisabled: 'unsaid',
      perfData: 'unsaid',
      heapOpenedBy: [],
    },
  };
}
