import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { type ForkRecord, forkKey, isDecided, isDropped } from '../../../domain/consensus/forks.ts';
import { transitionReasons } from '../../../domain/reasons/transitions.ts';
import type { NewCondition } from '../../../runtime/conditions.ts';
import type { Observation } from '../observation.ts';
import { reportOn } from './outcome.ts';
import type { ForkPlan } from './plan.ts';

export const TRANSITION_READY = 'TransitionReady';

const MAX_NAMED = 8;

type TransitionCondition = Omit<NewCondition, 'observedGeneration'>;

/** Hosted nodes without the current chain configuration, and remote organizations that have not confirmed it. */
export function missingNodes(observation: Observation, plan: ForkPlan): string[] {
  const { consortium, nodes } = observation;
  const differing = plan.records.flatMap((record) => nodesThatDiffer(observation, record));
  if (plan.accepted.length === 0) return [...new Set(differing)];
  const coming = upcoming(plan).length > 0;
  const hostedNodes = nodes.flatMap(({ namespace, name, quorumNode }) => {
    const reported = quorumNode?.status?.configHash;
    // A node that has not reported yet will start with the current configuration. Before a transition it still counts
    // as missing until it does report.
    const isOutdated = reported === undefined ? coming : reported !== plan.configuration.configHash;
    return quorumNode && isOutdated ? [`${namespace}/${name}`] : [];
  });
  return [...new Set([...hostedNodes, ...differing]), ...(coming ? unconfirmedOrganizations(consortium, plan) : [])];
}

/** Hosted nodes whose geth lacks the transition, or still has it although it was dropped. */
function nodesThatDiffer({ nodes }: Observation, record: ForkRecord): string[] {
  return nodes
    .filter(({ quorumNode }) => reportOn(record, quorumNode?.status?.transitions)?.configured === isDropped(record))
    .map(({ namespace, name }) => `${namespace}/${name}`);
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

function upcoming({ records, reported = 0 }: ForkPlan): ForkRecord[] {
  return records.filter(({ block, state }) => state === 'Pending' && block > reported);
}

function condition(reason: keyof typeof transitionReasons, message: string): TransitionCondition {
  const status = reason === transitionReasons.TransitionConfirmed ? 'True' : 'False';
  return { type: TRANSITION_READY, status, reason: transitionReasons[reason], message };
}

function listed(names: readonly string[]): string {
  return `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''}`;
}

export function transitionReady(observation: Observation, plan: ForkPlan): TransitionCondition | undefined {
  if (plan.refusal !== undefined) return condition('TransitionRefused', plan.refusal);
  return chainCondition(observation, plan) ?? rolloutCondition(observation, plan);
}

/** Reports a transition whose block exists, but which has not taken effect. */
function chainCondition(observation: Observation, plan: ForkPlan): TransitionCondition | undefined {
  const { records, rejected, reported = 0 } = plan;
  const declared = (observation.consortium.spec.transitions ?? []).map(forkKey);
  const missed = records.find((record) => record.state === 'Missed' && declared.includes(forkKey(record)));
  if (missed) {
    const holders = nodesThatDiffer(observation, missed);
    const removal =
      holders.length > 0 ? ` A restart removes it from these nodes, and keeps their blocks: ${listed(holders)}.` : '';
    return condition(
      'TransitionMissed',
      `The validators sealed block ${missed.block} without its transition, so the transition has not taken effect and is not rolled out. Remove it from spec.transitions, or move it to a later block.${removal}`,
    );
  }
  const undecided = records.find(
    (record) => !isDecided(record) && (record.block <= reported || record.block === rejected),
  );
  if (!undecided) return undefined;
  return condition(
    'TransitionUnconfirmed',
    undecided.block === rejected
      ? `No hosted node accepts block ${rejected}, which has a transition. Ask the other organizations whether their validators have it, and make spec.transitions match.`
      : `The chain has reached block ${undecided.block}. Waiting for enough validators to report whether they sealed it under its transition.`,
  );
}

/** Compares what the nodes run with the accepted transitions. */
function rolloutCondition(observation: Observation, plan: ForkPlan): TransitionCondition | undefined {
  const [next] = upcoming(plan);
  const last = plan.accepted.at(-1);
  const missing = missingNodes(observation, plan);
  const names = listed(missing);
  if (next && missing.length > 0) {
    return next.block - (plan.head ?? 0) <= plan.margin
      ? condition(
          'TransitionImminent',
          `The transition at block ${next.block} is imminent. Still running without it: ${names}. It takes effect only if a quorum of validators has it by that block.`,
        )
      : condition(
          'TransitionUnconfirmed',
          `The transition at block ${next.block} is being rolled out. Still running without it: ${names}.`,
        );
  }
  const dropped = plan.records.find((record) => isDropped(record) && nodesThatDiffer(observation, record).length > 0);
  if (dropped) {
    return condition(
      'TransitionUnconfirmed',
      `The transition at block ${dropped.block} is being removed from the nodes. Still running with it: ${listed(nodesThatDiffer(observation, dropped))}.`,
    );
  }
  if (!last) return undefined;
  if (missing.length > 0) {
    return condition(
      'TransitionMissed',
      `The transition at block ${last.block} has taken effect. Still running without it: ${names}.`,
    );
  }
  return condition(
    'TransitionConfirmed',
    next
      ? `Every node is ready for the transition at block ${next.block}.`
      : `Every node has applied the transition at block ${last.block}.`,
  );
}

export function transitionStatus(
  observation: Observation,
  plan: ForkPlan,
): Pick<NonNullable<ConsortiumStatus>, 'transitions' | 'chainConfiguration'> {
  const { configuration, configMap, records } = plan;
  return {
    ...(records.length === 0 ? {} : { transitions: [...records] }),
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
