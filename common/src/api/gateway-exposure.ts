import { z } from 'zod';
import { cidr, dnsLabel, integer, listAtomic, listSet, localRef, matchLabels, rules, text } from './common.ts';
import { classRequiresLoadBalancer, serviceSettings } from './exposure.ts';

export const clientPods = z.strictObject({
  namespace: dnsLabel().describe('Namespace of the pods.'),
  podSelector: z
    .strictObject({
      matchLabels: matchLabels.default({}).describe('Labels that the pods must carry.'),
    })
    .optional()
    .describe('Selects pods in that namespace. Defaults to all pods.'),
});

const HOST = '^([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?[.])+[a-z]([-a-z0-9]{0,61}[a-z0-9])?$';
export const SERVICE_NAME = /[.]svc([.]|$)/;

const host = rules(text(253), {
  rule: `self.matches('${HOST}') && !self.matches('${SERVICE_NAME.source}')`,
  message:
    'must be a lower-case DNS name such as signer.example.com: IP addresses, wildcards, ports and .svc names are refused',
  check: (self) => new RegExp(HOST).test(self) && !SERVICE_NAME.test(self),
});

/** The function `isCIDR` of Kubernetes' CEL. */
export function isCidr(text: string): boolean {
  return z.union([z.cidrv4(), z.cidrv6()]).safeParse(text).success && !/^::ffff:/i.test(text);
}

/** Stricter than other ranges, because a gateway does not start with one that it cannot parse. */
const range = rules(cidr, {
  rule: 'isCIDR(self)',
  message: 'must be a CIDR range such as 203.0.113.0/24 or 2001:db8::/64',
  check: isCidr,
});

const proxy = rules(
  z.strictObject({
    clientAddress: z
      .enum(['ProxyProtocol', 'XForwardedFor'])
      .describe(
        "How the proxy reports a client's address. Use ProxyProtocol with TLS passthrough. Use XForwardedFor only if the proxy terminates TLS, or clients can forge the header.",
      ),
    pods: listAtomic(z.array(clientPods).min(1).max(8))
      .optional()
      .describe('Pods of the Ingress or Gateway API controller, for type Proxy.'),
    cidrs: listSet(z.array(range).min(1).max(64))
      .optional()
      .describe(
        'Addresses of proxies outside the pod network, such as a cloud load balancer. Every host in these ranges can claim any client address.',
      ),
  }),
  {
    rule: 'has(self.pods) != has(self.cidrs)',
    message: 'must have exactly one of pods and cidrs',
    check: (self) => (self.pods === undefined) !== (self.cidrs === undefined),
  },
  {
    rule: "!has(self.cidrs) || self.cidrs.all(entry, !entry.endsWith('/0'))",
    message: 'cidrs must list only the proxies: with /0, every client could forge its address',
    check: (self) => !self.cidrs?.some((entry) => entry.endsWith('/0')),
  },
);

export const gatewayExposure = rules(
  z.strictObject({
    type: z
      .enum(['None', 'LoadBalancer', 'NodePort', 'Proxy'])
      .default('None')
      .describe(
        'None (default) does not expose the gateway. LoadBalancer and NodePort use a Service of that type. Proxy uses a ClusterIP Service, as the backend of your Ingress or route.',
      ),
    hosts: listAtomic(z.array(host).min(1).max(8)).describe(
      'DNS names that clients use. The certificate has these names, and status.externalUrl has the first.',
    ),
    port: integer(1, 65535)
      .optional()
      .describe('Port in the URL, and of the load balancer. Defaults to 443, or to the node port.'),
    nodePort: integer(1, 65535).optional().describe('Node port, for type NodePort. Kubernetes assigns one by default.'),
    sourceRanges: listSet(z.array(range).min(1).max(64)).describe(
      'Addresses of the clients that may connect. Behind a proxy, the gateway checks the address that the proxy reports.',
    ),
    tlsSecretRef: localRef
      .optional()
      .describe(
        "kubernetes.io/tls Secret with a certificate for all hosts. If omitted, the organization's CA issues one.",
      ),
    proxy: proxy.optional().describe('The proxy in front of the gateway. Only this proxy may then connect.'),
    appProtocol: z
      .enum(['HTTPS', 'https'])
      .optional()
      .describe(
        "appProtocol of the Service's port. GKE Gateway needs HTTPS. Unset by default, because some controllers refuse it.",
      ),
    annotations: serviceSettings.annotations.describe(
      'Annotations of the Service. Annotations that other tools add are kept.',
    ),
    loadBalancerClass: serviceSettings.loadBalancerClass,
    ipFamilyPolicy: serviceSettings.ipFamilyPolicy.describe(
      "IP families of the Service. A new Service has only the cluster's primary family when absent.",
    ),
  }),
  classRequiresLoadBalancer,
  {
    rule: "!has(self.nodePort) || self.type == 'NodePort'",
    message: 'nodePort requires type NodePort',
    check: (self) => self.nodePort === undefined || self.type === 'NodePort',
  },
  {
    rule: "self.type != 'Proxy' || has(self.proxy)",
    message: 'type Proxy requires proxy: name the pods or addresses of your Ingress or Gateway API controller',
    check: (self) => self.type !== 'Proxy' || self.proxy !== undefined,
  },
  {
    rule: "self.type in ['None', 'Proxy'] || !has(self.proxy) || !has(self.proxy.pods)",
    message: 'proxy.pods requires type Proxy: use proxy.cidrs for a load balancer',
    check: (self) => ['None', 'Proxy'].includes(self.type) || self.proxy?.pods === undefined,
  },
)
  .optional()
  .describe(
    'Publishes the gateway to clients outside the cluster, through Service <name>-rpc-external. Turning it on or off restarts the pods that run the gateway.',
  );

export type GatewayExposure = NonNullable<z.output<typeof gatewayExposure>>;

export const externalUrl = text(269)
  .optional()
  .describe('URL of the gateway for clients outside the cluster. See spec.rpc.exposure and condition Exposed.');
