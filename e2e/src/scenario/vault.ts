import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { labels } from '@quorum-operator/common/base/names.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms, programPath } from '@quorum-operator/common/test/programs/tools.ts';
import { trustStore } from '@quorum-operator/operator/domain/pki/trust-store.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import { buildImages } from '@quorum-operator/tools/images/build.ts';
import { findEngine } from '@quorum-operator/tools/images/engine.ts';
import { commandsOf, obtainImage, saveOfficial } from '@quorum-operator/tools/images/official.ts';
import { newKeyPair } from '../../fixtures/tessera/key-pair.ts';
import type { VaultSetup } from '../../fixtures/vault/run.ts';
import { restrictedContainer, restrictedPod } from './restricted-pod.ts';
import { singleServer } from './single-server.ts';

/** The variant of Tessera that reads keys from HashiCorp Vault. */
const VAULT_VARIANT = 'quorumengineering/tessera:hashicorp-24.4.2';

/** Namespace of an external Vault that holds one organization's Tessera key. */
export const VAULT_NAMESPACE = 'payload-vault';
const NAME = 'vault';
const HOST = `${NAME}.${VAULT_NAMESPACE}.svc`;
const PORT = 8200;
export const LOGIN = 'vault-login';
const TRUST = 'vault-trust';
const ENGINE = 'consortium';

/** Long enough for the one-time build of Vault. */
export const VAULT_TIMEOUT_MS = 1_800_000;

/** A running Vault: `spec.keys[].vault` for a TesseraNode, and the contents of its credentials Secret. */
export type Vault = Awaited<ReturnType<typeof start>> & {
  /** `spec.image` with the official Vault variant of Tessera. Undefined with the stand-in. */
  readonly tessera: string | undefined;
};

/**
 * Always runs with the official Tessera, because no other test shows that it reads a key from Vault. Namespace `beside`
 * gets the Secrets with the credentials and the truststore. Returns undefined, and logs why, without Vault.
 */
export async function startVault(
  cluster: Cluster,
  parts: Pick<Parts, 'tessera'>,
  beside: string,
  log: (line: string) => void,
): Promise<Vault | undefined> {
  const official = parts.tessera.kind === 'official';
  const tessera = official ? VAULT_VARIANT : undefined;
  if (tessera !== undefined) {
    const found = await obtainImage(tessera, await commandsOf(await findEngine()), log);
    if (found.kind === 'unavailable') {
      log(`keys in a vault are not tested: ${found.cause}`);
      return undefined;
    }
    await cluster.loadImages(await saveOfficial([tessera]));
  }
  if (!official && !existsSync(programPath('vault')) && process.env.QUORUM_NIGHTLY !== '1') {
    log('no vault, so nothing is shown of keys in one: QUORUM_NIGHTLY=1 builds it');
    return undefined;
  }
  const { vault: program } = await ensurePrograms(['vault'], log);
  const [built] = await buildImages({ targets: ['fixture-vault'], vaultBinary: program, log });
  const { image, file } = built as NonNullable<typeof built>;
  await cluster.loadImages([{ name: image, file }]);
  return { ...(await start(cluster, image, beside)), tessera };
}

async function start(cluster: Cluster, image: string, beside: string) {
  const ca = await createCa({ commonName: 'vault team', now: new Date(), days: 30 });
  const { certificatePem, keyPem } = await issueCertificate({
    ca,
    now: new Date(),
    days: 30,
    commonName: HOST,
    dnsNames: [HOST],
    usages: ['server'],
  });
  const { privateKey, publicKey } = newKeyPair();
  const login = { roleId: randomBytes(16).toString('hex'), secretId: randomBytes(16).toString('hex') };
  const setup: VaultSetup = {
    program: '/usr/local/bin/vault',
    port: PORT,
    certificate: '/setup/tls.crt',
    key: '/setup/tls.key',
    engine: ENGINE,
    approlePath: 'managers',
    ...login,
    readable: 'bravo',
    secrets: { 'bravo/payloads': { privateKey, publicKey } },
  };
  const password = randomBytes(16).toString('hex');
  const metadata = { name: NAME, namespace: VAULT_NAMESPACE };
  const files = { 'tls.crt': certificatePem, 'tls.key': keyPem, 'setup.json': JSON.stringify(setup) };
  await applyManifests(cluster, [namespace(VAULT_NAMESPACE)]);
  await applyManifests(cluster, [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: files },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: LOGIN, namespace: beside }, stringData: login },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: TRUST, namespace: beside },
      data: {
        'trust.jks': trustStore([ca.certificatePem], password).toString('base64'),
        password: Buffer.from(password).toString('base64'),
      },
    },
    ...singleServer(metadata, PORT, podSpec(image)),
  ]);
  await cluster.kubectl(['rollout', 'status', `deployment/${NAME}`, '-n', VAULT_NAMESPACE, '--timeout=180s'], {
    timeoutMs: 200_000,
  });
  const hashicorp = {
    url: `https://${HOST}:${PORT}`,
    secretEngine: ENGINE,
    secretName: 'bravo/payloads',
    approlePath: setup.approlePath,
    credentialsSecretRef: { name: LOGIN },
    trustStoreRef: { name: TRUST, key: 'trust.jks' },
  };
  return {
    key: { publicKey, hashicorp },
    login,
    privateKey,
    /** The Secret from which Vault loads the key, as `findKeys` describes it. */
    origin: `Secret ${VAULT_NAMESPACE}/${NAME}, setup.json`,
  };
}

/** Admits only the Tesseras of one namespace to Vault. The returned function deletes the NetworkPolicy. */
export async function guardVault(cluster: Cluster, consumers: string): Promise<() => Promise<void>> {
  const metadata = { name: 'consumers', namespace: VAULT_NAMESPACE };
  const from = [
    {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': consumers } },
      podSelector: { matchLabels: { [labels.component]: 'tessera' } },
    },
  ];
  const spec = { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from }] };
  await applyManifests(cluster, [{ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec }]);
  return async () => {
    await cluster.kubectl(['delete', 'networkpolicy', metadata.name, '-n', metadata.namespace, '--ignore-not-found']);
  };
}

function podSpec(image: string): PodSpec {
  return {
    ...restrictedPod(10005),
    containers: [
      {
        name: 'vault',
        image,
        imagePullPolicy: 'IfNotPresent',
        args: ['/setup/setup.json'],
        readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
        resources: { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: '512Mi' } },
        securityContext: restrictedContainer,
        volumeMounts: [{ name: 'setup', mountPath: '/setup', readOnly: true }],
      },
    ],
    // Vault has no persistent storage. After a restart it is set up again from this Secret.
    volumes: [{ name: 'setup', secret: { secretName: NAME, defaultMode: 0o440 } }],
  };
}

export async function removeVault(cluster: Cluster, beside: string): Promise<void> {
  await cluster.kubectl(['delete', 'secret', LOGIN, TRUST, '-n', beside, '--ignore-not-found']);
  await cluster.kubectl(['delete', 'namespace', VAULT_NAMESPACE, '--ignore-not-found', '--wait=false']);
}
