/** Adds the checklist's findings to a network's problems. */

import type { ChecklistCause } from '@quorum-operator/common/api/checklist-report.ts';
import { causeKey } from '@quorum-operator/common/api/checklist-results.ts';
import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { hibernationMessage } from '@quorum-operator/common/api/hibernation.ts';
import { count, listed } from '../base/table.ts';
import { countsOfStatus } from '../checklist/summary.ts';
import { conditionOf, qualifiedName, type Resource } from './conditions.ts';
import type { Problem } from './problems.ts';

/** Unknown controls are listed under the problem that hides them. A cause without a problem becomes one, except hibernation. */
export function withControls(problems: readonly Problem[], resources: readonly Resource[]): Problem[] {
  const problemOf = ({ object }: ChecklistCause) => {
    const isCause = (resource: Resource) => `${resource.kind}/${qualifiedName(resource)}` === object;
    return problems.find((one) => one.resources.some(isCause)) ?? problems.find((one) => one.affects.some(isCause));
  };
  const byProblem = Map.groupBy(resources.some(hibernationMessage) ? [] : causesOf(resources), problemOf);
  const hiddenBy = (causes: readonly ChecklistCause[] = []) => [...new Set(causes.flatMap(({ controls }) => controls))];
  return [
    ...problems.map((problem) => ({ ...problem, hides: hiddenBy(byProblem.get(problem)) })),
    ...(byProblem.get(undefined) ?? []).map((cause) => ({
      resources: reportersOf(cause, resources).slice(0, 1),
      text: `ControlsUnknown: ${cause.message}.`,
      reason: 'ControlsUnknown',
      affects: [],
      hides: cause.controls,
    })),
    ...failingControls(resources),
  ];
}

function checklistOf(resource: Resource): ConsortiumStatus['checklist'] {
  return resource.kind === 'QuorumBackup' ? undefined : resource.status?.checklist;
}

/** Reads every resource, because the user may not be allowed to read the Consortium. */
function causesOf(resources: readonly Resource[]): ChecklistCause[] {
  const all = resources.flatMap((resource) => checklistOf(resource)?.causes ?? []);
  return [...Map.groupBy(all, causeKey).values()].map((same) => ({
    ...same[0]!,
    controls: [...new Set(same.flatMap(({ controls }) => controls))],
  }));
}

function reportersOf(cause: ChecklistCause, resources: readonly Resource[]): Resource[] {
  return resources.filter((resource) =>
    checklistOf(resource)?.causes?.some((one) => causeKey(one) === causeKey(cause)),
  );
}

/** Reports all failing controls as one problem, because the Consortium's counts include those of its resources. */
function failingControls(resources: readonly Resource[]): Problem[] {
  const failing = resources.flatMap((resource) => {
    const secure = conditionOf(resource, 'Secure');
    if (secure?.status !== 'False') return [];
    const checklist = checklistOf(resource);
    if (checklist === undefined) return [{ resource, ids: [], message: secure.message }];
    const faults = countsOfStatus(checklist).Fail;
    return faults > 0 ? [{ resource, ids: checklist.failingIds.slice(0, faults), message: secure.message }] : [];
  });
  const [first, ...rest] = failing;
  if (first === undefined) return [];
  const ids = [...new Set(failing.flatMap((one) => one.ids))];
  const summary = `${count(ids.length, 'security control fails', 'security controls fail')}: ${listed(ids)}.`;
  return [
    {
      resources: [first.resource],
      text: `ControlsFail: ${ids.length > 0 ? `${summary} For remedies, run kubectl quorum checklist.` : first.message}`,
      reason: 'ControlsFail',
      affects: rest.map(({ resource }) => resource),
    },
  ];
}
