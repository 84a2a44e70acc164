import { type PodSettings, podSettings } from '@quorum-operator/common/api/pod.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { z } from 'zod';

const image = z.string().min(1);

/** Format: `namespace/label=value,…`. */
const hostAgents = z
  .string()
  .regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\/.+$/, 'must be <namespace>/<label selector>')
  .optional();

const json = z.string().transform((text, context): unknown => {
  const value = parseJson(text);
  if (value === undefined) context.addIssue('must be JSON');
  return value === undefined ? z.NEVER : value;
});

const dnsRule = z.strictObject({
  to: z.array(z.record(z.string(), z.unknown())).min(1),
  ports: z
    .array(z.looseObject({ port: z.union([z.number(), z.string()]), protocol: z.string().optional() }))
    .min(1)
    .optional(),
});

export type DnsRule = z.output<typeof dnsRule>;

const issuerHost = z
  .string()
  .regex(
    /^((\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\])(:[0-9]{1,5})?$/i,
    'must be a host name, with an optional "*." before it and ":port" after it',
  );

const names = z.array(z.string()).optional();
const nodesProxyExceptions = z.object({ allowedPaths: names, allowedUsers: names, allowedGroups: names });

/** Exceptions in the Helm value `admissionPolicies.nodesProxy`, which the checklist reports. */
export type NodesProxyExceptions = z.output<typeof nodesProxyExceptions>;

const DEFAULT_CLUSTER_DOMAIN = 'cluster.local';

const environment = z.object({
  OPERATOR_NAMESPACE: z.string().min(1),
  OPERATOR_SERVICE_ACCOUNT: z.string().min(1).default('quorum-operator'),
  OPERATOR_POD_NAME: z.string().min(1).default('quorum-operator'),
  SIDECAR_IMAGE: image,
  DEFAULT_QUORUM_IMAGE: image.optional(),
  DEFAULT_TESSERA_IMAGE: image.optional(),
  DEFAULT_SOFTHSM_IMAGE: image.optional(),
  DEFAULT_POSTGRES_IMAGE: image.optional(),
  LEADER_ELECTION: z.enum(['true', 'false']).default('true'),
  LOG_LEVEL: z.enum(['trace', 'debug', 'info', 'warn', 'error']).default('info'),
  TRUST_SPREAD_SECONDS: z.coerce.number().int().min(0).max(604_800).default(600),
  MONITORING_NAMESPACE: z.string().min(1).max(63).optional(),
  CHECKLIST_SENSORS: hostAgents,
  CHECKLIST_COLLECTORS: hostAgents,
  NODES_PROXY_EXCEPTIONS: json.pipe(nodesProxyExceptions).optional(),
  POD_DEFAULTS: json.pipe(podSettings).default({}),
  CLUSTER_DOMAIN: z
    .string()
    .regex(/^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.|$))+$/, 'must be a DNS name such as cluster.local')
    .optional(),
  DNS_RULES: json.pipe(z.array(dnsRule)).default([]),
  ISSUER_HOSTS: json.pipe(z.array(issuerHost)).default([]),
  OPENSHIFT: z.enum(['true', 'false']).default('false'),
  OMIT_ZERO_BUDGETS: z.enum(['true', 'false']).default('false'),
  METRICS_PORT: z.coerce.number().int().min(1).max(65535).default(9402),
  HEALTH_PORT: z.coerce.number().int().min(1).max(65535).default(9403),
});

/** Selects the pods of an agent that the platform runs on every Kubernetes node. */
export interface HostAgentSelector {
  readonly namespace: string;
  readonly labelSelector: string;
}

/** Settings of the operator process. Image defaults apply to resources with `environment: Development` only. */
export interface OperatorConfig {
  readonly namespace: string;
  readonly serviceAccount: string;
  readonly podName: string;
  readonly sidecarImage: string;
  readonly defaultImages: {
    readonly quorum?: string;
    readonly tessera?: string;
    readonly softhsm?: string;
    readonly postgres?: string;
  };
  /** Time for a changed CA bundle to reach every process before anything relies on it. */
  readonly trustSpreadSeconds: number;
  readonly leaderElection: boolean;
  readonly logLevel: string;
  /** Namespace of Prometheus, whose pods may reach every ledger pod's ops port. If absent, only the operator may. */
  readonly monitoringNamespace?: string;
  /** Intrusion detection sensors and log collectors that the checklist expects on the hosts of ledger pods. */
  readonly checklist: { readonly sensors?: HostAgentSelector; readonly collectors?: HostAgentSelector };
  readonly nodesProxy?: NodesProxyExceptions;
  /** Defaults for every pod and Job. `spec.pod` overrides them. */
  readonly podDefaults: PodSettings;
  /** DNS domain of the cluster, without a trailing dot. */
  readonly clusterDomain: string;
  /** Additional egress rules to the cluster's DNS servers. */
  readonly dnsRules: readonly DnsRule[];
  /** Name servers of the operator's pod. */
  readonly nameservers?: readonly string[];
  /** Hosts from which issuer keys may be fetched: `host`, `host:port` or `*.domain`. */
  readonly issuerHosts: readonly string[];
  readonly openshift: boolean;
  /** Whether a closed PodDisruptionBudget has no limit instead of `maxUnavailable: 0`. */
  readonly omitZeroBudgets: boolean;
  readonly metricsPort: number;
  readonly healthPort: number;
}

/**
 * @param resolvConf content of /etc/resolv.conf, which supplies the cluster domain unless CLUSTER_DOMAIN is set
 * @throws Error that names each missing or malformed variable
 */
export function readConfig(env: Record<string, string | undefined>, resolvConf = ''): OperatorConfig {
  const provided = Object.fromEntries(Object.entries(env).filter(([, value]) => value !== ''));
  const parsed = environment.safeParse(provided);
  if (!parsed.success) {
    const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
    throw new Error(`The operator cannot start. Fix these environment variables: ${problems.join('; ')}`);
  }
  const value = parsed.data;
  return {
    namespace: value.OPERATOR_NAMESPACE,
    serviceAccount: value.OPERATOR_SERVICE_ACCOUNT,
    podName: value.OPERATOR_POD_NAME,
    sidecarImage: value.SIDECAR_IMAGE,
    defaultImages: {
      quorum: value.DEFAULT_QUORUM_IMAGE,
      tessera: value.DEFAULT_TESSERA_IMAGE,
      softhsm: value.DEFAULT_SOFTHSM_IMAGE,
      postgres: value.DEFAULT_POSTGRES_IMAGE,
    },
    trustSpreadSeconds: value.TRUST_SPREAD_SECONDS,
    leaderElection: value.LEADER_ELECTION === 'true',
    logLevel: value.LOG_LEVEL,
    ...(value.MONITORING_NAMESPACE ? { monitoringNamespace: value.MONITORING_NAMESPACE } : {}),
    checklist: {
      ...(value.CHECKLIST_SENSORS ? { sensors: parseSelector(value.CHECKLIST_SENSORS) } : {}),
      ...(value.CHECKLIST_COLLECTORS ? { collectors: parseSelector(value.CHECKLIST_COLLECTORS) } : {}),
    },
    ...(value.NODES_PROXY_EXCEPTIONS ? { nodesProxy: value.NODES_PROXY_EXCEPTIONS } : {}),
    podDefaults: value.POD_DEFAULTS,
    clusterDomain: (value.CLUSTER_DOMAIN ?? searchedDomain(resolvConf, value.OPERATOR_NAMESPACE)).replace(/\.$/, ''),
    dnsRules: value.DNS_RULES,
    nameservers: [...resolvConf.matchAll(/^nameserver[ \t]+(\S+)/gm)].map((match) => match[1]!),
    issuerHosts: value.ISSUER_HOSTS,
    openshift: value.OPENSHIFT === 'true',
    omitZeroBudgets: value.OMIT_ZERO_BUDGETS === 'true',
    metricsPort: value.METRICS_PORT,
    healthPort: value.HEALTH_PORT,
  };
}

function parseSelector(text: string): HostAgentSelector {
  const slash = text.indexOf('/');
  return { namespace: text.slice(0, slash), labelSelector: text.slice(slash + 1) };
}

/** The kubelet writes `search <namespace>.svc.<domain> svc.<domain> <domain>`. Both entries are required, so that a host's own `svc.` entry is not used. */
function searchedDomain(resolvConf: string, namespace: string): string {
  const search = [...resolvConf.toLowerCase().matchAll(/^search[ \t]+(.*)$/gm)].at(-1)?.[1]?.split(/\s+/) ?? [];
  const services = search.find((entry) => entry.startsWith('svc.') && search.includes(`${namespace}.${entry}`));
  return services?.slice('svc.'.length) ?? DEFAULT_CLUSTER_DOMAIN;
}
