import { HSM_DAEMON } from '@quorum-operator/common/base/names.ts';
import {
  implausibleGateway,
  implausibleResources,
  implausibleSize,
  missingCpuDefaults,
  type SettingWarnings,
} from '../../domain/workload/sizing/setting-warnings.ts';
import { unknownArguments } from './extra-args.ts';
import type { NodeObservation } from './observation.ts';

export function settingWarnings({ node, signer, statefulSet, tenants }: NodeObservation): SettingWarnings {
  const { resources, storage, adopt, extraArgs } = node.spec;
  const daemon = signer?.spec.module.daemon;
  return {
    QuantityImplausible: [
      ...implausibleResources('spec.resources', resources),
      ...implausibleGateway(node.spec),
      ...implausibleSize('spec.storage.size', adopt?.mode === 'InPlace' ? undefined : storage.size),
    ],
    CpuDefaultsMissing: [
      ...missingCpuDefaults('spec.resources', resources, statefulSet, 'geth'),
      ...missingCpuDefaults("the HsmSigner's spec.module.daemon.resources", daemon?.resources, statefulSet, HSM_DAEMON),
    ],
    TenantNotServed: tenants?.problems ?? [],
    GethFlagUnknown: unknownArguments(extraArgs),
  };
}
