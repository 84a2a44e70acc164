import { join } from 'node:path';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { ClusterDns } from '@quorum-operator/common/test/programs/cluster.ts';

/** Addresses inside a cluster. Each cluster has its own isolated network, so all clusters use the same addresses. */
export const NETWORK = {
  /** Address of the first node, which also runs the API server. */
  node: '10.111.0.2',
  pods: '10.244.0.0/16',
  services: '10.96.0.0/16',
  apiService: '10.96.0.1',
  dns: '10.96.0.10',
  apiPort: 6443,
  etcdPort: 2379,
} as const;

export const KUBE_DNS: ClusterDns = {
  domain: 'cluster.local',
  namespace: 'kube-system',
  labels: { 'k8s-app': 'kube-dns' },
  port: 53,
};
export const REGION = 'local';
/** One zone per node. */
export const zone = (index: number): string => `local-${String.fromCharCode('a'.charCodeAt(0) + index)}`;
export const PROVISIONER = 'quorum-operator.io/local-volumes';
export const STORAGE_CLASS = 'standard';

export const PAUSE_IMAGE = 'localhost/pause:1';

/** The path is on a private tmpfs in the cluster's mount namespace. */
export const CONTAINERD_SOCKET = '/run/containerd/containerd.sock';

/** containerd reads `<registry>/hosts.toml` from this folder at each pull. */
export const registryHosts = (node: NodeLayout): string => join(node.config, 'certs.d');

/** Names, addresses and files of one node. Nodes share no runtime or kubelet state. */
export interface NodeLayout {
  /** 0 is the first node, which runs the control plane. */
  index: number;
  node: string;
  address: string;
  podRange: string;
  /** Cgroup below the root of each hierarchy. */
  cgroup: string;
  logs: string;
  /** Folder of the components' pid files. The pids are those of the cluster's pid namespace. */
  pids: string;
  pki: string;
  config: string;
  containerd: string;
  kubelet: string;
  cni: string;
  /** Mounted over /var/log, where the kubelet keeps pod logs. */
  varLog: string;
}

/** Names and files of one local cluster, and of its first node. */
export interface Layout extends NodeLayout {
  name: string;
  directory: string;
  state: string;
  kubeconfig: string;
  auditLog: string;
  auditPolicy: string;
  etcd: string;
  sysctl: string;
  volumes: string;
}

export function layout(name: string): Layout {
  const directory = clusterDirectory(name);
  const at = (...parts: string[]) => join(directory, ...parts);
  return {
    ...nodeLayout(name, 0, directory),
    name,
    directory,
    state: at('state.json'),
    kubeconfig: at('kubeconfig'),
    auditLog: at('audit', 'audit.log'),
    auditPolicy: at('config', 'audit-policy.yaml'),
    etcd: at('data', 'etcd'),
    sysctl: at('data', 'sysctl'),
    volumes: at('volumes'),
  };
}

export function additionalNodes({ name, directory }: Layout, count: number): NodeLayout[] {
  return Array.from({ length: count }, (_, at) => nodeLayout(name, at + 1, join(directory, 'nodes', `${at + 2}`)));
}

function nodeLayout(cluster: string, index: number, directory: string): NodeLayout {
  const at = (...parts: string[]) => join(directory, ...parts);
  const suffix = index === 0 ? '' : `-${index + 1}`;
  return {
    index,
    node: `${cluster}-node${suffix}`,
    address: `10.111.0.${index + 2}`,
    podRange: `10.244.${index}.0/24`,
    cgroup: `quorum-operator-${cluster}${index === 0 ? '' : `.${index + 1}`}`,
    logs: at('log'),
    pids: at('pids'),
    pki: at('pki'),
    config: at('config'),
    containerd: at('data', 'containerd'),
    kubelet: at('data', 'kubelet'),
    cni: at('data', 'cni'),
    varLog: at('data', 'var-log'),
  };
}
