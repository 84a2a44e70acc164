import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, namespace, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { buildImages, REPOSITORY as IMAGES } from '@quorum-operator/tools/images/build.ts';
import { findEngine, run } from '@quorum-operator/tools/images/engine.ts';
import type { CloudsSetup } from '../../fixtures/clouds/run.ts';
import { newKeyPair } from '../../fixtures/tessera/key-pair.ts';
import { restrictedContainer, restrictedPod } from './restricted-pod.ts';

/** Namespace of the pod that stands in for the AWS and Azure vaults. */
const CLOUDS_NAMESPACE = 'payload-clouds';
const NAME = 'clouds';
const HOST = `${NAME}.${CLOUDS_NAMESPACE}.svc`;
/** Separate ports keep a NetworkPolicy for one cloud from opening the other. Azure's login uses its vault's port. */
const PORTS = { aws: 8443, azure: 8444 };
const addressOf = (cloud: keyof typeof PORTS) => `https://${HOST}:${PORTS[cloud]}`;
const PROGRAM = ['main.ts', 'run.ts', 'signature.ts'];
const REGION = 'eu-central-1';

export type Clouds = Awaited<ReturnType<typeof startClouds>>;

/** Starts both vault stand-ins with one key each. `image` is any image with Node.js. */
export async function startClouds(cluster: Cluster, image: string, log: (line: string) => void) {
  const now = new Date();
  const ca = await createCa({ commonName: 'clouds', now, days: 30 });
  const subject = { commonName: HOST, dnsNames: [HOST], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate({ ...subject, ca, now, days: 30 });
  const random = () => randomBytes(16).toString('hex');
  const logins = {
    aws: { accessKeyId: random(), secretAccessKey: random() },
    azure: { tenantId: random(), clientId: random(), clientSecret: random() },
  };
  const [inAws, inAzure] = [newKeyPair(), newKeyPair()];
  const [keyVersion, pubVersion] = [random(), random()];
  const setup: CloudsSetup = {
    certificate: '/setup/tls.crt',
    key: '/setup/tls.key',
    aws: {
      ...logins.aws,
      port: PORTS.aws,
      region: REGION,
      secrets: { 'bravo/payloads.key': inAws.privateKey, 'bravo/payloads.pub': inAws.publicKey },
    },
    azure: {
      ...logins.azure,
      port: PORTS.azure,
      // The private key also has a newer version, which Tessera must not use.
      secrets: {
        [`payloads-key/${keyVersion}`]: inAzure.privateKey,
        [`payloads-pub/${pubVersion}`]: inAzure.publicKey,
        'payloads-key/': newKeyPair().privateKey,
      },
    },
  };
  await applyManifests(cluster, [namespace(CLOUDS_NAMESPACE)]);
  const files = { 'tls.crt': certificatePem, 'tls.key': keyPem, 'setup.json': JSON.stringify(setup) };
  await applyManifests(cluster, await server(image, files));
  const tessera = await loadTessera(cluster, ca.certificatePem, log);
  const rollout = ['rollout', 'status', `deployment/${NAME}`, '-n', CLOUDS_NAMESPACE, '--timeout=180s'];
  await cluster.kubectl(rollout, { timeoutMs: 200_000 });
  const aws = {
    endpoint: addressOf('aws'),
    region: REGION,
    privateKeyId: 'bravo/payloads.key',
    publicKeyId: 'bravo/payloads.pub',
    credentialsSecretRef: { name: 'aws-login' },
  };
  const azure = {
    url: addressOf('azure'),
    privateKeyId: 'payloads-key',
    privateKeyVersion: keyVersion,
    publicKeyId: 'payloads-pub',
    publicKeyVersion: pubVersion,
    credentialsSecretRef: { name: 'azure-login' },
  };
  return {
    /** `spec.image` for a TesseraNode that uses these vaults. */
    tessera,
    /** `spec.keys` for that TesseraNode. */
    keys: [
      { name: 'in-aws', vault: { publicKey: inAws.publicKey, aws } },
      { name: 'in-azure', vault: { publicKey: inAzure.publicKey, azure } },
    ],
    /** Contents of the credentials Secrets `<cloud>-login`. */
    logins,
  };
}

/**
 * Builds a Tessera stand-in image that trusts the vaults' CA and uses the local Azure login host, because a TesseraNode
 * has no field for either. Returns the image name.
 */
async function loadTessera(cluster: Cluster, ca: string, log: (line: string) => void): Promise<string> {
  const [built] = await buildImages({ targets: ['fixture-tessera'], log });
  const { image: base, file: archive } = built as NonNullable<typeof built>;
  const engine = await findEngine();
  if (!(await engine.exists(base))) await run(engine.name, ['load', '--input', archive]);
  const context = await mkdtemp(join(tmpdir(), 'tessera-image-'));
  const [dockerfile, file] = [join(context, 'Dockerfile'), join(context, 'image.tar')];
  const name = `${IMAGES}/tessera-for-clouds:${randomBytes(8).toString('hex')}`;
  const variables = `NODE_EXTRA_CA_CERTS=/clouds-ca.crt AZURE_AUTHORITY_HOST=${addressOf('azure')}`;
  try {
    await writeFile(join(context, 'ca.crt'), ca);
    await writeFile(dockerfile, `FROM ${base}\nCOPY --chmod=0444 ca.crt /clouds-ca.crt\nENV ${variables}\n`);
    await engine.build({ context, dockerfile, image: name, args: {} });
    await engine.save(name, file);
    await engine.remove(name);
    await cluster.loadImages([{ name, file }]);
    return name;
  } finally {
    await rm(context, { recursive: true, force: true });
  }
}

async function server(image: string, files: Readonly<Record<string, string>>): Promise<object[]> {
  const metadata = { name: NAME, namespace: CLOUDS_NAMESPACE };
  const folder = join(REPOSITORY, 'e2e', 'fixtures', 'clouds');
  const sources = await Promise.all(PROGRAM.map(async (file) => [file, await readFile(join(folder, file), 'utf8')]));
  const program = { ...Object.fromEntries(sources), 'package.json': '{"type":"module"}' };
  const ports = Object.entries(PORTS).map(([name, port]) => ({ name, port, targetPort: port }));
  const template = { metadata: { labels: { app: NAME } }, spec: podSpec(image) };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: program },
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: files },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app: NAME }, ports } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 1, selector: { matchLabels: { app: NAME } }, template },
    },
  ];
}

function podSpec(image: string): PodSpec {
  return {
    ...restrictedPod(10005),
    containers: [
      {
        name: NAME,
        image,
        imagePullPolicy: 'IfNotPresent',
        command: ['/usr/local/bin/node', '/program/main.ts', '/setup/setup.json'],
        readinessProbe: { tcpSocket: { port: PORTS.azure }, periodSeconds: 1 },
        resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '256Mi' } },
        securityContext: restrictedContainer,
        volumeMounts: [
          { name: 'program', mountPath: '/program', readOnly: true },
          { name: 'setup', mountPath: '/setup', readOnly: true },
        ],
      },
    ],
    volumes: [
      { name: 'program', configMap: { name: NAME } },
      { name: 'setup', secret: { secretName: NAME, defaultMode: 0o440 } },
    ],
  };
}

export async function removeClouds(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['delete', 'namespace', CLOUDS_NAMESPACE, '--ignore-not-found', '--wait=false']);
}
