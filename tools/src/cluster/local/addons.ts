import type {
  BuiltIn,
  ClusterRole,
  Container,
  Deployment,
  PodSpec,
  RbacRule,
  RoleBinding,
  ServicePort,
  StorageClass,
  Volume,
  VolumeMount,
} from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ClusterDns } from '@quorum-operator/common/test/programs/cluster.ts';
import { NETWORK, PAUSE_IMAGE, PROVISIONER, STORAGE_CLASS } from './layout.ts';

type ClusterRoleBinding = Omit<RoleBinding, 'kind'> & { kind: 'ClusterRoleBinding' };
type Subject = NonNullable<RoleBinding['subjects']>[number];

export interface DaemonSet extends KubeObject {
  kind: 'DaemonSet';
  spec: Pick<Deployment['spec'], 'selector' | 'template'>;
  status?: { numberReady: number };
}

export interface Manifest {
  path: string;
  object: BuiltIn | ClusterRole | ClusterRoleBinding | DaemonSet | StorageClass;
}

const RBAC = 'rbac.authorization.k8s.io';

/** RBAC for the cluster's add-ons. It must be applied before they start. */
export function rbacManifests(dns: ClusterDns): Manifest[] {
  const readVerbs = ['get', 'list', 'watch'];
  return [
    ...clusterRoleWithBinding(
      'kube-network-policies',
      { kind: 'ServiceAccount', name: 'kube-network-policies', namespace: 'kube-system' },
      [
        { apiGroups: [''], resources: ['pods', 'namespaces', 'nodes'], verbs: readVerbs },
        { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs: readVerbs },
      ],
    ),
    ...clusterRoleWithBinding('volume-provisioner', { kind: 'User', name: 'volume-provisioner', apiGroup: RBAC }, [
      { apiGroups: [''], resources: ['persistentvolumeclaims'], verbs: readVerbs },
      { apiGroups: [''], resources: ['persistentvolumes'], verbs: [...readVerbs, 'create', 'delete'] },
      { apiGroups: ['storage.k8s.io'], resources: ['storageclasses'], verbs: readVerbs },
    ]),
    ...clusterRoleWithBinding('system:coredns', { kind: 'ServiceAccount', name: 'coredns', namespace: dns.namespace }, [
      { apiGroups: [''], resources: ['endpoints', 'services', 'pods', 'namespaces'], verbs: readVerbs },
      { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: readVerbs },
    ]),
  ];
}

function clusterRoleWithBinding(name: string, subject: Subject, rules: RbacRule[]): Manifest[] {
  return [
    {
      path: `/apis/${RBAC}/v1/clusterroles/${name}`,
      object: { apiVersion: `${RBAC}/v1`, kind: 'ClusterRole', metadata: { name }, rules },
    },
    {
      path: `/apis/${RBAC}/v1/clusterrolebindings/${name}`,
      object: {
        apiVersion: `${RBAC}/v1`,
        kind: 'ClusterRoleBinding',
        metadata: { name },
        roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
        subjects: [subject],
      },
    },
  ];
}

/** The default StorageClass. Its volumes are subfolders of the cluster's folder. */
export function storageManifests(): Manifest[] {
  return [
    {
      path: `/apis/storage.k8s.io/v1/storageclasses/${STORAGE_CLASS}`,
      object: {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: {
          name: STORAGE_CLASS,
          annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
        },
        provisioner: PROVISIONER,
        reclaimPolicy: 'Delete',
        volumeBindingMode: 'WaitForFirstConsumer',
      },
    },
  ];
}

const corefile = ({ domain, port }: ClusterDns): string => `.:${port} {
    errors
    health
    ready
    kubernetes ${domain} in-addr.arpa {
        pods insecure
        ttl 5
    }
    cache 5
}
`;

/** `program` is the path of coredns on the host. */
export function dnsManifests(program: string, dns: ClusterDns): Manifest[] {
  const { labels, namespace } = dns;
  const metadata = { name: 'coredns', namespace };
  const core = `/api/v1/namespaces/${namespace}`;
  const v1 = { apiVersion: 'v1', metadata };
  const ports: ServicePort[] = [
    { name: 'dns', port: 53, targetPort: dns.port, protocol: 'UDP' },
    { name: 'dns-tcp', port: 53, targetPort: dns.port, protocol: 'TCP' },
  ];
  return [
    { path: core, object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } } },
    { path: `${core}/serviceaccounts/coredns`, object: { ...v1, kind: 'ServiceAccount' } },
    { path: `${core}/configmaps/coredns`, object: { ...v1, kind: 'ConfigMap', data: { Corefile: corefile(dns) } } },
    {
      path: `${core}/services/kube-dns`,
      object: {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'kube-dns', namespace },
        spec: { clusterIP: NETWORK.dns, selector: labels, ports },
      },
    },
    {
      path: `/apis/apps/v1/namespaces/${namespace}/deployments/coredns`,
      object: {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: corednsPod(program) } },
      },
    },
  ];
}

function corednsPod(program: string): PodSpec {
  return {
    serviceAccountName: 'coredns',
    dnsPolicy: 'Default',
    priorityClassName: 'system-cluster-critical',
    containers: [
      {
        ...hostProgram('coredns', ['-conf', '/etc/coredns/Corefile']),
        resources: { requests: { cpu: '100m', memory: '40Mi' }, limits: { memory: '170Mi' } },
        readinessProbe: { httpGet: { path: '/ready', port: 8181 }, periodSeconds: 1 },
        livenessProbe: { httpGet: { path: '/health', port: 8080 }, periodSeconds: 10, initialDelaySeconds: 10 },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
        },
        volumeMounts: [PROGRAM_MOUNT, { name: 'config', mountPath: '/etc/coredns' }],
      },
    ],
    volumes: [programVolume(program), { name: 'config', configMap: { name: 'coredns' } }],
  };
}

/** `program` is the path of the NetworkPolicy agent on the host. */
export function networkPolicyManifests(program: string): Manifest[] {
  const metadata = { name: 'kube-network-policies', namespace: 'kube-system' };
  const labels = { 'k8s-app': 'kube-network-policies' };
  const pod: PodSpec = {
    hostNetwork: true,
    serviceAccountName: 'kube-network-policies',
    priorityClassName: 'system-node-critical',
    tolerations: [{ operator: 'Exists' }],
    containers: [
      {
        ...hostProgram('kube-network-policies', []),
        env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
        // The first packet of every connection waits for the agent, so it must get CPU on a busy host.
        resources: { requests: { cpu: '200m', memory: '50Mi' } },
        securityContext: { capabilities: { drop: ['ALL'], add: ['NET_ADMIN'] } },
        volumeMounts: [PROGRAM_MOUNT],
      },
    ],
    volumes: [programVolume(program)],
  };
  return [
    {
      path: '/api/v1/namespaces/kube-system/serviceaccounts/kube-network-policies',
      object: { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    },
    {
      path: '/apis/apps/v1/namespaces/kube-system/daemonsets/kube-network-policies',
      object: {
        apiVersion: 'apps/v1',
        kind: 'DaemonSet',
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
      },
    },
  ];
}

export const PROGRAM_MOUNT: VolumeMount = { name: 'program', mountPath: '/program', readOnly: true };

/** Builds a container that runs a static binary mounted from the host, which saves building and loading an image. */
export function hostProgram(name: string, args: string[]): Container {
  return { name, image: PAUSE_IMAGE, imagePullPolicy: 'Never', command: ['/program'], args };
}

export function programVolume(path: string): Volume {
  return { name: 'program', hostPath: { path, type: 'File' } };
}
