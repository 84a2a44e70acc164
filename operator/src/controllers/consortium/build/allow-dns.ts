import { isIP } from 'node:net';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { inOrganization, type OrganizationScope } from '../../../domain/workload/children/organization-labels.ts';
import type { ClusterDns } from '../../../domain/workload/networking/dns.ts';
import { peersOfHost, podsIn } from '../../../domain/workload/networking/network-policy.ts';

/** Default address of NodeLocal DNSCache. Always allowed, as node pools other than the operator's may use it. */
const NODE_LOCAL_CACHE = '169.254.20.10';

const udpAndTcp = (port: number) => ['UDP', 'TCP'].map((protocol) => ({ port, protocol }));

/** Has no owner (see `defaultDeny`). The chart has the same pod rules for the operator. */
export function allowDns(scope: OrganizationScope, { nameservers = [], rules = [] }: ClusterDns = {}): NetworkPolicy {
  // A DNS cache on the host network is not a pod and its address is not translated, so only an ipBlock matches it.
  const addresses = [...new Set([NODE_LOCAL_CACHE, ...nameservers])]
    .filter(isRoutable)
    .flatMap((address) => peersOfHost(address));
  const pods = ['kube-dns', 'node-local-dns'].map((app) => podsIn('kube-system', { 'k8s-app': app }));
  const openshift = podsIn('openshift-dns', { 'dns.operator.openshift.io/daemonset-dns': 'default' });
  return manifest(
    { kind: 'NetworkPolicy', name: 'allow-dns', ...inOrganization(scope) },
    {
      spec: {
        podSelector: {},
        policyTypes: ['Egress'],
        egress: [
          { to: [...pods, ...addresses], ports: udpAndTcp(53) },
          { to: [openshift], ports: udpAndTcp(5353) },
          ...rules.map(({ to, ports }) => ({
            to,
            ports: ports?.length ? ports.map((port) => ({ protocol: 'TCP', ...port })) : udpAndTcp(53),
          })),
        ],
      },
    },
  );
}

function isRoutable(address: string): boolean {
  return isIP(address) !== 0 && !/^(127\.|::1$|::ffff:)|%/.test(address);
}
