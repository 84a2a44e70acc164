import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { PODDISRUPTIONBUDGETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import type { OperatorConfig } from '../../base/config.ts';
import type { ControllerDeps } from '../deps.ts';

export function isBudgetOpen(budget: PodDisruptionBudget | undefined): boolean {
  return Number(budget?.spec?.maxUnavailable) > 0;
}

/**
 * Returns the budget to write. AKS and Gatekeeper refuse `maxUnavailable: 0`, so `omitZeroBudgets` leaves it out.
 * Kubernetes allows no eviction under a budget without a limit either (ADR 0057).
 */
export function budgetAsApplied(
  budget: PodDisruptionBudget,
  config: Pick<OperatorConfig, 'omitZeroBudgets'>,
): PodDisruptionBudget {
  const { maxUnavailable, ...spec } = budget.spec;
  return maxUnavailable === 0 && config.omitZeroBudgets ? { ...budget, spec } : budget;
}

export async function applyBudget(
  { applier, client, config, informers }: Pick<ControllerDeps, 'applier' | 'client' | 'config' | 'informers'>,
  budget: PodDisruptionBudget,
): Promise<PodDisruptionBudget> {
  const desired = budgetAsApplied(budget, config);
  const live = informers.of(PODDISRUPTIONBUDGETS).get(keyOf(budget)) ?? null;
  const { object } = await applier.apply(PODDISRUPTIONBUDGETS, desired, live);
  if (hasLimit(desired) || !hasLimit(object)) return object;
  // A limit from another field manager opens the budget, and the Applier may take an hour to remove it.
  return client.patch(PODDISRUPTIONBUDGETS, keyOf(budget), { spec: { maxUnavailable: null, minAvailable: null } });
}

function hasLimit({ spec }: PodDisruptionBudget): boolean {
  return (spec.maxUnavailable ?? spec.minAvailable) !== undefined;
}
