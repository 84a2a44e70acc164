import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { type ForkRecord, forkKey, isDecided, isDropped, nextFork } from '../../../domain/consensus/forks.ts';
import { transitionReasons } from '../../../domain/reasons/transitions.ts';
import type { NewCondition } from '../../../runtime/conditions.ts';
import type { Observation } from '../observation.ts';
import { reportOn } from './outcome.ts';
import type { ForkPlan } from './plan.ts';

export const TRANSITION_READY = 'TransitionReady';

const MAX_NAMED = 8;
const MAX_FINDINGS = 3;

/** Most urgent first. The first two raise an alert, which a finding on another transition must not silence. */
const URGENCY: readonly string[] = [
  transitionReasons.TransitionMissed,
  transitionReasons.TransitionImminent,
  transitionReasons.TransitionRefused,
  transitionReasons.TransitionUnconfirmed,
];

type TransitionCondition = Omit<NewCondition, 'observedGeneration'>;

/** Hosted nodes without the current chain configuration, and remote organizations that have not confirmed it. */
function missingNodes(observation: Observation, plan: ForkPlan): string[] {
  const outdated = hostedNodes(
    observation,
    (status) => plan.accepted.length > 0 && hasOtherConfiguration(status, plan),
  );
  return [...new Set([...outdated, ...plan.records.flatMap((record) => differing(observation, plan, record))])];
}

/** The nodes and remote organizations that lack one transition, or the nodes that still have a dropped one. */
function differing(observation: Observation, plan: ForkPlan, record: ForkRecord): string[] {
  const isUpcoming = upcoming(plan).includes(record);
  const nodes = hostedNodes(observation, (status) => {
    const report = reportOn(record, status?.transitions);
    if (report) return report.configured === isDropped(record);
    // Without a report, only the hash of the whole configuration is known. It cannot prove that an earlier transition
    // is missing. A node that has no hash yet will start with the current configuration, but may start too late.
    if (isUpcoming) return status?.configHash !== plan.configuration.configHash;
    return record === plan.records.findLast((one) => !isDropped(one)) && hasOtherConfiguration(status, plan);
  });
  return [...nodes, ...(isUpcoming ? unconfirmedOrganizations(observation.consortium, record) : [])];
}

function hostedNodes({ nodes }: Observation, matches: (status: QuorumNode['status']) => boolean): string[] {
  return nodes
    .filter(({ quorumNode }) => quorumNode && matches(quorumNode.status))
    .map(({ namespace, name }) => `${namespace}/${name}`);
}

function hasOtherConfiguration(status: QuorumNode['status'], { configuration }: ForkPlan): boolean {
  return status?.configHash !== undefined && status.configHash !== configuration.configHash;
}

function unconfirmedOrganizations({ spec }: Consortium, { block }: ForkRecord): string[] {
  const confirmed = spec.transitions?.find((one) => one.block === block)?.confirmedBy ?? [];
  return spec.organizations
    .filter(({ hosted, name, remote }) => {
      const runs =
        (remote?.enodes.length ?? 0) > 0 || spec.validators.some(({ organization }) => organization === name);
      return !hosted && runs && !confirmed.includes(name);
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

/** Judges each transition by itself. The most urgent finding gives the reason, and comes first in the message. */
export function transitionReady(observation: Observation, plan: ForkPlan): TransitionCondition | undefined {
  const findings = [
    ...(plan.refusal === undefined ? [] : [condition('TransitionRefused', plan.refusal)]),
    ...plan.records.flatMap(
      (record) => chainFinding(observation, plan, record) ?? rolloutFinding(observation, plan, record) ?? [],
    ),
  ].sort((one, other) => URGENCY.indexOf(one.reason) - URGENCY.indexOf(other.reason));
  const messages = findings.slice(0, MAX_FINDINGS).map(({ message }) => message);
  if (findings[0]) return { ...findings[0], message: messages.join(' ') };
  const [next] = upcoming(plan);
  if (next) return condition('TransitionConfirmed', `Every node is ready for the transition at block ${next.block}.`);
  const last = plan.accepted.at(-1);
  return last && condition('TransitionConfirmed', `Every node has applied the transition at block ${last.block}.`);
}

/** Reports a transition whose block exists, but which has not taken effect. */
function chainFinding(observation: Observation, plan: ForkPlan, record: ForkRecord): TransitionCondition | undefined {
  const { block, state } = record;
  const declared = (observation.consortium.spec.transitions ?? []).map(forkKey);
  if (state === 'Missed' && declared.includes(forkKey(record))) {
    const holders = differing(observation, plan, record);
    const removal =
      holders.length > 0 ? ` A restart removes it from these nodes, and keeps their blocks: ${listed(holders)}.` : '';
    return condition(
      'TransitionMissed',
      `The validators sealed block ${block} without its transition, so the transition has not taken effect and is not rolled out. Remove it from spec.transitions, or move it to a later block.${removal}`,
    );
  }
  if (isDecided(record) || (block > (plan.reported ?? 0) && block !== plan.rejected)) return undefined;
  return condition(
    'TransitionUnconfirmed',
    block === plan.rejected
      ? `No hosted node accepts block ${block}, which has a transition. Ask the other organizations whether their validators have it, and make spec.transitions match.`
      : `The chain has reached block ${block}. Waiting for enough validators to report whether they sealed it under its transition.`,
  );
}

/** Reports the nodes that a transition, or its removal, has not reached. */
function rolloutFinding(observation: Observation, plan: ForkPlan, record: ForkRecord): TransitionCondition | undefined {
  const names = listed(differing(observation, plan, record));
  if (names === '') return undefined;
  const subject = `The transition at block ${record.block}`;
  if (isDropped(record)) {
    return condition(
      'TransitionUnconfirmed',
      `${subject} is being removed from the nodes. Still running with it: ${names}.`,
    );
  }
  const lacking = `Still running without it: ${names}.`;
  if (record.state === 'Applied') return condition('TransitionMissed', `${subject} has taken effect. ${lacking}`);
  if (record.block - (plan.head ?? 0) > plan.margin)
    return condition('TransitionUnconfirmed', `${subject} is being rolled out. ${lacking}`);
  return condition(
    'TransitionImminent',
    `${subject} is imminent. ${lacking} It takes effect only if a quorum of validators has it by that block.`,
  );
}

export function transitionStatus(
  observation: Observation,
  plan: ForkPlan,
): Pick<NonNullable<ConsortiumStatus>, 'transitions' | 'chainConfiguration'> {
  const { configuration, configMap, records } = plan;
  const next = nextFork(records);
  return {
    ...(records.length === 0 ? {} : { transitions: [...records] }),
    chainConfiguration: {
      configMap,
      sha256: configuration.sha256,
      configHash: configuration.configHash,
      missing: missingNodes(observation, plan).slice(0, 256),
      ...(next && { missingNext: differing(observation, plan, next).slice(0, 256) }),
    },
  };
}

export function awaitsTransition(plan: ForkPlan): boolean {
  return upcoming(plan).length > 0;
}
