/**
 * A stand-in for external-snapshotter: a VolumeSnapshot CRD with the real group and names, and a minimal schema. The
 * calling test acts as the snapshot controller. No volume is copied.
 */

import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { CustomResourceDefinition } from '@quorum-operator/common/kube/manifests.ts';
import { CUSTOMRESOURCEDEFINITIONS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { VolumeSnapshot } from '../../src/controllers/backup/observation.ts';

const [GROUP, PLURAL, KIND] = ['snapshot.storage.k8s.io', 'volumesnapshots', 'VolumeSnapshot'];
const NAME = `${PLURAL}.${GROUP}`;

export const VOLUMESNAPSHOTS: ResourceType<VolumeSnapshot> = {
  group: GROUP,
  version: 'v1',
  plural: PLURAL,
  kind: KIND,
  namespaced: true,
};

const text = { type: 'string' };
const object = <Properties>(properties: Properties, required: readonly string[] = []) => ({
  type: 'object',
  properties,
  required,
});

const crd: CustomResourceDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: NAME,
    // The API server requires this annotation on CRDs in a k8s.io group.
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

/** Returns a function that removes the CRD again. */
export async function installSnapshots(
  client: KubeClient,
  until: (condition: () => Promise<unknown>, description: string) => Promise<unknown>,
): Promise<() => Promise<void>> {
  await client.create(CUSTOMRESOURCEDEFINITIONS, crd);
  await until(() => isServed(client), 'VolumeSnapshots are served');
  return async () => {
    await client.delete(CUSTOMRESOURCEDEFINITIONS, { name: NAME });
    await until(async () => !(await isServed(client)), 'VolumeSnapshots are no longer served');
  };
}

export async function setSnapshot(
  client: KubeClient,
  { metadata }: KubeObject,
  status: { readyToUse: boolean; error?: { message: string } },
): Promise<void> {
  const key = { namespace: metadata.namespace, name: metadata.name };
  await client.patch(VOLUMESNAPSHOTS, key, { status }, { subresource: 'status' });
}
