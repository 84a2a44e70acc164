/** The administrator's side of the scenario with external clients: examples/one-signer.yaml and examples/exposure. */
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Ca, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { applyManifests, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { parseAllDocuments } from 'yaml';
import { OFFICE } from './office.ts';

export const NAMESPACE = 'starter-alpha';
export const SIGNER = 'hsmsigner/signer';
export const NODE = 'quorumnode/validator';

export const example = (name: string): string => join(REPOSITORY, 'examples', 'exposure', name);

export class ExposedSigner {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Starts the network unexposed. The issuer is replaced, because its users have no service accounts. */
  async start({ issuer, jwks }: Issuer): Promise<void> {
    const text = await readFile(join(REPOSITORY, 'examples', 'one-signer.yaml'), 'utf8');
    const manifests = parseAllDocuments(text).map((document) => document.toJS());
    const [name, key] = ['users-jwks', 'jwks.json'];
    Object.assign(manifests.find(({ kind }) => kind === 'HsmSigner').spec, {
      issuers: [{ issuer, jwksConfigMapRef: { name, key } }],
      // Placement Deployment cannot use the embedded database.
      database: { provision: { storage: { size: '1Gi' } } },
    });
    const metadata = { name, namespace: NAMESPACE };
    const keys = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { [key]: JSON.stringify(jwks) } };
    await applyManifests(this.#cluster, [...manifests, keys]);
    // An exposure restarts the pod, and the only validator restarts only with this annotation.
    await this.kubectl('annotate', NODE, 'quorum-operator.io/allow-halt=true');
    await this.waitFor('Ready', NODE, SIGNER);
  }

  async kubectl(...args: string[]): Promise<string> {
    return (await this.#cluster.kubectl([...args, '-n', NAMESPACE], { timeoutMs: 450_000 })).stdout;
  }

  field(object: string, path: string): Promise<string> {
    return this.kubectl('get', object, '-o', `jsonpath={${path}}`);
  }

  async patch(object: string, spec: object): Promise<void> {
    await this.kubectl('patch', object, '--type=merge', '-p', JSON.stringify({ spec }));
  }

  async waitFor(condition: string, ...objects: string[]): Promise<void> {
    await this.kubectl('wait', `--for=condition=${condition}`, ...objects, '--timeout=420s');
  }

  /** Applies an example patch, with the office as its clients. */
  async expose(file: string): Promise<void> {
    const patch = (await readFile(example(file), 'utf8')).replace('203.0.113.0/24', OFFICE.range);
    await this.kubectl('patch', SIGNER, '--type=merge', '-p', patch);
    await this.waitFor('Exposed', SIGNER);
    await this.waitFor('Ready', NODE, SIGNER);
  }

  /** Writes a new certificate into a TLS Secret, and returns its serial number. */
  async issue(name: string, host: string, ca: Ca): Promise<string> {
    const subject = { commonName: host, dnsNames: [host], usages: ['server'] } as const;
    const { certificatePem, keyPem } = await issueCertificate({ ...subject, ca, now: new Date(), days: 90 });
    const metadata = { name, namespace: NAMESPACE };
    const data = { 'tls.crt': btoa(certificatePem), 'tls.key': btoa(keyPem) };
    await applyManifests(this.#cluster, [
      { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, data },
    ]);
    return new X509Certificate(certificatePem).serialNumber;
  }

  async pod(): Promise<{ uid: string; address: string; restarts: number }> {
    const { metadata, status }: Pod = JSON.parse(await this.kubectl('get', 'pod/validator-0', '-o', 'json'));
    const containers = [...status!.initContainerStatuses!, ...status!.containerStatuses!];
    const restarts = containers.reduce((sum, { restartCount }) => sum + restartCount, 0);
    return { uid: metadata.uid!, address: status!.podIP!, restarts };
  }

  /** Reads the certificate that a re-encrypting proxy hides from clients, by connecting from the Kubernetes node. */
  async backendSerial(): Promise<string> {
    const status = await localStatus(this.#cluster.name);
    if (status.kind !== 'running') throw new Error(`${this.#cluster.name} does not run`);
    const address = `${await this.field('service/signer-rpc-external', '.spec.clusterIP')}:443`;
    const enter = ['--target', `${status.state.anchor.pid}`, '--net', '--'];
    const { stdout } = await run('nsenter', [...enter, 'openssl', 's_client', '-connect', address], {
      timeoutMs: 30_000,
    });
    return new X509Certificate(stdout).serialNumber;
  }
}
