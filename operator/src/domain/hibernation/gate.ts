/** The part of hibernation that the controllers of a Consortium's resources share. See docs/adr/0095. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { controllerOf } from '../../runtime/ownership.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import type { ControllerDeps } from '../deps.ts';
import { standing } from '../directory/accepted.ts';
import { hibernatedStatus, memberVerdict } from './status.ts';
import { scaleBack, type Workload, wasScaledDown, workloadsIn } from './workloads.ts';

type GateDeps = Pick<ControllerDeps, 'client' | 'informers' | 'now'> & { readonly rejections: Rejections };

/** Returns the resource's Consortium if it hibernates. A misplaced resource has no pods, and reports its mistake. */
export function hibernatingConsortium(
  { informers }: Pick<ControllerDeps, 'informers'>,
  resource: MemberResource,
): Consortium | undefined {
  const consortium = informers.of(CONSORTIUMS).get({ name: resource.spec.consortiumRef.name });
  return isHibernating(consortium) && standing(informers, resource) !== 'misplaced' ? consortium : undefined;
}

/**
 * Runs `reconcile`, or only writes the status while the resource's Consortium hibernates. Pods start after the first
 * `reconcile`, so they find renewed certificates and the current spec. They also start if it could not apply the spec.
 * @param observe returns status fields that are still observed during hibernation
 */
export async function unlessHibernating(
  deps: GateDeps,
  resource: MemberResource,
  reconcile: () => Promise<Outcome>,
  observe?: () => Promise<object>,
): Promise<Outcome> {
  const verdict = verdictWhileStopped(deps, resource);
  if (verdict) {
    const status = { ...hibernatedStatus(resource, verdict, deps.now()), ...(await observe?.()) };
    await deps.rejections.report(status, verdict);
    return { kind: 'done' };
  }
  const outcome = await reconcile();
  // A hibernation may have begun during the reconcile.
  if (!verdictWhileStopped(deps, resource))
    for (const workload of scaledDown(deps, resource)) await scaleBack(deps.client, workload);
  return outcome;
}

/** Undefined if the resource may have pods. Deleting a hibernated Consortium starts none. */
function verdictWhileStopped(deps: GateDeps, resource: MemberResource): Verdict | undefined {
  const consortium = hibernatingConsortium(deps, resource);
  if (consortium) return memberVerdict(resource, consortium);
  const exists = deps.informers.of(CONSORTIUMS).get({ name: resource.spec.consortiumRef.name }) !== undefined;
  if (exists || scaledDown(deps, resource).length === 0) return undefined;
  const { reason, message } = membershipFinding(resource, undefined)!;
  return { kind: 'progressing', reason, message };
}

function scaledDown({ informers }: GateDeps, { metadata }: MemberResource): Workload[] {
  return workloadsIn(informers, metadata.namespace).filter(
    (workload) => wasScaledDown(workload) && controllerOf(workload)?.uid === metadata.uid,
  );
}
