import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, EXAMPLE } from '@quorum-operator/tools/demo/install.ts';
import { KINDS, ORGANIZATIONS, readiness } from '@quorum-operator/tools/demo/network.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { parseAllDocuments } from 'yaml';

interface Manifest {
  kind: string;
  metadata: { name: string; namespace?: string };
}

/** The objects that must survive a deletion, with their UIDs. */
export async function survivors(cluster: Cluster): Promise<string[]> {
  const items = await getItems<{ kind: string; metadata: { name: string; namespace: string; uid: string } }>(cluster, [
    'secrets,persistentvolumeclaims',
    '-A',
  ]);
  const lasting = items.filter(
    ({ kind, metadata: { name, namespace } }) =>
      namespace.startsWith('demo-') &&
      (kind === 'PersistentVolumeClaim' || /-nodekey$|^organization-ca$|-token$|-pin$/.test(name)),
  );
  return lasting.map(({ kind, metadata: { namespace, name, uid } }) => `${kind} ${namespace}/${name} ${uid}`).sort();
}

/** Deletes all four kinds, the Consortium first: otherwise each validator would wait to be voted out. */
export async function deleteConsortium(cluster: Cluster): Promise<void> {
  for (const kind of KINDS.split(',')) {
    await kubectlWithin(cluster, 120, ['delete', kind, '--all', '--all-namespaces', '--wait=true']);
  }
  await podsGone(cluster, 'quorum-operator.io/consortium');
}

async function podsGone(cluster: Cluster, selector: string): Promise<void> {
  const wait = ['wait', 'pod', '-A', '-l', selector, '--for=delete', '--timeout=300s'];
  await cluster.kubectl(wait, { timeoutMs: 330_000, allowFailure: true });
}

/** Deletes a consortium's namespaces with their contents, which the operator never does. */
export async function deleteNamespaces(cluster: Cluster, consortium: string): Promise<void> {
  const selector = `quorum-operator.io/consortium=${consortium}`;
  const namespaces = ['namespace', '-l', selector];
  await cluster.kubectl(['delete', ...namespaces, '--wait=false']);
  await podsGone(cluster, selector);
  // Kubernetes checks a terminating namespace again after half of its pods' grace period (90 s), or when it changes.
  await cluster.kubectl(['annotate', ...namespaces, '--overwrite', 'e2e/pods=gone'], { allowFailure: true });
  await kubectlWithin(cluster, 240, ['delete', ...namespaces, '--ignore-not-found']);
}

/** Applies the example under another consortium name. Returns the reasons that resources reported meanwhile. */
export async function applyInReverse(cluster: Cluster, from: string, to: string, issuer: Issuer): Promise<string> {
  const text = (await readFile(EXAMPLE, 'utf8')).replaceAll(new RegExp(`\\b${from}\\b`, 'g'), to);
  const manifests = parseAllDocuments(text)
    .map((document) => document.toJS() as Manifest | null)
    .filter((manifest): manifest is Manifest => manifest !== null);
  const namespaces = manifests.filter(({ kind }) => kind === 'Namespace');
  const others = manifests.filter(({ kind }) => kind !== 'Namespace').reverse();
  await applyManifests(cluster, namespaces);
  const reasons = new Set<string>();
  for (const manifest of others) {
    await applyManifests(cluster, [manifest]);
    await sleep(1_000); // Let the operator reconcile each manifest before the next arrives.
    for (const { name, why } of await readiness(cluster)) reasons.add(`${name}: ${why}`);
  }
  for (const organization of ORGANIZATIONS) {
    const metadata = { name: 'users-jwks', namespace: `${to}-${organization}` };
    const data = { 'jwks.json': JSON.stringify(issuer.jwks) };
    await applyManifests(cluster, [{ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }]);
  }
  return [...reasons].join('\n');
}
