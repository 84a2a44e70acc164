import { hash } from 'node:crypto';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { secretText, tlsPair } from '../../domain/pki/secrets.ts';
import { userCertificate } from '../../domain/pki/user-certificate.ts';
import { readObject } from '../../domain/read-object.ts';
import { readSecret } from '../../domain/tessera/gather-keys.ts';
import { databasePasswordName } from '../../domain/tessera/secrets.ts';
import type { DatabaseReading, PostgresReading } from './observation.ts';

type GatherDeps = ReadDeps<'now'>;
type Database = TesseraNode['spec']['database'];

export async function readDatabase(deps: GatherDeps, tessera: TesseraNode): Promise<DatabaseReading> {
  const { name, namespace } = tessera.metadata as { name: string; namespace: string };
  const { postgres, clusterRef } = tessera.spec.database;
  if (postgres) return readPostgres(deps, { name, namespace }, postgres);
  if (clusterRef) return readCluster(deps, namespace, clusterRef);
  const secret = await readSecret(deps, namespace, databasePasswordName(name));
  return { kind: 'embedded', hasPassword: Boolean(secretText(secret, 'password')) };
}

async function readPostgres(
  deps: GatherDeps,
  of: { readonly name: string; readonly namespace: string },
  postgres: NonNullable<Database['postgres']>,
): Promise<PostgresReading> {
  const { host, port = ports.postgres, name, user, certificate, passwordSecretRef } = postgres;
  const userSecretName = certificate?.secretRef?.name;
  const secretName = passwordSecretRef?.name ?? userSecretName ?? objectNames.databaseTls(of.name);
  const secret = await readSecret(deps, of.namespace, secretName);
  const ca = postgres.caConfigMapRef ?? { name: objectNames.organizationCa, key: 'ca.crt' };
  const key = { namespace: of.namespace, name: ca.name };
  const configMap = await readObject(deps, CONFIGMAPS, key);
  return {
    kind: 'postgres',
    cloudNativePg: false,
    host,
    port,
    name,
    user,
    secretName,
    authentication: passwordSecretRef
      ? withPassword(secret, passwordSecretRef.key)
      : withCertificate(secret, secretName, userSecretName === undefined, deps.now()),
    caBundle: configMap?.data?.[ca.key],
    caSource: `ConfigMap ${ca.name}, key ${ca.key}`,
  };
}

/** CloudNativePG creates Service `<cluster>-rw` and Secrets `<cluster>-ca` and `<cluster>-app` (owner's password). */
async function readCluster(
  deps: GatherDeps,
  namespace: string,
  cluster: NonNullable<Database['clusterRef']>,
): Promise<PostgresReading> {
  const { name, database, user, certificate } = cluster;
  const secretName = certificate?.secretRef.name ?? `${name}-app`;
  const [secret, ca] = await Promise.all([
    readSecret(deps, namespace, secretName),
    readSecret(deps, namespace, `${name}-ca`),
  ]);
  return {
    kind: 'postgres',
    cloudNativePg: true,
    host: `${name}-rw.${namespace}.svc`,
    port: ports.postgres,
    name: database,
    user,
    secretName,
    authentication: certificate
      ? withCertificate(secret, secretName, false, deps.now())
      : withPassword(secret, 'password'),
    caBundle: secretText(ca, 'ca.crt'),
    caSource: `Secret ${name}-ca, key ca.crt, which CloudNativePG creates for Cluster ${name}`,
  };
}

function withPassword(secret: Secret | undefined, key: string): PostgresReading['authentication'] {
  const password = secretText(secret, key);
  if (!password) return { kind: 'password', key };
  return { kind: 'password', key, version: secret?.metadata.resourceVersion, digest: hash('sha256', password) };
}

function withCertificate(
  secret: Secret | undefined,
  secretName: string,
  issued: boolean,
  now: Date,
): PostgresReading['authentication'] {
  const pair = tlsPair(secret);
  return {
    kind: 'certificate',
    credentials: pair && { certificate: pair.certificatePem, key: pair.keyPem },
    issued,
    given: issued ? undefined : userCertificate(secretName, secret, now),
  };
}
