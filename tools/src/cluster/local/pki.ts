import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Authority,
  type Credential,
  createAuthority,
} from '@quorum-operator/common/test/api-server/certificates.ts';
import { kubeconfig } from '@quorum-operator/common/test/api-server/kubeconfig.ts';
import { type Layout, NETWORK, type NodeLayout } from './layout.ts';

/** Components that call the API server, and their identities. */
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
export async function writeCredentials(paths: Layout, further: readonly NodeLayout[]): Promise<ClusterCredentials> {
  const authority = createAuthority(`quorum-operator ${paths.name}`);
  const service = 'kubernetes.default.svc';
  const server = authority.issue({
    subject: { commonName: 'kube-apiserver' },
    usage: 'server',
    dns: ['localhost', 'kubernetes', 'kubernetes.default', service],
    ips: ['127.0.0.1', NETWORK.apiService, NETWORK.node],
  });
  const kubeletClient = authority.issue({
    subject: { commonName: 'kube-apiserver-kubelet-client', organizations: ['system:masters'] },
    usage: 'client',
  });
  const admin = authority.issue({
    subject: { commonName: 'admin', organizations: ['system:masters'] },
    usage: 'client',
  });
  const serviceAccounts = generateKeyPairSync('rsa', { modulusLength: 2048 }); // every JWT library supports RS256
  const { write, pair } = writer(paths);
  await Promise.all([
    pair('ca', authority),
    pair('kube-apiserver', server),
    pair('kubelet-client', kubeletClient),
    write('service-accounts.key', serviceAccounts.privateKey.export({ type: 'pkcs1', format: 'pem' }) as string),
    writeKubeconfigs(paths, authority, CLIENTS),
    ...[paths, ...further].map((node) => writeNodeCredentials(node, authority)),
  ]);
  return { ca: authority.certificate, admin };
}

async function writeNodeCredentials(paths: NodeLayout, authority: Authority): Promise<void> {
  const { write, pair } = writer(paths);
  const kubelet = authority.issue({
    subject: { commonName: paths.node },
    usage: 'server',
    dns: [paths.node],
    ips: [paths.address, '127.0.0.1'],
  });
  await Promise.all([
    write('ca.crt', authority.certificate),
    pair('kubelet', kubelet),
    writeKubeconfigs(paths, authority, nodeClients(paths.node)),
  ]);
}

type Subject = Parameters<Authority['issue']>[0]['subject'];

async function writeKubeconfigs(
  paths: NodeLayout,
  authority: Authority,
  clients: Readonly<Record<string, Subject>>,
): Promise<void> {
  const server = `https://${NETWORK.node}:${NETWORK.apiPort}`;
  const files = Object.entries(clients).map(([name, subject]) => {
    const user = authority.issue({ subject, usage: 'client' });
    return writer(paths).write(`${name}.kubeconfig`, kubeconfig({ name, server, ca: authority.certificate, user }));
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
