import { undeclaredMessage } from '@quorum-operator/operator/controllers/consortium/validator-set.ts';
import type { Entry } from '../../manifests/entries.ts';
import { titleOf } from '../../manifests/identify.ts';
import { fieldText, type Problem } from '../../manifests/problem.ts';
import { error } from '../../manifests/relations/findings.ts';
import { refusedKinds, type Tolerance, weigh } from '../../manifests/weigh.ts';
import type { Effect } from '../effect.ts';
import type { Settled } from '../model/network.ts';
import type { Proposal } from '../proposal.ts';
import { type Comparison, pairsOf } from './comparison.ts';

/** Lists what the API server refuses, and what the operator will newly report. */
export function refusalEffects(comparison: Comparison, proposal: Proposal, tolerance: Tolerance): Effect[] {
  const { entries, refusedDeletions } = proposal;
  const byTitle = new Map(entries.map((entry) => [entry.title, entry]));
  // A refused update leaves the stored resource in place.
  const refused = refusedKinds(entries.filter(({ title }) => !comparison.before.resources.has(title!)));
  const options = { ...tolerance, partial: tolerance.partial && !comparison.isLive };
  const reported = newProblems(comparison).flatMap(([resource, found]) => {
    const problem = comparison.isLive && !refused.has(found.absent ?? '') ? { ...found, absent: undefined } : found;
    const weighed = weigh(problem, refused, options);
    if (weighed.severity !== 'NotChecked') return effectOf(resource, weighed, byTitle.get(resource));
    comparison.unknown(`${resource}, ${fieldText(weighed.field)}: ${weighed.message}`);
    return [];
  });
  return [
    ...entries.flatMap((entry) => entry.problems.map((problem) => effectOf(entry.title, problem, entry))),
    ...[...refusedDeletions].map(([resource, problem]) => effectOf(resource, problem)),
    ...reported,
  ];
}

function newProblems(comparison: Comparison): (readonly [resource: string, problem: Problem])[] {
  const [earlier, later] = [comparison.before, comparison.after].map((side) => {
    const all = [...side.problems].flatMap(([title, problems]) => problems.map((one) => [title, one] as const));
    return [...all, ...chainProblems(comparison, side)];
  });
  // The earliest block in a refusal differs with the number of nodes to restart.
  const idOf = ([title, { reason, message }]: readonly [string, Problem]): string =>
    `${title} ${reason} ${message.replace(/Allowing \d+ blocks.*?is \d+\./g, '')}`;
  const known = new Set(earlier!.map(idOf));
  const found = later!.filter((one) => !known.has(idOf(one)));
  const [errors, warnings] = [true, false].map((is) => found.filter(([, one]) => (one.severity === 'Error') === is));
  // Both a node and its Consortium report an undeclared validator, and two checks a refused transition.
  const hasUndeclared = errors!.some(([, { reason }]) => reason === 'ValidatorUndeclared');
  const rest = warnings!.filter(([, { reason }]) => !hasUndeclared || reason !== 'ValidatorUndeclared');
  return [...new Map([...errors!, ...rest].map((one) => [idOf(one), one])).values()];
}

/** Finds the problems that need the chain's state, which a Consortium has only if it exists already. */
function chainProblems(comparison: Comparison, side: Settled): (readonly [string, Problem])[] {
  return pairsOf(comparison, 'Consortium').flatMap(([consortium]) => {
    const { forks, observation } = side.published.get(consortium.metadata.name)!;
    const undeclared = undeclaredMessage(observation);
    return [
      ...(forks.refusal ? [error('TransitionRefused', 'spec.transitions', forks.refusal)] : []),
      ...(undeclared ? [error('ValidatorUndeclared', 'spec.validators', undeclared)] : []),
    ].map((problem) => [titleOf(consortium), problem] as const);
  });
}

function effectOf(resource: string | undefined, problem: Problem, entry?: Entry): Effect {
  const { severity, reason, message, remedy, field } = problem;
  return {
    section: 'refused',
    severity: severity === 'Error' ? 'Error' : 'Danger',
    reason,
    resource,
    message,
    remedy: remedy || undefined,
    source: entry && `${entry.manifest.file}:${entry.manifest.lineOf(field)}`,
    details: { field: fieldText(field) },
  };
}
