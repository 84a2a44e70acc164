/** A real Traefik as the cluster's Ingress and Gateway API controller, under the names that examples/exposure expects. */
import { join } from 'node:path';
import type {
  ClusterRole,
  ClusterRoleBinding,
  Pod,
  Service,
  ServiceAccount,
} from '@quorum-operator/common/kube/manifests.ts';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms, gatewayApiCrds, VERSIONS } from '@quorum-operator/common/test/programs/tools.ts';
import { writeImageArchive } from '@quorum-operator/tools/cluster/image-archive.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { restrictedContainer, restrictedPod } from './restricted-pod.ts';
import { schemalessCrd } from './schemaless-crd.ts';

const NAME = 'traefik';
const GATEWAY_API = 'gateway.networking.k8s.io';
const labels = { 'app.kubernetes.io/name': NAME };
const metadata = { name: NAME, namespace: NAME, labels };

/** Traefik serves none of its kinds until it can list them all. */
const KINDS = [
  ...['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP', 'Middleware', 'MiddlewareTCP'],
  ...['ServersTransport', 'ServersTransportTCP', 'TLSOption', 'TLSStore', 'TraefikService'],
];

const ARGUMENTS = [
  // Both would contact Traefik Labs. The version check is on by default.
  '--global.checknewversion=false',
  '--global.sendanonymoususage=false',
  '--entrypoints.websecure.address=:8443',
  '--providers.kubernetescrd',
  '--providers.kubernetesingress',
  '--providers.kubernetesgateway',
  '--log.level=INFO',
];

/** Serves port 443 of `address` until the stack is disposed. */
export async function startTraefik(stack: AsyncDisposableStack, cluster: Cluster, address: string): Promise<void> {
  const image = await traefikImage();
  const gatewayApi = (await gatewayApiCrds()).flatMap((file) => ['-f', file]);
  const base = [namespace(NAME), ...KINDS.map(traefikCrd), ...permissions(), ingressClass];
  stack.defer(async () => {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: base });
    await cluster.kubectl(['delete', '--ignore-not-found', '-f', '-', ...gatewayApi], { input, timeoutMs: 240_000 });
  });
  await cluster.loadImages([image]);
  await applyManifests(cluster, base);
  await cluster.kubectl(['apply', '--server-side', ...gatewayApi]);
  await cluster.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  await applyManifests(cluster, [gatewayClass, pod(image.name), service]);
  await assignBalancer(cluster, NAME, NAME, address);
  await cluster.kubectl(['wait', '--for=condition=Ready', `pod/${NAME}`, '-n', NAME, '--timeout=180s'], {
    timeoutMs: 200_000,
  });
}

/** Simulates the cloud controller by writing the address into the Service's status. */
export async function assignBalancer(cluster: Cluster, inNamespace: string, name: string, ip: string): Promise<void> {
  const target = [`service/${name}`, '-n', inNamespace];
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
  await kubectlWithin(cluster, 120, ['wait', '--for=create', ...target]);
  await cluster.kubectl(['patch', ...target, '--subresource=status', '--type=merge', '-p', status]);
}

/** The program needs no library. It is position-independent, and so needs the loader, which `ldd` lists only for others. */
async function traefikImage(): Promise<ImageFile> {
  const { traefik } = await ensurePrograms(['traefik'], consoleOutput().line);
  const libraries = (await run('ldd', ['/bin/sh'])).stdout.match(/(?<=\s)\/\S+/g) ?? [];
  const name = `quorum-operator.local/fixture-traefik:${VERSIONS.traefik}`;
  const file = join(cacheDirectory(), 'images', `fixture-traefik-${VERSIONS.traefik}.tar`);
  const entries = [
    { path: NAME, file: traefik, mode: 0o755 },
    ...libraries.map((library) => ({ path: library.slice(1), file: library, mode: 0o755 })),
  ];
  await writeImageArchive(file, { name, entries, entrypoint: [`/${NAME}`] });
  return { name, file };
}

/** The conda-forge package has no CRDs. Traefik reads the fields itself, but the API server does not validate them. */
const traefikCrd = (kind: string): object => schemalessCrd('traefik.io', 'v1alpha1', kind);

function permissions(): [ServiceAccount, ClusterRole, ClusterRoleBinding] {
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const verbs = ['get', 'list', 'watch'];
  const rules = [
    { apiGroups: [''], resources: ['services', 'secrets', 'configmaps', 'namespaces', 'nodes'], verbs },
    { apiGroups: ['discovery.k8s.io', 'networking.k8s.io', 'traefik.io', GATEWAY_API], resources: ['*'], verbs },
    { apiGroups: [GATEWAY_API], resources: ['*/status'], verbs: ['update'] },
  ];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion, kind: 'ClusterRole', metadata: { name: NAME }, rules },
    {
      apiVersion,
      kind: 'ClusterRoleBinding',
      metadata: { name: NAME },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: NAME },
      subjects: [{ kind: 'ServiceAccount', name: NAME, namespace: NAME }],
    },
  ];
}

const ingressClass = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: NAME },
  spec: { controller: 'traefik.io/ingress-controller' },
};

const gatewayClass = {
  apiVersion: `${GATEWAY_API}/v1`,
  kind: 'GatewayClass',
  metadata: { name: NAME },
  spec: { controllerName: 'traefik.io/gateway-controller' },
};

const service: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    selector: labels,
    ports: [{ port: 443, targetPort: 8443 }],
  },
};

function pod(image: string): Pod {
  const readinessProbe = { tcpSocket: { port: 8443 }, periodSeconds: 2, timeoutSeconds: 10 };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: {
      ...restrictedPod(65532),
      serviceAccountName: NAME,
      automountServiceAccountToken: true,
      containers: [
        {
          name: NAME,
          image,
          args: ARGUMENTS,
          securityContext: restrictedContainer,
          resources: { requests: { cpu: '100m' } },
          readinessProbe,
        },
      ],
    },
  };
}
