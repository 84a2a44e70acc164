import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { transitionReasons } from '../../../domain/reasons/transitions.ts';
import type { NewCondition } from '../../../runtime/conditions.ts';
import type { Observation } from '../observation.ts';
import type { ForkPlan } from './plan.ts';

export const TRANSITION_READY = 'TransitionReady';

const MAX_NAMED = 8;

type TransitionCondition = Omit<NewCondition, 'observedGeneration'>;

/** Hosted nodes without the current chain configuration, and remote organizations that have not confirmed it. */
export function missingNodes({ consortium, nodes }: Observation, plan: ForkPlan): string[] {
  if (plan.accepted.length === 0) return [];
  const coming = upcoming(plan).length > 0;
  const hostedNodes = nodes.flatMap(({ namespace, name, quorumNode }) => {
    const reported = quorumNode?.status?.configHash;
    // A node that has not reported yet will start with the current configuration. Before a transition it still counts
    // as missing until it does report.
    const isOutdated = reported === undefined ? coming : reported !== plan.configuration.configHash;
    return quorumNode && isOutdated ? [`${namespace}/${name}`] : [];
  });
  return [...hostedNodes, ...(coming ? unconfirmedOrganizations(consortium, plan) : [])];
}

function unconfirmedOrganizations({ spec }: Consortium, plan: ForkPlan): string[] {
  const blocks = upcoming(plan).map(({ block }) => block);
  return spec.organizations
    .filter(({ hosted, name, remote }) => {
      const runs =
        (remote?.enodes.length ?? 0) > 0 || spec.validators.some(({ organization }) => organization === name);
      const confirmed = (spec.transitions ?? []).filter(({ confirmedBy = [] }) => confirmedBy.includes(name));
      return !hosted && runs && !blocks.every((block) => confirmed.some((one) => one.block === block));
    })
    .map(({ name }) => `organization ${name}`);
}

function upcoming({ accepted, reported = 0 }: ForkPlan): ForkPlan['accepted'] {
  return accepted.filter(({ block }) => block > reported);
}

export function transitionReady(observation: Observation, plan: ForkPlan): TransitionCondition | undefined {
  const condition = (
    status: TransitionCondition['status'],
    reason: TransitionCondition['reason'],
    message: string,
  ): TransitionCondition => ({
    type: TRANSITION_READY,
    status,
    reason,
    message,
  });
  if (plan.refusal !== undefined) return condition('False', transitionReasons.TransitionRefused, plan.refusal);
  if (plan.accepted.length === 0) return undefined;
  const [next] = upcoming(plan);
  const missing = missingNodes(observation, plan);
  const names = `${missing.slice(0, MAX_NAMED).join(', ')}${missing.length > MAX_NAMED ? ` and ${missing.length - MAX_NAMED} more` : ''}`;
  if (missing.length === 0) {
    const message = next
      ? `Every node is ready for the transition at block ${next.block}.`
      : `Every node has applied the transition at block ${plan.accepted.at(-1)!.block}.`;
    return condition('True', transitionReasons.TransitionConfirmed, message);
  }
  if (!next) {
    const message = `The chain has passed the transition at block ${plan.accepted.at(-1)!.block}. Still running without it: ${names}.`;
    return condition('False', transitionReasons.TransitionMissed, message);
  }
  const near = next.block - (plan.head ?? 0) <= plan.margin;
  return near
    ? condition(
        'False',
        transitionReasons.TransitionImminent,
        `The transition at block ${next.block} is imminent. Still running without it: ${names}. After that block, validators with and without the transition can reject each other's blocks.`,
      )
    : condition(
        'False',
        transitionReasons.TransitionUnconfirmed,
        `The transition at block ${next.block} is being rolled out. Still running without it: ${names}.`,
      );
}

export function transitionStatus(
  observation: Observation,
  plan: ForkPlan,
): Pick<NonNullable<ConsortiumStatus>, 'transitions' | 'chainConfiguration'> {
  const { configuration, configMap, accepted, reported = 0 } = plan;
  return {
    ...(accepted.length === 0
      ? {}
      : { transitions: accepted.map((fork) => ({ ...fork, passed: fork.block <= reported })) }),
    chainConfiguration: {
      configMap,
      sha256: configuration.sha256,
      configHash: configuration.configHash,
      missing: missingNodes(observation, plan).slice(0, 256),
    },
  };
}

export function awaitsTransition(plan: ForkPlan): boolean {
  return upcoming(plan).length > 0;
}
