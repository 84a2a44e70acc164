import { timestamp } from '../../base/timestamp.ts';
import { certificatesOf, shortFingerprint } from '../../domain/pki/inspect.ts';
import { decideRotation, type RotationDecision } from '../../domain/pki/rotation.ts';
import { named, rotationSentence } from '../../domain/pki/rotation-message.ts';
import type { Observation } from './observation.ts';

/**
 * Consortium annotation that lists the CAs which all remote organizations trust: the first 16 hex digits of each
 * SHA-256 fingerprint, comma-separated.
 */
export const ACCEPTED_ANNOTATION = 'quorum-operator.io/authority-accepted';

const MAX_SENTENCES = 16;

export interface OrganizationRotation {
  readonly organization: string;
  readonly namespace: string;
  readonly decision: RotationDecision;
}

export function decideRotations(observation: Observation): OrganizationRotation[] {
  const { consortium, now, trustSpreadSeconds, organizations } = observation;
  const remoteNames = consortium.spec.organizations.filter(({ hosted }) => !hosted).map(({ name }) => name);
  const accepted = (consortium.metadata.annotations?.[ACCEPTED_ANNOTATION] ?? '').split(',').map((text) => text.trim());
  return organizations.flatMap(({ name, namespace, rotation }) => {
    if (!rotation) return [];
    const { next } = rotation.state;
    const awaited = next === undefined || accepted.includes(shortFingerprint(next)) ? [] : remoteNames;
    const spreadMs = trustSpreadSeconds * 1000;
    return [{ organization: name, namespace, decision: decideRotation({ ...rotation, now, spreadMs, awaited }) }];
  });
}

export function rotationMessage(observation: Observation): string | undefined {
  const sentences = decideRotations(observation).flatMap((rotation) => sentence(observation, rotation) ?? []);
  const more = sentences.length > MAX_SENTENCES ? [`${sentences.length - MAX_SENTENCES} more are rotating`] : [];
  return sentences.length > 0 ? [...sentences.slice(0, MAX_SENTENCES), ...more].join('; ') : undefined;
}

function sentence(observation: Observation, { organization, namespace, decision }: OrganizationRotation) {
  if (decision.kind === 'rest') return undefined;
  const { state, untrustingTenants = [] } =
    observation.organizations.find(({ name }) => name === organization)?.rotation ?? {};
  if (!state) return undefined;
  const subject = `Organization ${organization} is rotating to a new CA`;
  if (decision.kind === 'wait' && decision.reason.kind === 'time' && untrustingTenants.length > 0)
    return `${subject}: the new CA starts issuing at ${timestamp(decision.at!)}, and leaves behind ${named(untrustingTenants)}`;
  if (decision.kind !== 'wait' || decision.reason.kind !== 'awaited') return rotationSentence(subject, decision);
  const fingerprint = shortFingerprint(certificatesOf(state.next!)[0]!);
  return `${subject}. Send the bundle in ConfigMap ${namespace}/organization-ca to ${named(decision.reason.who)}. Once every recipient trusts it, run: kubectl annotate consortium ${observation.consortium.metadata.name} --overwrite ${ACCEPTED_ANNOTATION}=${fingerprint}`;
}
