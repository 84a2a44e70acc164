import { join } from 'node:path';
import { auditArguments } from '@quorum-operator/common/test/api-server/audit.ts';
import { etcdArguments } from '@quorum-operator/common/test/api-server/etcd.ts';
import { type Layout, NETWORK, type NodeLayout, REGION, zone } from './layout.ts';

/** Full paths of all programs that a cluster runs. */
export interface Programs {
  etcd: string;
  containerd: string;
  'kube-apiserver': string;
  'kube-controller-manager': string;
  'kube-scheduler': string;
  kubelet: string;
  'kube-proxy': string;
}

/** Components of every node. The first node also runs the control plane. */
export const NODE_COMPONENTS = ['containerd', 'kubelet', 'kube-proxy'] as const;
export type NodeComponent = (typeof NODE_COMPONENTS)[number];

export type Component =
  | keyof Programs
  /** Scripts in this folder, run with Node.js. */
  | 'forwarder'
  | 'volume-provisioner';

export const COMPONENTS: readonly Component[] = [
  'etcd',
  'containerd',
  'kube-apiserver',
  'forwarder',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  'kube-proxy',
  'volume-provisioner',
];

export function nodeCommand(component: NodeComponent, paths: NodeLayout, programs: Programs): string[] {
  switch (component) {
    case 'containerd':
      // Containers inherit the core dump limit. Raise it to the hard limit, so that tests see core dumps disabled only
      // where the product disables them.
      return [
        ...['sh', '-c', 'ulimit -S -c "$(ulimit -H -c)"; exec "$@"', 'sh'],
        ...[programs.containerd, '--config', join(paths.config, 'containerd.toml')],
      ];
    case 'kubelet':
      return [
        programs.kubelet,
        `--config=${join(paths.config, 'kubelet.yaml')}`,
        `--kubeconfig=${kubeconfig(paths, component)}`,
        `--hostname-override=${paths.node}`,
        `--node-ip=${paths.address}`,
        `--node-labels=topology.kubernetes.io/region=${REGION},topology.kubernetes.io/zone=${zone(paths.index)}`,
        '--root-dir=/var/lib/kubelet',
      ];
    case 'kube-proxy':
      return [programs['kube-proxy'], `--config=${join(paths.config, 'kube-proxy.yaml')}`];
  }
}

export function command(component: Component, paths: Layout, programs: Programs): string[] {
  switch (component) {
    case 'etcd':
      return [
        programs.etcd,
        ...etcdArguments(join(paths.etcd, 'data'), NETWORK.etcdPort),
        '--quota-backend-bytes=1073741824',
      ];
    case 'containerd':
    case 'kubelet':
    case 'kube-proxy':
      return nodeCommand(component, paths, programs);
    case 'kube-apiserver':
      return [programs['kube-apiserver'], ...apiServerArguments(paths)];
    case 'kube-controller-manager':
      return [programs['kube-controller-manager'], ...controllerManagerArguments(paths)];
    case 'kube-scheduler':
      return [
        programs['kube-scheduler'],
        `--kubeconfig=${kubeconfig(paths, component)}`,
        '--leader-elect=false',
        '--kube-api-qps=500',
        '--kube-api-burst=1000',
        '--bind-address=127.0.0.1',
      ];
    case 'forwarder':
      return [process.execPath, new URL('./forwarder.ts', import.meta.url).pathname, '127.0.0.1', `${NETWORK.apiPort}`];
    case 'volume-provisioner':
      return [
        process.execPath,
        new URL('./volume-provisioner.ts', import.meta.url).pathname,
        kubeconfig(paths, component),
        paths.volumes,
        paths.node,
      ];
  }
}

function kubeconfig(paths: NodeLayout, component: Component): string {
  return join(paths.pki, `${component}.kubeconfig`);
}

function apiServerArguments(paths: Layout): string[] {
  const pki = (name: string) => join(paths.pki, name);
  return [
    `--advertise-address=${NETWORK.node}`,
    `--secure-port=${NETWORK.apiPort}`,
    `--etcd-servers=http://127.0.0.1:${NETWORK.etcdPort}`,
    `--client-ca-file=${pki('ca.crt')}`,
    `--tls-cert-file=${pki('kube-apiserver.crt')}`,
    `--tls-private-key-file=${pki('kube-apiserver.key')}`,
    `--kubelet-certificate-authority=${pki('ca.crt')}`,
    `--kubelet-client-certificate=${pki('kubelet-client.crt')}`,
    `--kubelet-client-key=${pki('kubelet-client.key')}`,
    '--kubelet-preferred-address-types=InternalIP',
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    `--service-account-key-file=${pki('service-accounts.key')}`,
    `--service-account-signing-key-file=${pki('service-accounts.key')}`,
    `--service-cluster-ip-range=${NETWORK.services}`,
    '--authorization-mode=Node,RBAC',
    '--enable-admission-plugins=NodeRestriction',
    '--allow-privileged=true',
    '--profiling=false',
    ...auditArguments(paths.auditPolicy, paths.auditLog),
  ];
}

function controllerManagerArguments(paths: Layout): string[] {
  const pki = (name: string) => join(paths.pki, name);
  return [
    `--kubeconfig=${kubeconfig(paths, 'kube-controller-manager')}`,
    `--service-account-private-key-file=${pki('service-accounts.key')}`,
    `--root-ca-file=${pki('ca.crt')}`,
    `--cluster-signing-cert-file=${pki('ca.crt')}`,
    `--cluster-signing-key-file=${pki('ca.key')}`,
    `--cluster-cidr=${NETWORK.pods}`,
    '--allocate-node-cidrs=true',
    '--use-service-account-credentials=true',
    '--leader-elect=false',
    '--kube-api-qps=500',
    '--kube-api-burst=1000',
    '--bind-address=127.0.0.1',
    `--flex-volume-plugin-dir=${join(paths.kubelet, 'flex')}`,
  ];
}
