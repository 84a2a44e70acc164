/**
 * Warnings about settings that admission accepts because they can work, but that are usually a mistake. The chart's
 * policy-typos.yaml gives the same warnings to `kubectl apply`.
 */

import { MAX_BODY_COST } from '@quorum-operator/common/contracts/gateway-config.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { warningConditions } from '../../../runtime/warnings.ts';
import type { Requirements } from './resources.ts';

export const quantityReasons = { QuantityImplausible: 'QuantityImplausible' } as const;

const CONDITIONS = {
  QuantityImplausible: 'QuantitiesPlausible',
  TenantNotServed: 'TenantsServed',
  TenantDegraded: 'NamespaceHealthy',
  GethFlagUnknown: 'GethFlagsKnown',
} as const;

/** Sentences by reason. */
export type SettingWarnings = { readonly [Reason in keyof typeof CONDITIONS]?: readonly string[] };

export const { set: withSettingWarnings, events: settingEvents } = warningConditions(CONDITIONS);

type Amount = string | number | undefined;

/** Whether an amount is outside [low, high). 0 is plausible, because it means no request or no limit. */
function isOutside(amount: Amount, low: string, high: string): boolean {
  const value = parseQuantity(amount);
  return !!value && (value < parseQuantity(low)! || value >= parseQuantity(high)!);
}

const BYTES =
  'Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte.';
const CPUS = 'Check its unit: no unit is whole CPUs, and m is thousandths of a CPU.';

/**
 * @param field path of `resources`
 * @param smallestLimit lowest memory limit that is plausible for the container
 */
export function implausibleResources(
  field: string,
  resources: Requirements | undefined,
  smallestLimit = '128Mi',
): string[] {
  const { requests, limits } = resources ?? {};
  const checks: [name: string, amount: Amount, low: string, high: string, hint: string][] = [
    ['requests.cpu', requests?.cpu, '0', '100', CPUS],
    ['limits.cpu', limits?.cpu, '20m', '100', CPUS],
    ['requests.memory', requests?.memory, '1Mi', '256Gi', BYTES],
    ['limits.memory', limits?.memory, smallestLimit, '256Gi', BYTES],
  ];
  return checks
    .filter(([, amount, low, high]) => isOutside(amount, low, high))
    .map(([name, amount, , , hint]) => `${field}.${name} is ${amount}, which is probably a typo. ${hint}`);
}

/** Checks the gateway's settings in the spec of a QuorumNode or an HsmSigner. */
export function implausibleGateway({
  gateway,
  rpc,
}: {
  readonly gateway?: { readonly resources?: Requirements | undefined } | undefined;
  readonly rpc?: { readonly limits: { readonly maxBodyBytes: number } };
}): string[] {
  const bytes = rpc?.limits.maxBodyBytes ?? 0;
  return [
    ...implausibleResources('spec.gateway.resources', gateway?.resources),
    ...(bytes > MAX_BODY_COST
      ? [`spec.rpc.limits.maxBodyBytes is ${bytes}, but a gateway accepts at most ${MAX_BODY_COST} bytes.`]
      : []),
  ];
}

/** @param size undefined if the operator creates no volume */
export function implausibleSize(field: string, size: Amount): string[] {
  if (!isOutside(size, '128Mi', '100Ti')) return [];
  return [`${field} is ${size}, which works only if the storage class ignores the size. ${BYTES}`];
}
