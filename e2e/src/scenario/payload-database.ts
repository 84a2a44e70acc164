import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import { restrictedContainer, restrictedPod } from './restricted-pod.ts';
import { singleServer } from './single-server.ts';

/** Namespace of an external Postgres server. It has its own CA, and by default authenticates clients by certificate. */
export const DATABASE_NAMESPACE = 'payload-database';
export const DATABASE_HOST = `payloads.${DATABASE_NAMESPACE}.svc`;
/** User `postgres` of the image. initdb and the clients need a uid that has a passwd entry. */
export const POSTGRES_UID = 999;
const NAME = 'payloads';
const USER = 'tessera';
/** A small disk, empty until `setDiskFull` moves payloads there. */
const DISK = '/disk';
/** CAs for client certificates. A writable copy, so that `trustClients` can append to it. */
const CLIENT_CAS = '/data/clients.crt';

/**
 * `spec.database.postgres` for a TesseraNode that uses the server. The server's CA is in ConfigMap `payloads-ca` in the
 * TesseraNode's namespace.
 */
export const databaseSpec = {
  host: DATABASE_HOST,
  name: 'postgres',
  user: USER,
  certificate: {},
  caConfigMapRef: { name: 'payloads-ca', key: 'ca.crt' },
} as const;

export const labelledSpec = { ...databaseSpec, podLabels: { app: NAME } } as const;

/** Password Secret for a second database on the server, whose user has no certificate. */
export const LOGIN_SECRET = 'payloads-login';
export const passwordSpec = {
  host: DATABASE_HOST,
  name: 'bravo',
  user: 'bravo',
  passwordSecretRef: { name: LOGIN_SECRET, key: 'password' },
  caConfigMapRef: databaseSpec.caConfigMapRef,
} as const;

const byCertificate = 'hostssl all all all cert clientcert=verify-full';
const byPassword = (user: string) => `hostssl ${user} ${user} all scram-sha-256`;
const createUserCommand = (user: string) =>
  `printf "CREATE ROLE ${user} LOGIN PASSWORD '%s'\\nCREATE DATABASE ${user} OWNER ${user}\\n" "$(cat /tls/password)" | postgres --single -D /data/pg postgres >/dev/null`;

const start = (withPassword: string | undefined) => {
  const lines = ['local all all trust', ...(withPassword ? [byPassword(withPassword)] : []), byCertificate];
  return [
    'initdb --pgdata=/data/pg --username=tessera --auth-local=trust --auth-host=reject --no-locale --encoding=UTF8 >/dev/null',
    ...(withPassword ? [createUserCommand(withPassword)] : []),
    `printf "${lines.map((line) => `${line}\\n`).join('')}" > /data/hba.conf`,
    `cat /tls/clients.crt > ${CLIENT_CAS}`,
    'exec postgres -D /data/pg -c hba_file=/data/hba.conf -c unix_socket_directories=/data -c listen_addresses="*" ' +
      `-c ssl=on -c ssl_cert_file=/tls/tls.crt -c ssl_key_file=/tls/tls.key -c ssl_ca_file=${CLIENT_CAS} -c fsync=off`,
  ].join(' && ');
};

/**
 * `clients` is the CA of the client certificates in PEM, by default the server's CA. The `passwordSpec` user exists
 * only with `password`. The namespaces in `beside` get the ConfigMap with the server's CA.
 */
export async function startPayloadDatabase(
  cluster: Cluster,
  {
    image,
    clients,
    beside,
    password,
  }: { image: string; clients?: string; beside: string | readonly string[]; password?: string },
): Promise<void> {
  const { ca, files } = await serverFiles(DATABASE_HOST, { clients, password });
  const metadata = { name: NAME, namespace: DATABASE_NAMESPACE };
  await applyManifests(cluster, [namespace(DATABASE_NAMESPACE)]);
  await applyManifests(cluster, [
    ...[beside].flat().map((of) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: databaseSpec.caConfigMapRef.name, namespace: of },
      data: { 'ca.crt': ca },
    })),
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: files },
    ...singleServer(metadata, 5432, serverPod(image, password && passwordSpec.user)),
  ]);
  await cluster.kubectl(['rollout', 'status', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--timeout=180s'], {
    timeoutMs: 200_000,
  });
}

/** Files for the server's Secret. `clients` is the CA of the client certificates. CAs are PEM. */
export async function serverFiles(
  host: string,
  { clients, password }: { readonly clients?: string | undefined; readonly password?: string | undefined },
): Promise<{ readonly ca: string; readonly files: Readonly<Record<string, string>> }> {
  const now = new Date();
  const ca = await createCa({ commonName: 'database team', now, days: 30 });
  const subject = { commonName: host, dnsNames: [host], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate({ ...subject, ca, now, days: 30 });
  const files = { 'tls.crt': certificatePem, 'tls.key': keyPem, 'clients.crt': clients ?? ca.certificatePem };
  return { ca: ca.certificatePem, files: password ? { ...files, password } : files };
}

/** `withPassword` names a user who gets a password and a database of that name. Others use certificates. */
export function serverPod(image: string, withPassword: string | undefined): PodSpec {
  return {
    ...restrictedPod(POSTGRES_UID),
    containers: [
      {
        name: 'postgres',
        image,
        imagePullPolicy: 'IfNotPresent',
        command: ['/bin/sh', '-c', start(withPassword)],
        // As a readiness probe, this would take up to a tenth of a core for as long as the server runs.
        startupProbe: {
          exec: { command: ['pg_isready', '-h', '/data'] },
          periodSeconds: 1,
          timeoutSeconds: 5,
          failureThreshold: 180,
        },
        // The Production scenario connects eight gateways, which need more than 256Mi.
        resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '768Mi' } },
        securityContext: restrictedContainer,
        volumeMounts: [
          { name: 'data', mountPath: '/data' },
          { name: 'tls', mountPath: '/tls', readOnly: true },
          { name: 'tmp', mountPath: '/tmp' },
          { name: 'disk', mountPath: DISK },
        ],
      },
    ],
    volumes: [
      { name: 'data', emptyDir: {} },
      { name: 'tls', secret: { secretName: NAME, defaultMode: 0o440 } },
      { name: 'tmp', emptyDir: {} },
      { name: 'disk', emptyDir: { medium: 'Memory', sizeLimit: '4Mi' } },
    ],
  };
}

/** Changes the server's CPU request in place, because a new pod would have no data. */
export async function resizeDatabase(cluster: Cluster, cpu: string): Promise<void> {
  const inNamespace = ['-n', DATABASE_NAMESPACE];
  const { stdout: pod } = await cluster.kubectl(['get', 'pods', ...inNamespace, '-l', `app=${NAME}`, '-o', 'name']);
  const patch = { spec: { containers: [{ name: 'postgres', resources: { requests: { cpu } } }] } };
  await cluster.kubectl(['patch', pod.trim(), ...inNamespace, '--subresource=resize', '-p', JSON.stringify(patch)]);
}

/** Makes the running server accept client certificates of one more CA, given as PEM. */
export async function trustClients(cluster: Cluster, ca: string): Promise<void> {
  const script = `cat >> ${CLIENT_CAS} && psql -h /data -U ${USER} -c 'SELECT pg_reload_conf()' postgres`;
  const exec = ['exec', '-i', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--', '/bin/sh', '-c', script];
  await cluster.kubectl(exec, { input: `\n${ca}\n` });
}

/** The database's owner has the same name, and authenticates with a certificate for that name. */
export async function addDatabase(cluster: Cluster, name: string): Promise<void> {
  const psql = ['exec', '-i', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--', 'psql', '-h', '/data', '-U', USER];
  const input = [
    `SELECT 'CREATE ROLE "${name}" LOGIN' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '${name}') \\gexec`,
    `SELECT 'CREATE DATABASE "${name}" OWNER "${name}"' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = '${name}') \\gexec`,
  ];
  await cluster.kubectl([...psql, '-v', 'ON_ERROR_STOP=1', 'postgres'], { input: `${input.join('\n')}\n` });
}

/** Terminates all connections to a database, and refuses (`closed`) or allows new ones. */
export async function closeDatabase(cluster: Cluster, name: string, closed: boolean): Promise<void> {
  const psql = ['exec', '-i', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--', 'psql', '-h', '/data', '-U', USER];
  const input = [
    `ALTER DATABASE "${name}" ALLOW_CONNECTIONS ${!closed};`,
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${name}';`,
  ];
  await cluster.kubectl([...psql, '-v', 'ON_ERROR_STOP=1', 'postgres'], { input: `${input.join('\n')}\n` });
}

/** Dumps the `postgres` database as SQL, with binary values in hex. */
export async function dumpPayloads(cluster: Cluster): Promise<string> {
  const dump = ['pg_dump', '-h', '/data', '-U', USER, 'postgres'];
  const { stdout } = await cluster.kubectl(['exec', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--', ...dump]);
  return stdout;
}

/**
 * Fills the disk under the payload tables of `databaseSpec` (only once per server), or frees it again. The tables move
 * to a separate disk first, so that the WAL still has room and only table growth fails.
 */
export async function setDiskFull(cluster: Cluster, full: boolean): Promise<void> {
  const commands = ['encrypted_transaction', 'encrypted_raw_transaction'].flatMap((table) => [
    `ALTER TABLE ${table} SET TABLESPACE disk`,
    // Forces a new page for each row, so that no insert fits into an existing page.
    `ALTER TABLE ${table} SET (fillfactor = 10)`,
  ]);
  const sql = [`CREATE TABLESPACE disk LOCATION '${DISK}/tables'`, ...commands].map((command) => `-c "${command}"`);
  const fill = [
    `mkdir ${DISK}/tables`,
    `psql -h /data -U ${USER} -v ON_ERROR_STOP=1 ${sql.join(' ')} postgres`,
    `! head -c 64M /dev/zero > ${DISK}/full`,
  ];
  const script = full ? fill.join(' && ') : `rm -f ${DISK}/full`;
  await cluster.kubectl(['exec', `deployment/${NAME}`, '-n', DATABASE_NAMESPACE, '--', '/bin/sh', '-c', script]);
}

export async function removePayloadDatabase(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['delete', 'namespace', DATABASE_NAMESPACE, '--ignore-not-found', '--wait=false']);
}
