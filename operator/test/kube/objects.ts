import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeObject, ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { getCondition } from '../../src/runtime/conditions.ts';

/** Reads, patches and waits for the objects of a test's namespace. `client` is a function because `beforeAll` sets it. */
export function objectsIn(client: () => KubeClient, home: string) {
  const get = <T extends KubeObject>(type: ResourceType<T>, name: string, namespace = home) =>
    client().get(type, { namespace, name });
  return {
    get,
    exists: <T extends KubeObject>(type: ResourceType<T>, name: string, namespace = home) =>
      until(() => get(type, name, namespace), `${type.kind} ${namespace}/${name} exists`),
    /** Waits for a reason of the Ready condition, and returns the condition. */
    becomes: (type: ResourceType<ResourceWithStatus>, name: string, reason: string, namespace = home) =>
      until(async () => {
        const ready = getCondition((await get(type, name, namespace))?.status?.conditions, 'Ready');
        return ready?.reason === reason ? ready : undefined;
      }, `${type.kind} ${name} has reason ${reason}`),
    patch: (type: ResourceType, name: string, change: object) =>
      client().patch(type, { namespace: home, name }, change),
    setStatus: (type: ResourceType, name: string, status: object) =>
      client().patch(type, { namespace: home, name }, { status }, { subresource: 'status' }),
  };
}
