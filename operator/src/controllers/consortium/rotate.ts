import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { takeRotationStep } from '../../domain/pki/rotate.ts';
import { readObject } from '../../domain/read-object.ts';
import { type Reason, reasons } from '../../domain/reasons/consortium.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import type { Observation } from './observation.ts';
import { decideRotations, type OrganizationRotation } from './rotations.ts';

type RotateDeps = Pick<ControllerDeps, 'client' | 'informers' | 'events' | 'now' | 'preconditions'> & {
  readonly rejections: Rejections;
};

/** Requeue delay while a rotation waits for other objects. Those are watched, so this is only a fallback. */
const REQUEUE_MS = 30_000;

/** Advances each CA rotation by one step, whose Secret update triggers the next reconcile. Returns the requeue time. */
export async function rotateCas(
  deps: RotateDeps,
  consortium: Consortium,
  observation: Observation,
): Promise<Date | undefined> {
  const rotations = decideRotations(observation);
  for (const rotation of rotations)
    await deps.rejections.attemptIn(rotation.namespace, () => applyStep(deps, consortium, observation, rotation));
  const times = rotations.map(({ decision }) => {
    if ('at' in decision && decision.at) return decision.at.getTime();
    return observation.now.getTime() + REQUEUE_MS;
  });
  return times.length > 0 ? new Date(Math.min(...times)) : undefined;
}

async function applyStep(
  deps: RotateDeps,
  consortium: Consortium,
  observation: Observation,
  { organization, namespace, decision }: OrganizationRotation,
): Promise<void> {
  if (decision.kind === 'rest' || decision.kind === 'wait') return;
  const state = observation.organizations.find(({ name }) => name === organization)?.rotation?.state;
  const secret = await readObject(deps, SECRETS, { namespace, name: objectNames.organizationCa });
  // The decision is valid only for the observed version of the Secret.
  if (!secret || secret.metadata.resourceVersion !== state?.version) return;
  await deps.preconditions.requireUnchanged(consortium);
  const taken = await takeRotationStep(deps, secret, decision, `${consortium.metadata.name}/${organization}`);
  const note = taken && notes[decision.kind];
  if (note) {
    const [reason, text] = note;
    const message = `CA of organization ${organization} (Secret ${namespace}/${secret.metadata.name}): ${text}`;
    deps.events.event(consortium, { type: 'Normal', reason, message });
  }
}

const notes: Record<string, readonly [Reason, string] | undefined> = {
  backdate: [
    reasons.AuthorityRotationFinished,
    'The CA certificate was not yet valid and was re-signed with the same key. Back up the Secret, and send the new certificate to members in other clusters.',
  ],
  begin: [
    reasons.AuthorityRotationBegun,
    'A new CA was created. It starts issuing certificates once it is trusted everywhere. Back up the Secret.',
  ],
  switch: [
    reasons.AuthoritySwitched,
    'The new CA now issues certificates. The old key was deleted. The old certificate remains trusted until the rotation finishes.',
  ],
  finish: [reasons.AuthorityRotationFinished, 'The old CA is no longer trusted.'],
};
