import { randomBytes } from 'node:crypto';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { getField, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { hostProgram, PROGRAM_MOUNT, programVolume } from '@quorum-operator/tools/cluster/local/addons.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { quorumInClusterNetwork } from './kubectl-quorum.ts';

/** Namespace of the S3 server, which stands for third-party storage. */
const STORAGE_NAMESPACE = 'backup-storage';
const NAME = 's3';
const HOST = `${NAME}.${STORAGE_NAMESPACE}.svc`;
const PORT = 7070;
const BUCKET = 'backups';
/** Secret and ConfigMap in the QuorumBackup's namespace. */
const [LOGIN, TRUST] = ['bucket-login', 'bucket-ca'];

/** `spec.destination` of a QuorumBackup. */
export const BUCKET_DESTINATION = {
  s3: {
    endpoint: `https://${HOST}:${PORT}`,
    bucket: BUCKET,
    credentialsSecretRef: { name: LOGIN },
    caBundle: { configMapName: TRUST },
  },
} as const;

/** A bucket on a real S3-compatible server in a local cluster, backed by a host directory. */
export class Bucket {
  /** Host directory with the bucket's objects. */
  readonly folder: string;
  readonly #cluster: Cluster;
  readonly #backupNamespace: string;
  readonly #directory: string;
  /** Cluster IP of the server's Service. The host cannot resolve cluster DNS names. */
  readonly #address: string;

  private constructor(cluster: Cluster, backupNamespace: string, directory: string, address: string) {
    this.#cluster = cluster;
    this.#backupNamespace = backupNamespace;
    this.#directory = directory;
    this.#address = address;
    this.folder = join(directory, 'buckets', BUCKET);
  }

  /** Removes any server left by an earlier run first. */
  static async open(cluster: Cluster, backupNamespace: string): Promise<Bucket> {
    const { versitygw: program } = await ensurePrograms(['versitygw'], consoleOutput().line);
    await removeServer(cluster);
    const directory = await mkdtemp(join(tmpdir(), 'quorum-bucket-'));
    const address = await startService(cluster);
    const bucket = new Bucket(cluster, backupNamespace, directory, address);
    await mkdir(bucket.folder, { recursive: true });
    await mkdir(join(directory, 'metadata'));
    await bucket.#start(program);
    return bucket;
  }

  async #start(program: string): Promise<void> {
    const now = new Date();
    const ca = await createCa({ commonName: 'storage team', now, days: 30 });
    const subject = { commonName: HOST, dnsNames: [HOST], ipAddresses: [this.#address], usages: ['server'] } as const;
    const { certificatePem, keyPem } = await issueCertificate({ ...subject, ca, now, days: 30 });
    const login = { accessKeyId: 'backups', secretAccessKey: randomBytes(16).toString('hex') };
    for (const [key, text] of Object.entries(login)) await writeFile(join(this.#directory, key), text, { mode: 0o600 });
    await writeFile(join(this.#directory, 'ca.crt'), ca.certificatePem);
    const object = (kind: string, name: string, of: string, content: object) => ({
      apiVersion: 'v1',
      kind,
      metadata: { name, namespace: of, labels: { app: name } },
      ...content,
    });
    const files = { ...login, 'tls.crt': certificatePem, 'tls.key': keyPem };
    await applyManifests(this.#cluster, [
      object('Secret', LOGIN!, this.#backupNamespace, { stringData: login }),
      object('ConfigMap', TRUST!, this.#backupNamespace, { data: { 'ca.crt': ca.certificatePem } }),
      object('Secret', NAME, STORAGE_NAMESPACE, { stringData: files }),
      object('Pod', NAME, STORAGE_NAMESPACE, { spec: serverPod(program, this.#directory) }),
    ]);
    await kubectlWithin(this.#cluster, 120, ['wait', `pod/${NAME}`, '-n', STORAGE_NAMESPACE, '--for=condition=Ready']);
  }

  /** Writes the access keys into a folder, as the files of a credentials Secret. */
  async copyKeysTo(folder: string): Promise<void> {
    for (const name of ['accessKeyId', 'secretAccessKey']) await cp(join(this.#directory, name), join(folder, name));
  }

  /** Gives another namespace the ConfigMap with the server's CA. */
  async trustIn(of: string): Promise<void> {
    const data = { 'ca.crt': await readFile(join(this.#directory, 'ca.crt'), 'utf8') };
    const metadata = { name: TRUST, namespace: of };
    await applyManifests(this.#cluster, [{ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }]);
  }

  /** `path` is the QuorumBackup's folder in the bucket. */
  restore(path: string, ...args: readonly string[]) {
    const from = `https://${this.#address}:${PORT}/${BUCKET}/${path}`;
    const access = ['--credentials', this.#directory, '--ca', join(this.#directory, 'ca.crt')];
    return quorumInClusterNetwork(this.#cluster, this.#directory, 'restore', ...args, '--from', from, ...access);
  }

  async close(): Promise<void> {
    await removeServer(this.#cluster, '--wait=false');
    const backupNamespace = [
      `secret/${LOGIN}`,
      `configmap/${TRUST}`,
      '-n',
      this.#backupNamespace,
      '--ignore-not-found',
    ];
    await this.#cluster.kubectl(['delete', ...backupNamespace]);
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Creates the Service and returns its cluster IP, which the server's certificate must include. */
async function startService(cluster: Cluster): Promise<string> {
  // The server's binary and data are hostPath volumes, which a restricted pod may not mount.
  await applyManifests(cluster, [
    namespace(STORAGE_NAMESPACE, { 'pod-security.kubernetes.io/enforce': 'privileged' }),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: NAME, namespace: STORAGE_NAMESPACE },
      spec: { selector: { app: NAME }, ports: [{ port: PORT }] },
    },
  ]);
  // Pods cannot be created until the default ServiceAccount exists.
  await cluster.kubectl(['wait', 'serviceaccount/default', '-n', STORAGE_NAMESPACE, '--for=create', '--timeout=25s']);
  return getField(cluster, ['service', NAME, '-n', STORAGE_NAMESPACE], '{.spec.clusterIP}');
}

function serverPod(program: string, directory: string): PodSpec {
  const fromLogin = (name: string, key: string) => ({ name, valueFrom: { secretKeyRef: { name: NAME, key } } });
  const tls = ['--cert', '/tls/tls.crt', '--key', '/tls/tls.key'];
  const folders = ['posix', '--sidecar', '/place/metadata', '/place/buckets'];
  return {
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        ...hostProgram(NAME, ['--port', `:${PORT}`, ...tls, '--quiet', ...folders]),
        env: [fromLogin('ROOT_ACCESS_KEY', 'accessKeyId'), fromLogin('ROOT_SECRET_KEY', 'secretAccessKey')],
        readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
        resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '512Mi' } },
        volumeMounts: [PROGRAM_MOUNT, { name: 'tls', mountPath: '/tls' }, { name: 'place', mountPath: '/place' }],
      },
    ],
    volumes: [
      programVolume(program),
      { name: 'tls', secret: { secretName: NAME } },
      { name: 'place', hostPath: { path: directory, type: 'Directory' } },
    ],
  };
}

async function removeServer(cluster: Cluster, wait = '--timeout=120s'): Promise<void> {
  const gone = ['delete', 'namespace', STORAGE_NAMESPACE, '--ignore-not-found', wait];
  await cluster.kubectl(gone, { timeoutMs: 150_000 });
}
