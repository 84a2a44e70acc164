/**
 * Releases 0.1.0 and 0.2.0 dropped the defaults when a spec set any resources. Adding them to a running workload would
 * restart it, and could leave its pod unschedulable (ADR 0052).
 */

import type { Container, Deployment, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { asStrings, type Requirements, sets } from './resources.ts';

type Workload = StatefulSet | Deployment;

/** The `resources` in a spec, by container name. */
type Declared = Readonly<Record<string, Requirements | undefined>>;

function containerOf(workload: Workload | undefined, name: string): Container | undefined {
  const { containers = [], initContainers = [] } = workload?.spec?.template?.spec ?? {};
  return [...containers, ...initContainers].find((container) => container.name === name);
}

/** Returns the defaults that a running container lacks although its spec leaves the resource out. */
export function missingDefaults(
  live: Workload | undefined,
  name: string,
  declared: Requirements | undefined,
): { readonly cpu: boolean; readonly memoryRequest: boolean } {
  const running = containerOf(live, name)?.resources;
  const applies = running !== undefined && (declared?.requests ?? declared?.limits) !== undefined;
  return {
    cpu: applies && !sets(declared, 'cpu') && !sets(running, 'cpu'),
    memoryRequest: applies && !sets(declared, 'memory') && running.requests?.memory === undefined,
  };
}

/** Leaves out of `desired` the defaults that the containers of `live` run without. */
export function withRunningResources<T extends Workload>(desired: T, live: T | undefined, declared: Declared): T {
  const keep = (container: Container): Container => {
    const { cpu, memoryRequest } = missingDefaults(live, container.name, declared[container.name]);
    if (!cpu && !memoryRequest) return container;
    const { requests, limits } = container.resources ?? {};
    const resources = {
      requests: asStrings({
        cpu: cpu ? undefined : requests?.cpu,
        memory: memoryRequest ? undefined : requests?.memory,
      }),
      limits: asStrings({ cpu: cpu ? undefined : limits?.cpu, memory: limits?.memory }),
    };
    return { ...container, resources };
  };
  const { template } = desired.spec;
  const { containers, initContainers } = template.spec;
  const spec = { ...template.spec, containers: containers.map(keep), initContainers: initContainers?.map(keep) };
  return { ...desired, spec: { ...desired.spec, template: { ...template, spec } } };
}
