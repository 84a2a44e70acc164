import type { TesseraNodeStatus } from '@quorum-operator/common/api/tessera-node.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems, getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { databaseSpec, passwordSpec } from './payload-database.ts';
import type { Vault } from './vault.ts';

export const ALPHA = organizationNamespace('alpha');
export const BRAVO = organizationNamespace('bravo');
/** Separate namespace for bravo's Tessera. */
export const SEGMENT = `${BRAVO}-tessera`;
export const ALPHA_NAME = 'alpha-payloads';
export const BRAVO_NAME = 'bravo-payloads';

export const alphaTesseraNode = (driver: string) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'TesseraNode',
  metadata: { name: ALPHA_NAME, namespace: ALPHA },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: 'alpha',
    environment: 'Development',
    keys: [{ name: 'payloads', hsmSealed: { signerRef: { name: 'alpha-signer' } } }],
    database: { postgres: databaseSpec, driver: { image: driver } },
    replicas: 2,
    deletionPolicy: 'Delete',
  },
});

export const bravoTesseraNode = (
  driver: string,
  vault: Vault | undefined,
  namespace: typeof BRAVO | typeof SEGMENT,
) => ({
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'TesseraNode',
  metadata: { name: BRAVO_NAME, namespace },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: 'bravo',
    environment: 'Development',
    segment: namespace === SEGMENT ? 'Namespace' : 'Shared',
    ...(vault?.tessera ? { image: vault.tessera } : {}),
    keys: [
      vault
        ? { name: 'vaulted', vault: vault.key }
        : { name: 'sealed', hsmSealed: { signerRef: { name: 'bravo-signer' } } },
    ],
    database: { postgres: passwordSpec, driver: { image: driver } },
    deletionPolicy: 'Delete',
  },
});

/** A member and a Tessera for charlie, which is not a party to the payloads between alpha and bravo. */
export const thirdMember = () => {
  const namespace = organizationNamespace('charlie');
  const spec = {
    consortiumRef: { name: CONSORTIUM },
    organization: 'charlie',
    environment: 'Development',
    storage: { size: '1Gi' },
    deletionPolicy: 'Delete',
  };
  return [
    {
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'TesseraNode',
      metadata: { name: 'charlie-tessera', namespace },
      spec: {
        ...spec,
        keys: [{ name: 'first', secretRef: { name: 'charlie-tessera-key', generate: true } }],
        database: { embedded: {} },
      },
    },
    {
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'QuorumNode',
      metadata: { name: 'charlie-member', namespace },
      spec: { ...spec, role: 'Member', tesseraRef: { name: 'charlie-tessera' } },
    },
  ];
};

export interface TesseraRef {
  readonly name: string;
  readonly namespace: string;
}

export async function statusOf(cluster: Cluster, { name, namespace }: TesseraRef): Promise<TesseraNodeStatus> {
  const { stdout } = await cluster.kubectl(['get', 'tesseranode', name, '-n', namespace, '-o', 'json']);
  return JSON.parse(stdout).status ?? {};
}

/** For example, `False DatabaseUnreachable: …`. */
export async function conditionOf(cluster: Cluster, tessera: TesseraRef, type: string): Promise<string> {
  const condition = (await statusOf(cluster, tessera)).conditions?.find((one) => one.type === type);
  return condition ? `${condition.status} ${condition.reason}: ${condition.message}` : 'not reported';
}

/** The messages of the TesseraNode's restart events since a Unix time in milliseconds, one per line. */
export async function restartsOf(cluster: Cluster, { name, namespace }: TesseraRef, since: number): Promise<string> {
  const items = await getItems<{
    note: string;
    eventTime: string;
    series?: { lastObservedTime: string };
    regarding: { name: string };
  }>(cluster, ['events.v1.events.k8s.io', '-n', namespace]);
  return items
    .filter(({ regarding, note }) => regarding.name === name && note.includes('Restarting pod '))
    .filter(({ series, eventTime }) => Date.parse(series?.lastObservedTime ?? eventTime) >= since)
    .map(({ note }) => note)
    .join('\n');
}

/** Creation and Ready times of the TesseraNode's first pod, in Unix milliseconds with a resolution of one second. */
export async function startOf(
  cluster: Cluster,
  { name, namespace }: TesseraRef,
): Promise<{ readonly created: number; readonly ready: number }> {
  const { metadata, status } = await getJson<{
    metadata: { creationTimestamp: string };
    status: { conditions: { type: string; lastTransitionTime: string }[] };
  }>(cluster, ['pod', `${name}-0`, '-n', namespace]);
  const ready = status.conditions.find(({ type }) => type === 'Ready');
  return { created: Date.parse(metadata.creationTimestamp), ready: Date.parse(ready?.lastTransitionTime ?? '') };
}
