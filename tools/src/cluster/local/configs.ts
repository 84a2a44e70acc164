import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { auditPolicy } from '@quorum-operator/common/test/api-server/audit.ts';
import { stringify } from 'yaml';
import { CONTAINERD_SOCKET, type Layout, NETWORK, type NodeLayout, PAUSE_IMAGE, registryHosts } from './layout.ts';

export interface RuntimePaths {
  runc: string;
  /** Path of a CNI plugin. Its folder becomes the CNI `bin_dir`. */
  ptp: string;
}

export async function writeConfigs(paths: Layout): Promise<void> {
  await writeFile(paths.auditPolicy, auditPolicy({ reads: 'service-accounts' }));
}

export async function writeNodeConfigs(paths: NodeLayout, runtime: RuntimePaths, domain: string): Promise<void> {
  const files = {
    'resolv.conf': '', // pods with dnsPolicy Default get no name server, so no query leaves the cluster
    'containerd.toml': containerdConfig(paths, runtime),
    'kubelet.yaml': stringify(kubeletConfig(paths, domain)),
    'kube-proxy.yaml': stringify(kubeProxyConfig(paths)),
    'cni/10-ptp.conflist': JSON.stringify(cniConfig(paths.podRange)),
  };
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(paths.config, name), text)));
}

/** Uses point-to-point links, so that all traffic between pods is routed and therefore filtered. */
function cniConfig(subnet: string): object {
  const ipam = { type: 'host-local', ranges: [[{ subnet }]], routes: [{ dst: '0.0.0.0/0' }] };
  return {
    cniVersion: '1.0.0',
    name: 'ptp',
    plugins: [
      { type: 'ptp', mtu: 1500, ipMasq: false, ipam },
      { type: 'portmap', capabilities: { portMappings: true }, snat: true },
    ],
  };
}

function containerdConfig(paths: NodeLayout, runtime: RuntimePaths): string {
  const text = (value: string) => JSON.stringify(value); // a JSON string is a TOML string
  const disabled = ['aufs', 'btrfs', 'zfs', 'devmapper'].map((name) => `io.containerd.snapshotter.v1.${name}`);
  const cri = 'plugins."io.containerd.grpc.v1.cri"';
  return `version = 2
root = ${text(paths.containerd)}
state = "/run/containerd"
disabled_plugins = ${JSON.stringify([...disabled, 'io.containerd.internal.v1.opt', 'io.containerd.tracing.processor.v1.otlp'])}
[grpc]
  address = ${text(CONTAINERD_SOCKET)}
[${cri}]
  sandbox_image = ${text(PAUSE_IMAGE)}
  # Lowering oom_score_adj needs a capability that a container or a small virtual machine may lack.
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
  stream_server_address = "127.0.0.1"
  [${cri}.cni]
    bin_dir = ${text(dirname(runtime.ptp))}
    conf_dir = ${text(join(paths.config, 'cni'))}
  [${cri}.registry]
    config_path = ${text(registryHosts(paths))}
  [${cri}.containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [${cri}.containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [${cri}.containerd.runtimes.runc.options]
        BinaryName = ${text(runtime.runc)}
        SystemdCgroup = false
`;
}

function kubeletConfig(paths: NodeLayout, domain: string): object {
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: join(paths.pki, 'ca.crt') },
    },
    authorization: { mode: 'Webhook' },
    tlsCertFile: join(paths.pki, 'kubelet.crt'),
    tlsPrivateKeyFile: join(paths.pki, 'kubelet.key'),
    clusterDNS: [NETWORK.dns],
    clusterDomain: domain,
    resolvConf: join(paths.config, 'resolv.conf'),
    containerRuntimeEndpoint: `unix://${CONTAINERD_SOCKET}`,
    cgroupDriver: 'cgroupfs',
    cgroupRoot: `/${paths.cgroup}`,
    failCgroupV1: false,
    failSwapOn: false,
    // Both need CAP_SYS_RESOURCE at their default values.
    oomScoreAdj: 0,
    maxOpenFiles: 20000,
    kubeAPIQPS: 500,
    kubeAPIBurst: 1000,
    protectKernelDefaults: false,
    makeIPTablesUtilChains: false,
    volumePluginDir: join(paths.kubelet, 'flex'),
    imageGCHighThresholdPercent: 100, // images are imported from files and could not be pulled again
    imageGCLowThresholdPercent: 99,
    evictionHard: { 'memory.available': '200Mi', 'nodefs.available': '2%' },
    nodeStatusUpdateFrequency: '10s',
    syncFrequency: '10s',
    shutdownGracePeriod: '0s',
  };
}

function kubeProxyConfig(paths: NodeLayout): object {
  return {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    clientConnection: { kubeconfig: join(paths.pki, 'kube-proxy.kubeconfig') },
    hostnameOverride: paths.node,
    mode: 'nftables',
    clusterCIDR: NETWORK.pods,
    oomScoreAdj: 0,
    healthzBindAddress: '127.0.0.1:10256',
    metricsBindAddress: '127.0.0.1:10249',
    // Zero leaves the host's connection tracking settings unchanged.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
  };
}
