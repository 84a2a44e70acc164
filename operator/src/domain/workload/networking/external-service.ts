import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { setCondition } from '../../../runtime/conditions.ts';

export const serviceReasons = {
  /** `spec.exposure.loadBalancerClass` differs from the class of the existing Service. */
  LoadBalancerClassImmutable: 'LoadBalancerClassImmutable',
} as const;

const CONDITION = 'LoadBalancerClassApplied';

/** Marks a class that was requested. Without it the class was set by a webhook, such as the AWS Load Balancer Controller's. */
const REQUESTED = 'quorum-operator.io/load-balancer-class';

export interface ServiceSettings {
  readonly type: string;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly loadBalancerClass?: string | undefined;
  readonly ipFamilyPolicy?: string | undefined;
}

/**
 * Adds the user's settings to the Service. An existing load balancer keeps its class: the field is immutable, and a new Service
 * would lose the address that other members have configured.
 */
export function withSettings(service: Service, settings?: ServiceSettings, live?: Service): Service {
  if (!settings) return service;
  const { ipFamilyPolicy } = settings;
  const loadBalancerClass = classToApply(settings, live);
  const annotations = { ...settings.annotations, ...(loadBalancerClass ? { [REQUESTED]: loadBalancerClass } : {}) };
  return {
    ...service,
    metadata: { ...service.metadata, ...(Object.keys(annotations).length > 0 ? { annotations } : {}) },
    spec: {
      ...service.spec,
      loadBalancerClass: loadBalancerClass || service.spec.loadBalancerClass,
      ipFamilyPolicy: ipFamilyPolicy || service.spec.ipFamilyPolicy,
    },
  };
}

function classToApply({ type, loadBalancerClass }: ServiceSettings, live: Service | undefined): string | undefined {
  if (type !== 'LoadBalancer') return undefined;
  if (live?.spec?.type !== 'LoadBalancer') return loadBalancerClass;
  const current = live.spec.loadBalancerClass;
  return current === loadBalancerClass || live.metadata.annotations?.[REQUESTED] ? current : undefined;
}

/** @param field path of the settings in the resource */
export function classProblem(field: string, settings: ServiceSettings, live: Service): string | undefined {
  const desired = settings.loadBalancerClass;
  if (classToApply(settings, live) === desired) return undefined;
  const { name, namespace } = live.metadata;
  const describe = (value: string | undefined) => (value ? `class ${value}` : 'no class');
  return `${field} requests ${describe(desired)}, but Service ${name} has ${describe(live.spec?.loadBalancerClass)}, and the class of a Service is immutable. The Service and its address are kept. Restore ${field}.loadBalancerClass, or release the address with: kubectl delete service ${name} -n ${namespace}`;
}

/** Condition LoadBalancerClassApplied exists only while it is False. Ready is not affected, since the old load balancer still works. */
export function withClassCondition(
  conditions: readonly Condition[],
  { settings, live }: { readonly settings: ServiceSettings | undefined; readonly live: Service | undefined },
  observedGeneration: number,
  now: Date,
): Condition[] {
  const message = settings && live && classProblem('spec.exposure', settings, live);
  if (!message) return conditions.filter(({ type }) => type !== CONDITION);
  const reason = serviceReasons.LoadBalancerClassImmutable;
  return setCondition(conditions, { type: CONDITION, status: 'False', reason, message, observedGeneration }, now);
}
