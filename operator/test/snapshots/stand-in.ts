/**
 * A stand-in for what external-snapshotter installs: the real group and names of VolumeSnapshots with a schema of our own, which knows only
 * what is used here, and its controller, played by whoever calls these functions. No volume is copied.
 */
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CUSTOMRESOURCEDEFINITIONS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';

const [GROUP, PLURAL, KIND] = ['snapshot.storage.k8s.io', 'volumesnapshots', 'VolumeSnapshot'];
const NAME = `${PLURAL}.${GROUP}`;

export const VOLUMESNAPSHOTS: ResourceType = {
  group: GROUP,
  version: 'v1',
  plural: PLURAL,
  kind: KIND,
  namespaced: true,
};

const text = { type: 'string' };
const object = (properties: object, required: readonly string[] = []) => ({ type: 'object', properties, required });

const crd: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: NAME,
    // the API server serves this group only with a word on who approved it
    annotations: { 'api-approved.kubernetes.io': 'unapproved, a stand-in for tests' },
  },
  spec: {
    group: GROUP,
    scope: 'Namespaced',
    names: { plural: PLURAL, singular: 'volumesnapshot', kind: KIND, listKind: `${KIND}List` },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: object(
            {
              spec: object({ source: object({ persistentVolumeClaimName: text }), volumeSnapshotClassName: text }, [
                'source',
              ]),
              status: object({ readyToUse: { type: 'boolean' }, error: object({ message: text }) }),
            },
            ['spec'],
          ),
        },
      },
    ],
  },
};

const isServed = (client: KubeClient) =>
  client.list(VOLUMESNAPSHOTS, {}).then(
    () => true,
    () => false,
  );

/** @param until waits for a condition */
export async function installSnapshots(
  client: KubeClient,
  until: (condition: () => Promise<unknown>, what: string) => Promise<unknown>,
): Promise<() => Promise<void>> {
  await client.create(CUSTOMRESOURCEDEFINITIONS, crd);
  await until(() => isServed(client), 'VolumeSnapshots are served');
  return async () => {
    await client.delete(CUSTOMRESOURCEDEFINITIONS, { name: NAME });
    await until(async () => !(await isServed(client)), 'VolumeSnapshots are served no more');
  };
}

/** What the snapshot controller says of one. */
export async function setSnapshot(
  client: KubeClient,
  { metadata }: KubeObject,
  status: { readyToUse: boolean; error?: { message: string } },
): Promise<void> {
  const key = { namespace: metadata.namespace!, name: metadata.name };
  await client.patch(VOLUMESNAPSHOTS, key, { status }, { subresource: 'status' });
}
