import type { TesseraNodeStatus } from '@quorum-operator/common/api/tessera-node.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { databaseSpec, passwordSpec } from './payload-database.ts';
import type { Vault } from './vault.ts';

/** The two transaction managers of the scenario, and where they are. */
export const ALPHA = organizationNamespace('alpha');
export const BRAVO = organizationNamespace('bravo');
/** Bravo's is in a namespace of its own. */
export const SEGMENT = `${BRAVO}-tessera`;
export const ALPHA_NAME = 'alpha-payloads';
export const BRAVO_NAME = 'bravo-payloads';

/** Sealed keys, a Postgres of somebody else's with its driver from an image, two pods. */
export const alphaManager = (driver: string) => ({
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

/** A key in a vault where there is one, a Postgres by password, one pod. */
export const bravoManager = (driver: string, vault: Vault | undefined, namespace: typeof BRAVO | typeof SEGMENT) => ({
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

/** A member with a transaction manager in the third organization, which is no party to what the other two send each other. */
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

/** A TesseraNode. */
export interface Manager {
  readonly name: string;
  readonly namespace: string;
}

export async function statusOf(cluster: Cluster, { name, namespace }: Manager): Promise<TesseraNodeStatus> {
  const { stdout } = await cluster.kubectl(['get', 'tesseranode', name, '-n', namespace, '-o', 'json']);
  return JSON.parse(stdout).status ?? {};
}

/** A condition in one line: `False DatabaseUnreachable: …`. */
export async function conditionOf(cluster: Cluster, manager: Manager, type: string): Promise<string> {
  const condition = (await statusOf(cluster, manager)).conditions?.find((one) => one.type === type);
  return condition ? `${condition.status} ${condition.reason}: ${condition.message}` : 'not told';
}

/** What events say of the manager's restarts since a time (ms), a line each. */
export async function restartsOf(cluster: Cluster, { name, namespace }: Manager, since: number): Promise<string> {
  const { stdout } = await cluster.kubectl(['get', 'events.v1.events.k8s.io', '-n', namespace, '-o', 'json']);
  const { items } = JSON.parse(stdout) as {
    items: { note: string; eventTime: string; series?: { lastObservedTime: string }; regarding: { name: string } }[];
  };
  return items
    .filter(({ regarding, note }) => regarding.name === name && note.includes('Restarting pod '))
    .filter(({ series, eventTime }) => Date.parse(series?.lastObservedTime ?? eventTime) >= since)
    .map(({ note }) => note)
    .join('\n');
}

/** When the manager's first pod was made, and when it became Ready: ms, by the second. */
export async function startOf(
  cluster: Cluster,
  { name, namespace }: Manager,
): Promise<{ readonly made: number; readonly ready: number }> {
  const { stdout } = await cluster.kubectl(['get', 'pod', `${name}-0`, '-n', namespace, '-o', 'json']);
  const { metadata, status } = JSON.parse(stdout) as {
    metadata: { creationTimestamp: string };
    status: { conditions: { type: string; lastTransitionTime: string }[] };
  };
  const ready = status.conditions.find(({ type }) => type === 'Ready');
  return { made: Date.parse(metadata.creationTimestamp), ready: Date.parse(ready?.lastTransitionTime ?? '') };
}
