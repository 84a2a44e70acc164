import type { ResourceRequirements } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';

export type Environment = 'Production' | 'Development';

interface Amounts {
  readonly cpu?: string | number | undefined;
  readonly memory?: string | number | undefined;
}

/** The `resources` of a custom resource or a container. */
export interface Requirements {
  readonly requests?: Amounts | undefined;
  readonly limits?: Amounts | undefined;
}

type Workload = 'geth' | 'tessera' | 'sidecar' | 'embeddedSigner' | 'init' | 'firstToken' | 'largeGenesis' | 'backup';

/**
 * Production is Guaranteed (requests = limits), because an OOM-killed container loses unflushed data. Development
 * requests little and has no CPU limit, so that several organizations fit on two cores.
 */
const defaults: Readonly<Record<Environment, Readonly<Record<Workload, ResourceRequirements>>>> = {
  Production: {
    geth: guaranteed('2', '4Gi'),
    tessera: guaranteed('1', '2Gi'),
    sidecar: guaranteed('500m', '512Mi'),
    embeddedSigner: guaranteed('500m', '1Gi'),
    init: guaranteed('500m', '512Mi'),
    firstToken: guaranteed('500m', '512Mi'),
    // geth init peaks at about 700 MB with a genesis of 8 MiB.
    largeGenesis: guaranteed('500m', '1536Mi'),
    backup: guaranteed('500m', '2Gi'),
  },
  Development: {
    geth: { requests: { cpu: '50m', memory: '256Mi' }, limits: { memory: '512Mi' } },
    tessera: { requests: { cpu: '50m', memory: '256Mi' }, limits: { memory: '768Mi' } },
    sidecar: { requests: { cpu: '50m', memory: '160Mi' }, limits: { memory: '384Mi' } },
    embeddedSigner: { requests: { cpu: '50m', memory: '320Mi' }, limits: { memory: '1Gi' } },
    init: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '256Mi' } },
    // The signer's nodes wait for this Job, so it takes the CPU share that one of them will need.
    firstToken: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '256Mi' } },
    largeGenesis: { requests: { cpu: '20m', memory: '256Mi' }, limits: { memory: '1536Mi' } },
    backup: { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: '1536Mi' } },
  },
};

function guaranteed(cpu: string, memory: string): ResourceRequirements {
  return { requests: { cpu, memory }, limits: { cpu, memory } };
}

/**
 * Returns a container's resources from the custom resource, with the environment's defaults for a resource that has
 * neither a request nor a limit there. Always sets a memory limit, because the default of the namespace's LimitRange
 * would kill geth and Tessera at startup.
 */
export function containerResources(
  workload: Workload,
  environment: Environment,
  provided?: Requirements | undefined,
): ResourceRequirements {
  const standard = defaults[environment][workload];
  const [cpu, memory] = [sets(provided, 'cpu') ? provided : standard, sets(provided, 'memory') ? provided : standard];
  const limit = memory?.limits?.memory ?? larger(memory?.requests?.memory, standard.limits?.memory);
  return {
    requests: asStrings({ cpu: cpu?.requests?.cpu, memory: memory?.requests?.memory }),
    limits: asStrings({ cpu: cpu?.limits?.cpu, memory: limit }),
  };
}

/** Whether a resource has a request or a limit. */
function sets(resources: Requirements | undefined, name: keyof Amounts): boolean {
  return (resources?.requests?.[name] ?? resources?.limits?.[name]) !== undefined;
}

/** Normalizes amounts, so that `cpu: 2` and `cpu: "2"` give the same manifest. */
function asStrings(amounts: Amounts): Record<string, string> | undefined {
  const set = Object.entries(amounts).filter(([, amount]) => amount !== undefined);
  return set.length > 0 ? Object.fromEntries(set.map(([name, amount]) => [name, String(amount)])) : undefined;
}

function larger<T extends string | number | undefined>(a: T, b: T): T {
  return (parseQuantity(a) ?? 0n) > (parseQuantity(b) ?? 0n) ? a : b;
}
