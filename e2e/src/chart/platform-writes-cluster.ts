/** The objects that exist before the chart is installed for the table in platform-writes.ts. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { schemalessCrd } from '../scenario/schemaless-crd.ts';
import { namespaceOf } from './chart-server.ts';
import { DIGEST, MANAGED_BY_OPERATOR } from './organization-policies.ts';

const NAMESPACE = 'demo-alpha';
export const ENFORCE = 'pod-security.kubernetes.io/enforce';
export const EKS_FINALIZER = 'networking.k8s.aws/resources';

export function object(apiVersion: string, kind: string, name: string, fields: Manifest = {}): Manifest {
  return { apiVersion, kind, ...fields, metadata: { name, namespace: NAMESPACE, ...fields.metadata } };
}

export function networkPolicy(name: string, rules: object = {}, metadata: object = {}): Manifest {
  const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ...rules };
  return object('networking.k8s.io/v1', 'NetworkPolicy', name, { metadata, spec });
}

export function productionNamespace(name: string, annotations: object = {}): Manifest {
  const [namespace] = namespaceOf(name, true);
  const own = { ...MANAGED_BY_OPERATOR, 'quorum-operator.io/environment': 'Production', [ENFORCE]: 'restricted' };
  return { ...namespace, metadata: { name, annotations, labels: { ...namespace.metadata.labels, ...own } } };
}

export function container(name: string, image: string = DIGEST): object {
  return { name, image, securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } };
}

const labels = {
  ...MANAGED_BY_OPERATOR,
  'app.kubernetes.io/instance': 'member',
  'quorum-operator.io/component': 'node',
};
const metadata = { labels, annotations: { 'quorum-operator.io/state': 'stored' } };

/** A pod that meets Pod Security `restricted`, by default with a node's labels. */
export function pod(name: string, fields: object = {}, own: object = metadata): Manifest {
  const securityContext = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };
  const spec = { automountServiceAccountToken: false, securityContext, containers: [container('geth')], ...fields };
  return object('v1', 'Pod', name, { metadata: own, spec });
}

export function pluginPolicy(kind: string, name: string, group = 'networking.k8s.aws'): Manifest {
  return object(`${group}/v1alpha1`, kind, name, { spec: { podSelector: {} } });
}

const finalizers = [EKS_FINALIZER];

export const stored = {
  namespace: productionNamespace(NAMESPACE),
  serviceAccount: object('v1', 'ServiceAccount', 'default'),
  policy: networkPolicy('member', { ingress: [{ ports: [{ port: 30303 }] }] }, metadata),
  /** Terminating, and held by its finalizer. */
  deletedPolicy: networkPolicy('allow-monitoring', {}, { ...metadata, finalizers }),
  emergencyPolicy: networkPolicy('from-an-emergency', { ingress: [{}] }),
  denyOnlyPolicy: networkPolicy('deny-all', {}, { labels: { 'app.kubernetes.io/managed-by': 'kyverno' } }),
  policyEndpoint: pluginPolicy('PolicyEndpoint', 'member-abcde'),
  genesis: object('v1', 'ConfigMap', 'demo-genesis', { metadata, data: { 'genesis.json': '{}' } }),
  ca: object('v1', 'Secret', 'organization-ca', { metadata, stringData: { 'ca.crt': 'certificate' } }),
  password: object('v1', 'Secret', 'payloads-password', { stringData: { password: 'password' } }),
  service: object('v1', 'Service', 'member', { metadata, spec: { selector: labels, ports: [{ port: 8443 }] } }),
  pod: pod('member-0'),
  statefulSet: object('apps/v1', 'StatefulSet', 'member', {
    metadata,
    spec: { selector: { matchLabels: labels }, template: { metadata, spec: pod('').spec } },
  }),
} satisfies Record<string, Manifest>;

export const PLUGIN_CRDS: readonly Manifest[] = [
  ['networking.k8s.aws', 'PolicyEndpoint', 'policyendpoints'],
  ['networking.k8s.aws', 'ApplicationNetworkPolicy', 'applicationnetworkpolicies'],
  ['networking.gke.io', 'FQDNNetworkPolicy', 'fqdnnetworkpolicies'],
].map(([group, kind, plural]) => schemalessCrd(group!, 'v1alpha1', kind!, plural));

/** An admission policy with its binding. It judges only dry runs, so that the chart can always be installed. */
export function admissionRule(name: string, resources: string[], expression: string): Manifest[] {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name } };
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE'], resources }];
  const validations = [{ expression: `!request.dryRun || ${expression}` }];
  return [
    { ...common, kind: 'ValidatingAdmissionPolicy', spec: { matchConstraints: { resourceRules }, validations } },
    { ...common, kind: 'ValidatingAdmissionPolicyBinding', spec: { policyName: name, validationActions: ['Deny'] } },
  ];
}

/** Stand-ins for the platforms' webhooks. */
export const PLATFORM_RULES: readonly Manifest[] = [
  // The access review of rancher/webhook, psalabels.go, here for namespaces named rancher-*.
  ...admissionRule(
    'rancher-webhook',
    ['namespaces'],
    `!object.metadata.name.startsWith("rancher-") ||
    [object.metadata.?annotations[?"field.cattle.io/projectId"].orValue(":").split(":")].all(id,
    authorizer.group("management.cattle.io").resource("projects").namespace(id[0]).name(id[1]).check("updatepsa").allowed())`,
  ),
  // The constraint rbac-binding-limitation, as quoted in bitnami-labs/sealed-secrets, docs/GKE.md.
  ...admissionRule(
    'gke-warden',
    ['rolebindings', 'clusterrolebindings'],
    '!object.subjects.exists(subject, subject.name == "system:authenticated")',
  ),
];
