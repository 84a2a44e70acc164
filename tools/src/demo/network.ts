import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import type { JWK } from 'jose';
import { getField, getItems, kubectlWithin } from '../cluster/kubectl.ts';
import { applyManifests, EXAMPLE, namespace } from './install.ts';
import type { Output, Progress } from './output.ts';
import { createIssuer, createLoginKey, type Issuer } from './users.ts';

export const CONSORTIUM = 'demo';
export const CLIENT_NAMESPACE = 'quorum-clients';
export const ORGANIZATIONS = ['alpha', 'bravo', 'charlie', 'delta'] as const;
export const KINDS = 'consortiums,quorumnodes,tesseranodes,hsmsigners';

export function organizationNamespace(organization: string): string {
  return `${CONSORTIUM}-${organization}`;
}

/** Applies examples/consortium.yaml, or a scenario's variant of it, and then `applyLogins`. */
export async function applyExample(cluster: Cluster, manifests?: readonly object[]): Promise<Map<string, Issuer>> {
  const input = manifests && JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests });
  await cluster.kubectl(['apply', '--server-side', '--field-manager=demo', '-f', input ? '-' : EXAMPLE], { input });
  return applyLogins(cluster);
}

/** Creates the clients' namespace, and a token issuer per organization with its public keys in `users-jwks`. */
export async function applyLogins(cluster: Cluster): Promise<Map<string, Issuer>> {
  await applyManifests(cluster, [namespace(CLIENT_NAMESPACE)]);
  const issuers = await Promise.all(
    ORGANIZATIONS.map(async (name) => createIssuer(CONSORTIUM, name, await loginKey(cluster, name))),
  );
  await applyManifests(cluster, issuers.map(jwksConfigMap));
  return new Map(issuers.map((issuer) => [issuer.organization, issuer]));
}

export function jwksConfigMap({ organization, jwks }: Issuer): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'users-jwks', namespace: organizationNamespace(organization) },
    data: { 'jwks.json': JSON.stringify(jwks) },
  };
}

/** The key is created once per cluster, so that a second demo does not invalidate the nodes' configuration. */
export async function loginKey(cluster: Cluster, organization: string): Promise<JWK> {
  const name = `login-${organization}`;
  const stdout = await getField(cluster, ['secret', name, '-n', CLIENT_NAMESPACE, '--ignore-not-found'], '{.data.key}');
  if (stdout !== '') return JSON.parse(Buffer.from(stdout, 'base64').toString('utf8')) as JWK;
  const key = await createLoginKey();
  const metadata = { name, namespace: CLIENT_NAMESPACE };
  await applyManifests(cluster, [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: JSON.stringify(key) } } satisfies Secret,
  ]);
  return key;
}

interface Readiness {
  name: string;
  ready: boolean;
  why: string;
}

export async function readiness(cluster: Cluster): Promise<Readiness[]> {
  const items = await getItems<ResourceWithStatus>(cluster, [KINDS, '--all-namespaces']);
  return items.map(({ kind, metadata, status }) => {
    const ready = status?.conditions?.find((condition) => condition.type === 'Ready');
    return {
      name: `${kind} ${metadata.namespace === undefined ? '' : `${metadata.namespace}/`}${metadata.name}`,
      ready: ready?.status === 'True',
      why: ready === undefined ? 'no status yet' : `${ready.reason ?? ''}: ${ready.message ?? ''}`,
    };
  });
}

/**
 * Waits until all resources of the four kinds are Ready at the same time, and shows their count on one line. A kind may have no resources.
 * @throws when there are no resources, or when one is not Ready after `timeoutSeconds`, naming each such resource with its reason.
 */
export async function waitReady(cluster: Cluster, output: Output, timeoutSeconds = 300): Promise<void> {
  const deadline = performance.now() + timeoutSeconds * 1000;
  const progress = new AbortController();
  const showing = showProgress(cluster, output, progress.signal);
  let resources: Readiness[] | undefined;
  try {
    const failures = (
      await Promise.all(KINDS.split(',').map((kind) => waitForKind(cluster, kind, timeoutSeconds)))
    ).flat();
    // Each resource has been Ready at some point. Now wait until all are Ready at the same time.
    resources = await readiness(cluster);
    while (failures.length === 0 && resources.some(({ ready }) => !ready) && performance.now() < deadline) {
      await sleep(1_000);
      resources = await readiness(cluster);
    }
    if (resources.length === 0) throw new Error(`the cluster has no ${KINDS} to wait for`);
    const missing = resources.filter(({ ready }) => !ready).map(({ name, why }) => `${name}: ${why}`);
    const problems = missing.length > 0 ? missing : failures;
    if (problems.length > 0) throw new Error(`not Ready after ${timeoutSeconds} s:\n${problems.join('\n')}`);
  } finally {
    progress.abort();
    await showing;
    if (resources !== undefined) output.progress(progressOf(resources));
    output.endProgress();
  }
}

/** Returns the error of `kubectl wait`, which also compares generations. A kind without resources is not an error. */
async function waitForKind(cluster: Cluster, kind: string, timeoutSeconds: number): Promise<string[]> {
  const { code, stderr } = await cluster.kubectl(
    ['wait', kind, '--all', '--all-namespaces', '--for=condition=Ready', `--timeout=${timeoutSeconds}s`],
    { timeoutMs: (timeoutSeconds + 30) * 1000, allowFailure: true },
  );
  return code === 0 || stderr.includes('no matching resources found') ? [] : [stderr.trim()];
}

function progressOf(resources: readonly Readiness[]): Progress {
  const waiting = resources.filter(({ ready }) => !ready);
  // The Consortium is listed first, and only waits for the others.
  const last = waiting.at(-1);
  const detail = last && `${last.name}: ${last.why}`;
  return { ready: resources.length - waiting.length, total: resources.length, detail };
}

async function showProgress(cluster: Cluster, output: Output, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const resources = await readiness(cluster).catch(() => []);
    if (resources.length > 0) output.progress(progressOf(resources));
    await sleep(2_000, undefined, { signal }).catch(() => undefined);
  }
}

/** Waits until a node's pod is Ready, which does not depend on blocks. */
export async function waitForGateway(
  cluster: Cluster,
  organization: string,
  node: string,
  timeoutSeconds: number,
): Promise<void> {
  const pod = ['wait', `pod/${node}-0`, '-n', organizationNamespace(organization)];
  for (const condition of ['create', 'condition=Ready'])
    await kubectlWithin(cluster, timeoutSeconds, [...pod, `--for=${condition}`]);
}

export function gatewayUrl(organization: string, node: string): string {
  return `https://${node}.${organizationNamespace(organization)}.svc:8443`;
}

export async function organizationCa(cluster: Cluster, organization: string): Promise<string> {
  return getField(
    cluster,
    ['configmap', 'organization-ca', '-n', organizationNamespace(organization)],
    '{.data.ca\\.crt}',
  );
}
