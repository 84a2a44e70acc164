import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Ca, type Credential, createCa } from '@quorum-operator/common/test/api-server/certificates.ts';
import { kubeconfig } from '@quorum-operator/common/test/api-server/kubeconfig.ts';
import { type Layout, NETWORK, type NodeLayout } from './layout.ts';

const CLIENTS = {
  'kube-controller-manager': { commonName: 'system:kube-controller-manager' },
  'kube-scheduler': { commonName: 'system:kube-scheduler' },
  'volume-provisioner': { commonName: 'volume-provisioner' },
} as const;
const nodeClients = (node: string) => ({
  'kube-proxy': { commonName: 'system:kube-proxy' },
  kubelet: { commonName: `system:node:${node}`, organizations: ['system:nodes'] },
});

export interface ClusterCredentials {
  ca: string;
  admin: Credential;
}

/**
 * Creates the cluster's CA, certificates and component kubeconfigs, afresh at each start. The caller writes the
 * administrator's kubeconfig for the host, because only it has the forwarded port.
 */
export async function writeCredentials(paths: Layout, additional: readonly NodeLayout[]): Promise<ClusterCredentials> {
  const ca = createCa(`quorum-operator ${paths.name}`);
  const service = 'kubernetes.default.svc';
  const server = ca.issue({
    subject: { commonName: 'kube-apiserver' },
    usage: 'server',
    dns: ['localhost', 'kubernetes', 'kubernetes.default', service],
    ips: ['127.0.0.1', NETWORK.apiService, NETWORK.node],
  });
  const kubeletClient = ca.issue({
    subject: { commonName: 'kube-apiserver-kubelet-client', organizations: ['system:masters'] },
    usage: 'client',
  });
  const admin = ca.issue({
    subject: { commonName: 'admin', organizations: ['system:masters'] },
    usage: 'client',
  });
  const serviceAccounts = generateKeyPairSync('rsa', { modulusLength: 2048 }); // every JWT library supports RS256
  const { write, pair } = writer(paths);
  await Promise.all([
    pair('ca', ca),
    pair('kube-apiserver', server),
    pair('kubelet-client', kubeletClient),
    write('service-accounts.key', serviceAccounts.privateKey.export({ type: 'pkcs1', format: 'pem' }) as string),
    writeKubeconfigs(paths, ca, CLIENTS),
    ...[paths, ...additional].map((node) => writeNodeCredentials(node, ca)),
  ]);
  return { ca: ca.certificate, admin };
}

async function writeNodeCredentials(paths: NodeLayout, ca: Ca): Promise<void> {
  const { write, pair } = writer(paths);
  const kubelet = ca.issue({
    subject: { commonName: paths.node },
    usage: 'server',
    dns: [paths.node],
    ips: [paths.address, '127.0.0.1'],
  });
  await Promise.all([
    write('ca.crt', ca.certificate),
    pair('kubelet', kubelet),
    writeKubeconfigs(paths, ca, nodeClients(paths.node)),
  ]);
}

type Subject = Parameters<Ca['issue']>[0]['subject'];

async function writeKubeconfigs(paths: NodeLayout, ca: Ca, clients: Readonly<Record<string, Subject>>): Promise<void> {
  const server = `https://${NETWORK.node}:${NETWORK.apiPort}`;
  const files = Object.entries(clients).map(([name, subject]) => {
    const user = ca.issue({ subject, usage: 'client' });
    return writer(paths).write(`${name}.kubeconfig`, kubeconfig({ name, server, ca: ca.certificate, user }));
  });
  await Promise.all(files);
}

function writer(paths: NodeLayout) {
  const write = (name: string, text: string) => writeFile(join(paths.pki, name), text, { mode: 0o600 });
  const pair = async (name: string, credential: Credential) => {
    await Promise.all([write(`${name}.crt`, credential.certificate), write(`${name}.key`, credential.key)]);
  };
  return { write, pair };
}
