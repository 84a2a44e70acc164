import {
  implausibleGateway,
  implausibleResources,
  implausibleSize,
  type SettingWarnings,
} from '../../domain/workload/sizing/setting-warnings.ts';
import { unknownArguments } from './extra-args.ts';
import type { NodeObservation } from './observation.ts';

export function settingWarnings({ node, tenants }: NodeObservation): SettingWarnings {
  const { resources, storage, adopt, extraArgs } = node.spec;
  return {
    QuantityImplausible: [
      ...implausibleResources('spec.resources', resources),
      ...implausibleGateway(node.spec),
      ...implausibleSize('spec.storage.size', adopt?.mode === 'InPlace' ? undefined : storage.size),
    ],
    TenantNotServed: tenants?.problems ?? [],
    GethFlagUnknown: unknownArguments(extraArgs),
  };
}
